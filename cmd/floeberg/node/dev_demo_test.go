package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// keptDevCluster returns a function that starts "floeberg dev" with one node, runs the callback "use", and stops the node. All
// calls of that function share one data directory.
func keptDevCluster(t *testing.T) func(flag string, use func(as func(role string) *clitest.Node, banner string)) {
	t.Helper()
	dir, first := filepath.Join(t.TempDir(), "my démo"), fmt.Sprint(port.Row(t, 4))
	return func(flag string, use func(func(string) *clitest.Node, string)) {
		p := clitest.Launch(t, "dev", "--nodes", "1", "--dir", dir, "--port", first, flag)
		await.True(t, "the cluster", func() bool { return strings.Contains(p.Output.String(), "Ctrl-C stops") })
		banner := p.Output.String()
		use(func(role string) *clitest.Node {
			return &clitest.Node{URL: "http://127.0.0.1:" + first, Key: regexp.MustCompile(role + ` key: +(\S+)`).FindStringSubmatch(banner)[1]}
		}, banner)
		if err := p.Process.Signal(os.Interrupt); err != nil || p.AwaitExit(t) != clitest.ExitDone {
			t.Fatalf("it did not stop cleanly: %v", err)
		}
	}
}

// This test checks the demo with floeberg's commands. TestReadme in test/conformance reads the demo's rows with PyIceberg and DuckDB.
func TestDemo(t *testing.T) {
	t.Parallel()
	start := keptDevCluster(t)
	start("--demo", func(as func(string) *clitest.Node, _ string) {
		admin, owner, analyst := as("Admin"), as("Owner"), as("Analyst")
		admin.Expect(t, clitest.ExitDone, "table head shop.customers", "@example.com")
		admin.Expect(t, clitest.ExitDone, "table history shop.orders", "airflow")
		analyst.Expect(t, clitest.ExitDone, "table show shop.orders", "description", "26380", "Total in euros")
		analyst.Expect(t, clitest.ExitDone, "view show reports.large_orders", "FROM shop.orders")
		analyst.Expect(t, clitest.ExitFailed, "table head shop.customers", "mask of column email", "To read it, ask an owner")
		analyst.Expect(t, clitest.ExitFailed, "table show web.page_views", "does not exist")
		await.True(t, "the measurement and the compaction", func() bool {
			tasks, _ := admin.Run(t, clitest.ExitDone, "task", "list")
			return regexp.MustCompile(`measure +done`).MatchString(tasks) && regexp.MustCompile(`maintain +done +web.page_views`).MatchString(tasks)
		})
		admin.Expect(t, clitest.ExitDone, "table snapshots web.page_views", "replace")
		owner.Expect(t, clitest.ExitDone, "table undrop web.legacy_clicks")
		admin.Expect(t, clitest.ExitDone, "warehouse show default", "purge 7d")
		if shown, _ := admin.RunLine(t, clitest.ExitDone, "warehouse show default"); !regexp.MustCompile(`maintenance +all`).MatchString(shown) {
			t.Error(shown)
		}
		owner.Expect(t, clitest.ExitDone, "table drop shop.products --purge --yes", "it comes back with")
	})
	start("--demo", func(as func(string) *clitest.Node, _ string) {
		as("Analyst").Expect(t, clitest.ExitDone, "table show shop.orders", "26380")
		as("Owner").Expect(t, clitest.ExitDone, "table head web.legacy_clicks")
		as("Owner").Expect(t, clitest.ExitFailed, "table show shop.products", "dropped it")
	})
}

func TestDemoLeavesAUsersDataAlone(t *testing.T) {
	t.Parallel()
	start := keptDevCluster(t)
	start("--demo=false", func(as func(string) *clitest.Node, _ string) {
		as("Admin").Expect(t, clitest.ExitDone, "namespace create mine")
	})
	start("--demo", func(as func(string) *clitest.Node, banner string) {
		if list, _ := as("Admin").Run(t, clitest.ExitDone, "namespace", "list"); list != "NAMESPACE\nmine\n" || !strings.Contains(banner, "--demo added nothing") {
			t.Errorf("the namespaces are %q", list)
		}
	})
	code, _, stderr := clitest.Command(t, "dev", "--demo", "--warehouse", t.TempDir(), "--port", fmt.Sprint(port.Row(t, 4)), "--nodes", "1")
	if code != clitest.ExitUsage || !strings.Contains(stderr, "remove --warehouse") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestDevTakesWarehouseLocations(t *testing.T) {
	t.Parallel()
	start := keptDevCluster(t)
	start("--demo=false", func(as func(string) *clitest.Node, _ string) {
		as("Admin").Expect(t, clitest.ExitDone, "config set warehouse-locations=s3://lake --yes")
		as("Admin").Expect(t, clitest.ExitDone, "warehouse create second --root "+t.TempDir())
	})
	start("--demo=false", func(as func(string) *clitest.Node, _ string) {
		shown, _ := as("Admin").Run(t, clitest.ExitDone, "config", "show")
		if !regexp.MustCompile(`(?m)^warehouse-locations +all +cluster +s3://lake$`).MatchString(shown) {
			t.Errorf("the setting must have only the user's location:\n%s", shown)
		}
		as("Admin").Expect(t, clitest.ExitDone, "warehouse create third --root "+t.TempDir())
	})
}
