package main

import (
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

func TestReclaimPurgesDroppedTables(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, namespace := range []string{"a", "a.b", "c"} {
		n.says(t, exitDone, "namespace create "+namespace)
	}
	for _, name := range [][2]string{{"a", "b"}, {"a", "t"}, {"a", "t"}, {"c", "t"}} {
		n.newTable(t, name[0], name[1])
		n.says(t, exitDone, "table drop "+name[0]+"."+name[1]+" --yes")
	}
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "reclaim --yes", "nothing to purge", "left out: 4 tables", "less than 30d ago")
	n.says(t, exitDone, "reclaim a.b --older-than 0s --yes", "nothing to purge")
	n.says(t, exitDone, "reclaim a --older-than 0s --dry-run", "a.t", "just now", "total: 3 tables", "moved to another catalog")
	n.says(t, exitUsage, "reclaim a --older-than 0s", "--yes")
	n.says(t, exitFailed, "reclaim typo --yes", "Namespace does not exist")
	n.says(t, exitUsage, "reclaim --older-than -1h", "--older-than")
	n.says(t, exitDone, "reclaim a --older-than 0s --yes", "purged 3 tables")
	n.says(t, exitDone, "table show a.t")

	var left struct {
		Tables []struct {
			Path        []string `json:"path"`
			Undroppable bool     `json:"can_undrop"`
		} `json:"tables"`
	}
	n.asJSON(t, &left, "reclaim", "--older-than", "0s", "--dry-run")
	if len(left.Tables) != 1 || fmt.Sprint(left.Tables[0].Path) != "[c t]" || !left.Tables[0].Undroppable {
		t.Errorf("left are %+v, want c.t", left)
	}
}

func TestUsageNamesTheTablesThatHaveLeft(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	createAt := func(name, directory, properties string) {
		n.post(t, "/v1/default/namespaces/a/tables",
			`{"name":"`+name+`","location":"file://`+n.root+"/a/"+directory+`","properties":{`+properties+`},"schema":`+ordersSchema+`}`)
	}
	createAt("moved", "x/moved", "")
	createAt("mapped", "mapped", `"schema.name-mapping.default":"[]"`)
	for _, name := range []string{"gone", "removed", "live"} {
		createAt(name, name, "")
	}
	for _, name := range []string{"gone", "removed", "mapped"} {
		n.says(t, exitDone, "table drop a."+name+" --yes")
	}
	n.says(t, exitDone, "table unregister a.moved --yes")
	n.says(t, exitDone, "usage", "a.gone (dropped)", "Reclaimable: 3 tables")
	n.says(t, exitDone, "history forget --yes")
	if err := os.RemoveAll(filepath.Join(n.root, "a", "removed")); err != nil {
		t.Fatal(err)
	}
	n.says(t, exitDone, "usage --refresh", "dropped table a.gone", "/a/x/moved/", "unregistered table a.moved; keep it", "Reclaimable: 2 tables")

	var u management.Usage
	n.asJSON(t, &u, "usage")
	dropped := bytesBelow(t, filepath.Join(n.root, "a", "gone")) + bytesBelow(t, filepath.Join(n.root, "a", "mapped"))
	if whole := bytesBelow(t, n.root); u.Total.TotalBytes != whole || u.Reclaimable[0].Bytes != dropped {
		t.Errorf("got %+v and %+v, want %d bytes of which %d are reclaimable", u.Total, u.Reclaimable, whole, dropped)
	}
	n.says(t, exitDone, "reclaim --older-than 0s --yes", "purged 1 table", "name mapping", "floeberg table drop a.mapped --purge --now --id ")
}

func TestReclaimGoesOnAfterARefusal(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	for _, name := range []string{"moved", "t"} {
		n.newTable(t, "a", name)
		n.says(t, exitDone, "table drop a."+name+" --yes")
	}
	n.says(t, exitDone, "history forget --yes")
	files, _ := filepath.Glob(filepath.Join(n.root, "a", "moved*", "metadata", "*.json"))
	last, err := os.ReadFile(files[0])
	if err == nil {
		next := strings.TrimSuffix(strings.TrimSpace(string(last)), "}") + `,"metadata-log":[{"timestamp-ms":1,"metadata-file":"file://` + files[0] + `"}]}`
		err = os.WriteFile(filepath.Join(filepath.Dir(files[0]), "00001-other.metadata.json"), []byte(next), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.says(t, exitFailed, "reclaim --older-than 0s --yes", "another catalog", "purged 1 table", "1 of 2 tables could not be purged")
	n.says(t, exitDone, "reclaim --older-than 0s --yes", "nothing to purge")

	node := strings.TrimPrefix(n.url, "http://")
	older := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host, r.Out.URL.Path = "http", node, strings.Replace(r.In.URL.Path, "reclaimable", "unknown", 1)
	}})
	defer older.Close()
	n.url = older.URL
	n.says(t, exitFailed, "reclaim --warehouse default", "upgrade all nodes")
}

func TestReclaimListsTheDropsOfATrinoKeyAsExempt(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "dropped")
	n.newTable(t, "a", "moved")
	trino := n.withNewKey(t, "spark-and-trino", "admin")
	trino.says(t, exitDone, "table drop a.dropped --yes")
	trino.says(t, exitDone, "table unregister a.moved --yes")
	n.says(t, exitDone, "reclaim --older-than 0s --yes", "nothing to purge", "exempt: 1 table", "a.dropped", "trino in its name")

	var plan struct{ Exempt []struct{ Command string } }
	n.asJSON(t, &plan, "reclaim", "--older-than", "0s")
	n.says(t, exitDone, strings.NewReplacer("floeberg ", "", "'", "").Replace(plan.Exempt[0].Command)+" --yes")
	if n.asJSON(t, &plan, "reclaim", "--older-than", "0s"); len(plan.Exempt) > 0 {
		t.Errorf("after its purge, the table is still listed: %+v", plan)
	}
}
