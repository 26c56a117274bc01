package catalog

import (
	"bytes"
	"testing"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

func mustPurge(t testing.TB, c *Catalog, parts ...string) {
	t.Helper()
	if _, err := c.DropTable(t.Context(), ledger.Change{Principal: "p"}, "", ident(parts...), true); err != nil {
		t.Fatalf("drop %v: %v", parts, err)
	}
}

func mustTasks(t testing.TB, c *Catalog) []tasks.Info {
	t.Helper()
	list, err := c.opts.Tasks.List(t.Context(), ledger.Read{}, "", ledger.Page{})
	if err != nil {
		t.Fatal(err)
	}
	return list.Tasks
}

// The drop of a table and its purge task are written in the same transaction. A repeated request creates no second task.
func TestDropLeavesATask(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	table := mustTable(t, c, "ns", "t")
	ch := keyed("6f1c1e9e-6d0f-4b7e-9a53-0c2f4a3f7a11", "drop")
	for range 3 {
		if _, err := c.DropTable(t.Context(), ch, "", ident("ns", "t"), true); err != nil {
			t.Fatal(err)
		}
	}
	all := mustTasks(t, c)
	if len(all) != 1 {
		t.Fatalf("%d tasks are there", len(all))
	}
	id := uuid.MustParse(all[0].ID)
	if id.Version() != 7 || id.Variant() != uuid.RFC4122 {
		t.Errorf("the task's id %s is no UUID of version 7", id)
	}
	v, err := s.log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	task, _, _, err := v.Task(id[:])
	if err != nil {
		t.Fatal(err)
	}
	work := task.GetPurge()
	if work.GetMetadataLocation() != table.MetadataLocation || !bytes.Equal(work.GetTableId(), table.ID) || task.Principal != "p" {
		t.Errorf("the task is %v", task)
	}
	if empty, err := v.Empty(state.PurgesAt(work.GetLocation())); err != nil || empty {
		t.Errorf("the location is not noted: %v", err)
	}
	if len(s.files()) != 1 {
		t.Error("the drop itself deleted files")
	}
	if _, err := c.DropTable(t.Context(), ledger.Change{}, "", ident("ns", "t"), true); ledger.KindOf(err) != ledger.KindNoSuchTable {
		t.Errorf("dropped again: %v", err)
	}
	mustTable(t, c, "ns", "other")
	if _, err := c.DropTable(t.Context(), ledger.Change{}, "", ident("ns", "other"), false); err != nil {
		t.Fatal(err)
	}
	if n := len(mustTasks(t, c)); n != 1 {
		t.Errorf("a drop without purge leaves a task: %d", n)
	}
}

func TestCancelTask(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	mustTable(t, c, "ns", "t")
	mustPurge(t, c, "ns", "t")
	id := mustTasks(t, c)[0].ID
	for _, unknown := range []string{"", "x", uuid.NewString(), id + "0", "../" + id} {
		if _, err := c.opts.Tasks.Cancel(t.Context(), ledger.Change{}, unknown); ledger.KindOf(err) != ledger.KindNoSuchTask {
			t.Errorf("cancel %q: %v", unknown, err)
		}
		if _, err := c.opts.Tasks.Get(t.Context(), ledger.Read{}, unknown); ledger.KindOf(err) != ledger.KindNoSuchTask {
			t.Errorf("get %q: %v", unknown, err)
		}
	}
	ch := keyed("6f1c1e9e-6d0f-4b7e-9a53-0c2f4a3f7a11", "cancel")
	first, err := c.opts.Tasks.Cancel(t.Context(), ch, id)
	if err != nil {
		t.Fatal(err)
	}
	again, err := c.opts.Tasks.Cancel(t.Context(), ch, id)
	if err != nil {
		t.Fatal(err)
	}
	anew, err := c.opts.Tasks.Cancel(t.Context(), ledger.Change{}, id)
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range []*tasks.Info{first, again, anew} {
		if i.Status != tasks.Cancelled || !i.Finished.Equal(first.Finished) || i.Finished.IsZero() || i.Index == 0 {
			t.Errorf("cancelled: %+v", i)
		}
	}
	v, err := s.log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	if empty, err := v.Empty(state.PurgesBelow(s.root)); err != nil || !empty {
		t.Errorf("the location of a task that nobody works on is not free: %v", err)
	}
}

// A table must not be registered in a directory while a purge deletes files there. The rule covers locations at, below and above the purged
// location. It also covers a plan that was made before the purge began.
func TestClearOfPurges(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	wh := &WarehouseInfo{Warehouse: folders.Warehouse{Name: "default", Root: s.root}}
	plans := func(location string, named ...string) (*plan, error) {
		v, err := s.log.State()
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		p := c.newPlan(&ledger.Plan{View: v}, wh)
		var places []iceberg.NamedLocation
		for _, n := range named {
			places = append(places, iceberg.NamedLocation{Field: "manifest-list", Location: n})
		}
		return p, p.folders.RequireNoPurges(&state.Table{Location: location}, places)
	}
	try := func(p *plan) command.Outcome {
		res, err := s.log.Propose(t.Context(), &command.Transaction{Preconditions: p.Preconditions})
		if err != nil {
			t.Fatal(err)
		}
		return res.Outcome
	}
	mustNamespace(t, c, "ns")
	if _, err := c.CreateTable(t.Context(), ledger.Change{}, "", CreateTable{
		Identifier: ident("ns", "t"), Location: s.root + "/a/t", Schema: []byte(testSchema),
	}); err != nil {
		t.Fatal(err)
	}
	around := map[string]bool{
		s.root + "/a/t": true, s.root + "/a": true, s.root + "/a/t/x/y": true,
		s.root + "/a/t2": false, s.root + "/a/t-old/x": false, s.root + "/b": false,
	}
	named := map[string]bool{
		s.root + "/a/t/metadata/snap-1.avro": true, s.root + "/a/t/x": true,
		s.root + "/a/t-old/x": false, s.root + "/a/snap-1.avro": false, s.root + "/b/x/snap-1.avro": false,
	}
	early := map[string]*plan{}
	for place := range named {
		p, err := plans(s.root+"/b", s.root+"/b/y", place)
		if err != nil {
			t.Fatalf("before the drop, naming %s: %v", place, err)
		}
		early[place] = p
	}
	for location := range around {
		p, err := plans(location)
		if err != nil {
			t.Fatalf("before the drop, %s: %v", location, err)
		}
		early[location] = p
	}
	mustPurge(t, c, "ns", "t")
	for place, refused := range named {
		if _, err := plans(s.root+"/b", s.root+"/b/y", place); refused != (ledger.KindOf(err) == ledger.KindAlreadyExists) {
			t.Errorf("naming %s is refused with %v, want a refusal: %v", place, err, refused)
		}
		want := command.Applied
		if refused {
			want = command.Rejected
		}
		if got := try(early[place]); got != want {
			t.Errorf("a plan that names %s made before the drop is %v, want %v", place, got, want)
		}
	}
	for location, refused := range around {
		p, err := plans(location)
		if refused != (ledger.KindOf(err) == ledger.KindAlreadyExists) {
			t.Errorf("%s is refused with %v, want a refusal: %v", location, err, refused)
		}
		want := command.Applied
		if refused {
			want = command.Rejected
		} else if got := try(p); got != want {
			t.Errorf("a plan for %s made after the drop is %v, want %v", location, got, want)
		}
		if got := try(early[location]); got != want {
			t.Errorf("a plan for %s made before the drop is %v, want %v", location, got, want)
		}
	}
	if _, err := c.opts.Tasks.Cancel(t.Context(), ledger.Change{}, mustTasks(t, c)[0].ID); err != nil {
		t.Fatal(err)
	}
	for location := range around {
		if _, err := plans(location); err != nil {
			t.Errorf("after the cancelling, %s: %v", location, err)
		}
	}
}
