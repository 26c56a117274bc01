package importer_test

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// beforeLock calls do once, when the import first locks a table in the metastore.
func (f *fixture) beforeLock(do func()) {
	var once sync.Once
	f.metastore.Before(func(method string) {
		if method == "lock" {
			once.Do(do)
		}
	})
}

// atRequest starts a proxy that calls hook for each POST request whose path ends with suffix. It returns the flags that
// send an import through this proxy.
func (f *fixture) atRequest(suffix string, hook func(w http.ResponseWriter) (responded bool)) []string {
	return []string{"--addr", f.StartProxy(f.t, func(w http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, suffix) && hook(w)
	})}
}

// This is the usual migration: a trial import, more commits, and then an import with --fence.
func TestFenceAfterAnImport(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	tables, want := map[string]*sourceTable{}, importResults{}
	for _, name := range []string{"same", "behind", "far_behind", "ahead", "forked", "far_forked"} {
		tables[name], want[name] = f.table(name), "registered"
	}
	f.want(want)
	for name, commits := range map[string]int{"behind": 1, "forked": 1, "far_behind": 4, "far_forked": 4} {
		for range commits {
			tables[name].commit()
		}
	}
	before := map[string]string{}
	for _, name := range []string{"ahead", "forked", "far_forked"} {
		tables[name].commitHere()
		before[name] = tables[name].fileHere()
	}
	f.Run(t, clitest.ExitDone, "table", "label", "sales.behind", "pii=yes")
	tables["new"] = f.table("new")

	want = importResults{
		"same": "present", "ahead": "present", "new": "importable", "forked": "skipped: both here and at the source",
		"far_forked": "skipped: both here and at the source",
		"behind":     "importable", "far_behind": "importable",
	}
	f.want(want, "--dry-run")
	f.want(want, "--fence", "--dry-run")
	for _, table := range tables {
		table.wantMoved(false)
	}
	want["behind"], want["far_behind"], want["new"] = "updated", "updated", "registered"
	f.want(want, "--fence")
	for name, table := range tables {
		isForked := strings.HasSuffix(name, "forked")
		table.wantAdopted(!isForked)
		if before[name] == "" {
			table.wantMoved(true)
		} else if table.fileHere() != before[name] || table.isFenced() == isForked {
			t.Errorf("%s: fenced %v, with the file %s", name, table.isFenced(), table.fileHere())
		}
	}
	if stdout, _ := f.Run(t, clitest.ExitDone, "table", "show", "sales.behind"); !strings.Contains(stdout, "pii") {
		t.Errorf("the label is gone: %s", stdout)
	}

	// Long after its migration, a table shares no snapshot and no metadata file with its version in the metastore.
	f.Post(t, "/v1/default/namespaces/sales/tables/new", `{"requirements":[],"updates":[{"action":"remove-snapshot-ref","ref-name":"main"},
		{"action":"remove-snapshots","snapshot-ids":[1]},{"action":"set-properties","updates":{"write.metadata.previous-versions-max":"1"}}]}`)
	tables["new"].commitHere()
	want["behind"], want["far_behind"], want["new"] = "present", "present", "present: changed here since its move"
	f.want(want, "--fence")
}

func TestFenceKeepsCommitsDuringTheMove(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	first := f.table("first")
	f.beforeLock(first.commit)
	f.want(importResults{"first": "registered"}, "--fence")
	first.wantMoved(true)
	f.metastore.DropTable("sales", "first")

	// A client commits through the node after all checks of the import, just before the import registers the metastore's newer file.
	second := f.table("second")
	f.want(importResults{"second": "registered"})
	second.commit()
	var committed atomic.Value
	f.want(importResults{"second": "skipped: here during the move; its fence was lifted again"}, append(f.atRequest("/register", func(http.ResponseWriter) bool {
		second.commitHere()
		committed.Store(second.fileHere())
		return false
	}), "--fence")...)
	second.wantMoved(false)
	if second.fileHere() != committed.Load() {
		t.Errorf("the commit here is lost: the table has %s", second.fileHere())
	}
}

func TestFenceIsLiftedAfterARefusal(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	f.want(importResults{"orders": "skipped: its fence was lifted again"}, append(f.atRequest("/register", func(w http.ResponseWriter) bool {
		return reply(w, http.StatusForbidden, refusal("ForbiddenException", "no"))
	}), "--fence")...)
	orders.wantMoved(false)

	// A commit during the migration adds files outside of the table's directory. The node's clients can't read these files.
	f.beforeLock(func() { orders.append(f.dir + "/elsewhere") })
	f.want(importResults{"orders": "skipped: --add-folders; its fence was lifted again"}, "--fence")
	orders.wantMoved(false)

	var writer struct{ Key string }
	f.RunJSON(t, &writer, "key", "create", "etl", "--group", "reader")
	f.metastore.Before(func(method string) {
		if method == "lock" {
			t.Error("a caller without rights has begun to fence a table")
		}
	})
	f.want(importResults{"orders": "skipped: Forbidden"}, "--fence", "--add-folders", "--key", writer.Key)
}

// If a migration is interrupted at any step, the command reports it, and the next run completes it.
func TestFenceGoesOnAfterAnInterruption(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	failing := func(w http.ResponseWriter) bool { return reply(w, http.StatusBadGateway, "") }
	orders, behind := f.table("orders"), f.table("behind")
	f.want(importResults{"orders": "omitted", "behind": "registered"}, "--exclude", "sales.orders")
	behind.commit()
	f.want(importResults{"orders": "skipped: FENCED", "behind": "skipped: FENCED"}, append(f.atRequest("/register", failing), "--fence")...)

	// From the first register on, all requests to the cluster fail.
	var lost atomic.Bool
	address := f.StartProxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		lost.CompareAndSwap(false, r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/register"))
		return lost.Load() && failing(w)
	})
	code, _, stderr := clitest.Command(t, "import", f.metastore.URL, "--fence", "--addr", address, "--key", clitest.AdminKey)
	if code != clitest.ExitFailed || !strings.Contains(stderr, "FENCED in the metastore and missing here: sales.behind, sales.orders") {
		t.Errorf("exit code %d: %s", code, stderr)
	}

	var registered atomic.Bool
	address = f.StartProxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		registered.CompareAndSwap(false, r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/register"))
		return registered.Load() && strings.HasSuffix(r.URL.Path, "/adopt") && failing(w)
	})
	f.want(importResults{"orders": "skipped: its move is not complete", "behind": "skipped: its move is not complete"}, "--fence", "--addr", address)
	f.want(importResults{"orders": "present", "behind": "present"}, "--fence")
	for _, table := range []*sourceTable{orders, behind} {
		table.wantMoved(true)
		table.wantAdopted(true)
	}
}

func TestFencedTableStaysInItsWarehouse(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	f.want(importResults{"orders": "registered"}, "--fence")
	other := clitest.StartNode(t, "allow-locations", "file://"+f.dir)
	for _, flag := range []string{"--fence", "--unfence", "--add-folders"} {
		f.want(importResults{"orders": "skipped: moved to another warehouse"}, flag, "--addr", other.URL)
	}
	orders.wantMoved(true)
}
