package warehouses_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestReclaimPurgesDroppedTables(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	for _, namespace := range []string{"a", "a.b", "c"} {
		n.Expect(t, clitest.ExitDone, "namespace create "+namespace)
	}
	for _, name := range [][2]string{{"a", "b"}, {"a", "t"}, {"a", "t"}, {"c", "t"}} {
		n.CreateTable(t, name[0], name[1])
		n.Expect(t, clitest.ExitDone, "table drop "+name[0]+"."+name[1]+" --yes")
	}
	n.CreateTable(t, "a", "t")
	n.Expect(t, clitest.ExitDone, "reclaim --yes", "nothing to purge", "left out: 4 tables", "less than 30d ago")
	n.Expect(t, clitest.ExitDone, "reclaim a.b --older-than 0s --yes", "nothing to purge")
	n.Expect(t, clitest.ExitDone, "reclaim a --older-than 0s --dry-run", "a.t", "just now", "total: 3 tables", "moved to another catalog")
	n.Expect(t, clitest.ExitUsage, "reclaim a --older-than 0s", "--yes")
	n.Expect(t, clitest.ExitFailed, "reclaim typo --yes", "Namespace does not exist")
	n.Expect(t, clitest.ExitUsage, "reclaim --older-than -1h", "--older-than")
	n.Expect(t, clitest.ExitDone, "reclaim a --older-than 0s --yes", "purged 3 tables")
	n.Expect(t, clitest.ExitDone, "table show a.t")

	var left struct {
		Tables []struct {
			Path        []string `json:"path"`
			Undroppable bool     `json:"can_undrop"`
		} `json:"tables"`
	}
	n.RunJSON(t, &left, "reclaim", "--older-than", "0s", "--dry-run")
	if len(left.Tables) != 1 || fmt.Sprint(left.Tables[0].Path) != "[c t]" || !left.Tables[0].Undroppable {
		t.Errorf("left are %+v, want c.t", left)
	}
}

func TestUsageNamesTheTablesThatHaveLeft(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	createAt := func(name, directory, properties string) {
		n.Post(t, "/v1/default/namespaces/a/tables",
			`{"name":"`+name+`","location":"file://`+n.Root+"/a/"+directory+`","properties":{`+properties+`},"schema":`+clitest.OrdersSchema+`}`)
	}
	createAt("moved", "x/moved", "")
	createAt("mapped", "mapped", `"schema.name-mapping.default":"[]"`)
	for _, name := range []string{"gone", "removed", "live"} {
		createAt(name, name, "")
	}
	for _, name := range []string{"gone", "removed", "mapped"} {
		n.Expect(t, clitest.ExitDone, "table drop a."+name+" --yes")
	}
	n.Expect(t, clitest.ExitDone, "table unregister a.moved --yes")
	n.Expect(t, clitest.ExitDone, "usage", "a.gone (dropped)", "Reclaimable: 3 tables")
	n.Expect(t, clitest.ExitDone, "history forget --yes")
	if err := os.RemoveAll(filepath.Join(n.Root, "a", "removed")); err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitDone, "usage --refresh", "dropped table a.gone", "/a/x/moved/", "unregistered table a.moved; keep it", "Reclaimable: 2 tables")

	var u management.Usage
	n.RunJSON(t, &u, "usage")
	dropped := bytesBelow(t, filepath.Join(n.Root, "a", "gone")) + bytesBelow(t, filepath.Join(n.Root, "a", "mapped"))
	if whole := bytesBelow(t, n.Root); u.Total.TotalBytes != whole || u.Reclaimable[0].Bytes != dropped {
		t.Errorf("got %+v and %+v, want %d bytes of which %d are reclaimable", u.Total, u.Reclaimable, whole, dropped)
	}
	n.Expect(t, clitest.ExitDone, "reclaim --older-than 0s --yes", "purged 1 table", "name mapping", "floeberg table drop a.mapped --purge --now --id ")
}

func TestReclaimGoesOnAfterARefusal(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	for _, name := range []string{"moved", "t"} {
		n.CreateTable(t, "a", name)
		n.Expect(t, clitest.ExitDone, "table drop a."+name+" --yes")
	}
	n.Expect(t, clitest.ExitDone, "history forget --yes")
	files, _ := filepath.Glob(filepath.Join(n.Root, "a", "moved*", "metadata", "*.json"))
	last, err := os.ReadFile(files[0])
	if err == nil {
		next := strings.TrimSuffix(strings.TrimSpace(string(last)), "}") + `,"metadata-log":[{"timestamp-ms":1,"metadata-file":"file://` + files[0] + `"}]}`
		err = os.WriteFile(filepath.Join(filepath.Dir(files[0]), "00001-other.metadata.json"), []byte(next), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitFailed, "reclaim --older-than 0s --yes", "another catalog", "purged 1 table", "1 of 2 tables could not be purged")
	n.Expect(t, clitest.ExitDone, "reclaim --older-than 0s --yes", "nothing to purge")
}

func TestReclaimListsTheDropsOfATrinoKeyAsExempt(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.CreateTable(t, "a", "dropped")
	n.CreateTable(t, "a", "moved")
	trino := n.WithNewKey(t, "spark-and-trino", "admin")
	trino.Expect(t, clitest.ExitDone, "table drop a.dropped --yes")
	trino.Expect(t, clitest.ExitDone, "table unregister a.moved --yes")
	n.Expect(t, clitest.ExitDone, "reclaim --older-than 0s --yes", "nothing to purge", "exempt: 1 table", "a.dropped", "trino in its name")

	var plan struct{ Exempt []struct{ Command string } }
	n.RunJSON(t, &plan, "reclaim", "--older-than", "0s")
	n.Expect(t, clitest.ExitDone, strings.NewReplacer("floeberg ", "", "'", "").Replace(plan.Exempt[0].Command)+" --yes")
	n.RunJSON(t, &plan, "reclaim", "--older-than", "0s")
	if len(plan.Exempt) > 0 {
		t.Errorf("after its purge, the table is still listed: %+v", plan)
	}
}
