package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// keptDevCluster returns a function that runs one node, always in the same directory, for the duration of use.
func keptDevCluster(t *testing.T) func(flag string, use func(as func(role string) *served, banner string)) {
	t.Helper()
	dir, first := filepath.Join(t.TempDir(), "my démo"), fmt.Sprint(port.Row(t, 4))
	return func(flag string, use func(func(string) *served, string)) {
		p := launch(t, "dev", "--nodes", "1", "--dir", dir, "--port", first, flag)
		await.True(t, "the cluster", func() bool { return strings.Contains(p.stdout.String(), "Ctrl-C stops") })
		banner := p.stdout.String()
		use(func(role string) *served {
			return &served{url: "http://127.0.0.1:" + first, key: regexp.MustCompile(role + ` key: +(\S+)`).FindStringSubmatch(banner)[1]}
		}, banner)
		if err := p.Process.Signal(os.Interrupt); err != nil || p.exit(t) != exitDone {
			t.Fatalf("it did not stop cleanly: %v", err)
		}
	}
}

// TestReadme in test/conformance reads the demo's rows with PyIceberg and DuckDB.
func TestDemo(t *testing.T) {
	t.Parallel()
	start := keptDevCluster(t)
	start("--demo", func(as func(string) *served, _ string) {
		admin, owner, analyst := as("Admin"), as("Owner"), as("Analyst")
		admin.says(t, exitDone, "table head shop.customers", "@example.com")
		admin.says(t, exitDone, "table history shop.orders", "airflow")
		analyst.says(t, exitDone, "table show shop.orders", "description", "26380", "Total in euros")
		analyst.says(t, exitDone, "view show reports.large_orders", "FROM shop.orders")
		analyst.says(t, exitFailed, "table head shop.customers", "mask of column email")
		analyst.says(t, exitFailed, "table show web.page_views", "does not exist")
		await.True(t, "the measurement and the compaction", func() bool {
			tasks, _ := admin.run(t, exitDone, "task", "list")
			return regexp.MustCompile(`measure +done`).MatchString(tasks) && regexp.MustCompile(`maintain +done +web.page_views`).MatchString(tasks)
		})
		admin.says(t, exitDone, "table snapshots web.page_views", "replace")
		owner.says(t, exitDone, "table undrop web.legacy_clicks")
		owner.says(t, exitDone, "table drop shop.products --yes")
	})
	start("--demo", func(as func(string) *served, _ string) {
		as("Analyst").says(t, exitDone, "table show shop.orders", "26380")
		as("Owner").says(t, exitDone, "table head web.legacy_clicks")
		as("Owner").says(t, exitFailed, "table show shop.products", "dropped it")
	})
}

func TestDemoLeavesAUsersDataAlone(t *testing.T) {
	t.Parallel()
	start := keptDevCluster(t)
	start("--demo=false", func(as func(string) *served, _ string) { as("Admin").says(t, exitDone, "namespace create mine") })
	start("--demo", func(as func(string) *served, banner string) {
		if list, _ := as("Admin").run(t, exitDone, "namespace", "list"); list != "NAMESPACE\nmine\n" || !strings.Contains(banner, "--demo added nothing") {
			t.Errorf("the namespaces are %q", list)
		}
	})
	code, _, stderr := command(t, "dev", "--demo", "--warehouse", t.TempDir(), "--port", fmt.Sprint(port.Row(t, 4)), "--nodes", "1")
	if code != exitUsage || !strings.Contains(stderr, "remove --warehouse") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
