package main

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// beforeLock does something once, when the import begins to fence a table.
func (l *lake) beforeLock(do func()) {
	var once sync.Once
	l.metastore.Before(func(method string) {
		if method == "lock" {
			once.Do(do)
		}
	})
}

// atRequest returns the flags for a proxy that calls a hook for each change whose path has a suffix.
func (l *lake) atRequest(suffix string, hook func(w http.ResponseWriter) (responded bool)) []string {
	return []string{"--addr", l.inFront(l.t, func(w http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, suffix) && hook(w)
	})}
}

// The usual way: an import to compare, more commits, then the fence.
func TestFenceAfterAnImport(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	tables, want := map[string]*lakeTable{}, importResults{}
	for _, name := range []string{"same", "behind", "far_behind", "ahead", "forked", "far_forked"} {
		tables[name], want[name] = l.table(name), "registered"
	}
	l.want(want)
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
	l.run(t, exitDone, "table", "label", "sales.behind", "pii=yes")
	tables["new"] = l.table("new")

	want = importResults{
		"same": "present", "ahead": "present", "new": "importable", "forked": "skipped: both here and at the source", "far_forked": "skipped: both here and at the source",
		"behind": "importable", "far_behind": "importable",
	}
	l.want(want, "--dry-run")
	l.want(want, "--fence", "--dry-run")
	for _, table := range tables {
		table.wantMoved(false)
	}
	want["behind"], want["far_behind"], want["new"] = "updated", "updated", "registered"
	l.want(want, "--fence")
	for name, table := range tables {
		isForked := strings.HasSuffix(name, "forked")
		if table.wantAdopted(!isForked); before[name] == "" {
			table.wantMoved(true)
		} else if table.fileHere() != before[name] || table.isFenced() == isForked {
			t.Errorf("%s: fenced %v, with the file %s", name, table.isFenced(), table.fileHere())
		}
	}
	if stdout, _ := l.run(t, exitDone, "table", "show", "sales.behind"); !strings.Contains(stdout, "pii") {
		t.Errorf("the label is gone: %s", stdout)
	}

	// Much later, a table has nothing in common with its version in the metastore.
	l.post(t, "/v1/default/namespaces/sales/tables/new", `{"requirements":[],"updates":[{"action":"remove-snapshot-ref","ref-name":"main"},
		{"action":"remove-snapshots","snapshot-ids":[1]},{"action":"set-properties","updates":{"write.metadata.previous-versions-max":"1"}}]}`)
	tables["new"].commitHere()
	want["behind"], want["far_behind"], want["new"] = "present", "present", "present: changed here since its move"
	l.want(want, "--fence")
}

func TestFenceKeepsCommitsDuringTheMove(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	first := l.table("first")
	l.beforeLock(first.commit)
	l.want(importResults{"first": "registered"}, "--fence")
	first.wantMoved(true)
	l.metastore.DropTable("sales", "first")

	// A commit here comes after all checks, and just before the newer file of the metastore.
	second := l.table("second")
	l.want(importResults{"second": "registered"})
	second.commit()
	var committed atomic.Value
	l.want(importResults{"second": "skipped: here during the move; its fence was lifted again"}, append(l.atRequest("/register", func(http.ResponseWriter) bool {
		second.commitHere()
		committed.Store(second.fileHere())
		return false
	}), "--fence")...)
	if second.wantMoved(false); second.fileHere() != committed.Load() {
		t.Errorf("the commit here is lost: the table has %s", second.fileHere())
	}
}

func TestFenceIsLiftedAfterARefusal(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "skipped: its fence was lifted again"}, append(l.atRequest("/register", func(w http.ResponseWriter) bool {
		return reply(w, http.StatusForbidden, refusal("ForbiddenException", "no"))
	}), "--fence")...)
	orders.wantMoved(false)

	// A commit during the move brings files that clients can't read here.
	l.beforeLock(func() { orders.append(l.dir + "/elsewhere") })
	l.want(importResults{"orders": "skipped: --add-folders; its fence was lifted again"}, "--fence")
	orders.wantMoved(false)

	var writer struct{ Key string }
	l.asJSON(t, &writer, "key", "create", "etl", "--group", "reader")
	l.metastore.Before(func(method string) {
		if method == "lock" {
			t.Error("a caller without rights has begun to fence a table")
		}
	})
	l.want(importResults{"orders": "skipped: Forbidden"}, "--fence", "--add-folders", "--key", writer.Key)
}

// A move that ends before any of its steps says so, and the next run completes it.
func TestFenceGoesOnAfterAnInterruption(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	failing := func(w http.ResponseWriter) bool { return reply(w, http.StatusBadGateway, "") }
	orders, behind := l.table("orders"), l.table("behind")
	l.want(importResults{"orders": "omitted", "behind": "registered"}, "--exclude", "sales.orders")
	behind.commit()
	l.want(importResults{"orders": "skipped: FENCED", "behind": "skipped: FENCED"}, append(l.atRequest("/register", failing), "--fence")...)

	// The cluster is lost.
	var lost atomic.Bool
	address := l.inFront(t, func(w http.ResponseWriter, r *http.Request) bool {
		lost.CompareAndSwap(false, r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/register"))
		return lost.Load() && failing(w)
	})
	code, _, stderr := command(t, "import", l.metastore.URL, "--fence", "--addr", address, "--key", testKey)
	if code != exitFailed || !strings.Contains(stderr, "FENCED in the metastore and missing here: sales.behind, sales.orders") {
		t.Errorf("exit code %d: %s", code, stderr)
	}

	var registered atomic.Bool
	address = l.inFront(t, func(w http.ResponseWriter, r *http.Request) bool {
		registered.CompareAndSwap(false, r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/register"))
		return registered.Load() && strings.HasSuffix(r.URL.Path, "/adopt") && failing(w)
	})
	l.want(importResults{"orders": "skipped: its move is not complete", "behind": "skipped: its move is not complete"}, "--fence", "--addr", address)
	l.want(importResults{"orders": "present", "behind": "present"}, "--fence")
	for _, table := range []*lakeTable{orders, behind} {
		table.wantMoved(true)
		table.wantAdopted(true)
	}
}

func TestFencedTableStaysInItsWarehouse(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"}, "--fence")
	other := serveInProcess(t, "allow-locations", "file://"+l.dir)
	for _, flag := range []string{"--fence", "--unfence", "--add-folders"} {
		l.want(importResults{"orders": "skipped: moved to another warehouse"}, flag, "--addr", other.url)
	}
	orders.wantMoved(true)
}
