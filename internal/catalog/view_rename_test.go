package catalog

import (
	"bytes"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

func TestRenameView(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	mustNamespace(t, a, "ns")
	mustNamespace(t, a, "ns", "deep")
	from, to := ident("ns", "v"), ident("ns", "deep", "w")
	rename := func(c *Catalog, from, to Identifier) error {
		t.Helper()
		_, err := c.RenameView(t.Context(), ledger.Change{}, "", from, to)
		return err
	}
	err := rename(a, from, to)
	wantKind(t, err, ledger.KindNoSuchView)
	if err.Error() != "View does not exist: ns.v" {
		t.Errorf("refused with %q", err)
	}
	made := mustView(t, a, "ns", "v")
	err = rename(a, from, ident("missing", "w"))
	wantKind(t, err, ledger.KindNoSuchNamespace)
	if err.Error() != "Namespace does not exist: missing" {
		t.Errorf("refused with %q", err)
	}
	if err := rename(a, from, from); err != nil {
		t.Errorf("to its own name: %v", err)
	}
	if now := mustLoadView(t, b, "ns", "v"); now.Revision != made.Revision {
		t.Errorf("to its own name: revision %d became %d", made.Revision, now.Revision)
	}
	if err := rename(a, from, ident("ns", "V")); err != nil {
		t.Errorf("to another case: %v", err)
	}
	if err := rename(b, ident("ns", "V"), to); err != nil {
		t.Fatal(err)
	}
	moved := mustLoadView(t, a, "ns", "deep", "w")
	if !bytes.Equal(moved.ID, made.ID) || !bytes.Equal(docOf(moved), docOf(made)) || moved.MetadataLocation != made.MetadataLocation {
		t.Errorf("the view %+v became %+v", made, moved)
	}
	_, err = a.LoadView(t.Context(), ledger.Read{}, "", from)
	wantKind(t, err, ledger.KindNoSuchView)
	// The renamed view still owns its location, and can be replaced under its new name.
	taken := newView("select 1", "ns", "v")
	taken.Location = readView(t, made).Location
	_, err = a.CreateView(t.Context(), ledger.Change{}, "", taken)
	wantKind(t, err, ledger.KindAlreadyExists)
	if _, err := a.ReplaceView(t.Context(), ledger.Change{}, "", newQuery(t, to, viewVersion("select 2"))); err != nil {
		t.Errorf("a replacement under the new name: %v", err)
	}
	mustView(t, a, "ns", "v")
}

func TestViewRenameIsToldWithBothNames(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	made := mustView(t, c, "ns", "v")
	told := make(chan *command.Transaction, 1)
	s.log.ahead(func(tx *command.Transaction) { told <- tx })
	if _, err := c.RenameView(t.Context(), ledger.Change{Principal: "p"}, "", ident("ns", "v"), ident("ns", "w")); err != nil {
		t.Fatal(err)
	}
	event := &state.Event{}
	if err := state.Decode(state.Value{Data: (<-told).Events[0].Payload}, event); err != nil {
		t.Fatal(err)
	}
	got := []string{event.Kind, event.Warehouse, event.Namespace[0], event.Name, event.FromNamespace[0], event.FromName, event.Principal, event.MetadataLocation}
	want := []string{"view.rename", "default", "ns", "w", "ns", "v", "p", made.MetadataLocation}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// If the view is renamed during a replace request, the request fails with "not found" and leaves no file.
func TestViewRenamedWhileBeingReplaced(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	mustNamespace(t, a, "ns")
	mustView(t, a, "ns", "v")
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.RenameView(t.Context(), ledger.Change{}, "", ident("ns", "v"), ident("ns", "w")); err != nil {
			t.Error(err)
		}
	})
	_, err := a.ReplaceView(t.Context(), ledger.Change{}, "", newQuery(t, ident("ns", "v"), viewVersion("select 2")))
	wantKind(t, err, ledger.KindNoSuchView)
	a.janitorIdle(t)
	if files := s.files(); len(files) != 1 {
		t.Errorf("files: %v", files)
	}
	// If the view is replaced during a rename, the renamed view has the new version.
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.ReplaceView(t.Context(), ledger.Change{}, "", newQuery(t, ident("ns", "w"), viewVersion("select 3"))); err != nil {
			t.Error(err)
		}
	})
	if _, err := a.RenameView(t.Context(), ledger.Change{}, "", ident("ns", "w"), ident("ns", "v")); err != nil {
		t.Fatal(err)
	}
	if doc := readView(t, mustLoadView(t, b, "ns", "v")); doc.sql(doc.Current) != "select 3" {
		t.Errorf("the renamed view is %+v", doc)
	}
}

func TestOneOfManyRenamesOfViewsWins(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	nodes := []*Catalog{s.node(), s.node(), s.node()}
	mustNamespace(t, nodes[0], "ns")
	names := []string{"a", "b", "c"}
	for _, name := range names {
		mustView(t, nodes[0], "ns", name)
	}
	var wg sync.WaitGroup
	outcomes := make(chan error, 12)
	for i := range cap(outcomes) {
		wg.Go(func() {
			_, err := nodes[i%3].RenameView(t.Context(), ledger.Change{}, "", ident("ns", names[i%3]), ident("ns", "x"))
			outcomes <- err
		})
	}
	wg.Wait()
	close(outcomes)
	renamed := 0
	for err := range outcomes {
		switch ledger.KindOf(err) {
		case "":
			renamed++
		case ledger.KindAlreadyExists, ledger.KindNoSuchView:
		default:
			t.Errorf("unexpected outcome: %v", err)
		}
	}
	list, err := nodes[1].ListViews(t.Context(), ledger.Read{}, "", Namespace{"ns"}, ledger.Page{})
	if err != nil {
		t.Fatal(err)
	}
	if views, _ := entries(t, list); renamed != 1 || len(views) != 3 {
		t.Errorf("%d renames succeeded, views are %v", renamed, views)
	}
}

// Clients read a conflict on a rename as "name taken". So a rename that keeps losing to other changes must fail with a
// retryable error.
func TestViewRenameThatAlwaysLoses(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	mustView(t, c, "ns", "v")
	s.log.mu.Lock()
	s.log.before = func(tx *command.Transaction) error {
		tx.Preconditions = append(tx.Preconditions, command.KeyPresent(state.ViewKey("default", Namespace{"ns"}, "nobody")))
		return nil
	}
	s.log.mu.Unlock()
	_, err := c.RenameView(t.Context(), ledger.Change{}, "", ident("ns", "v"), ident("ns", "w"))
	wantKind(t, err, ledger.KindUnavailable)
	_, err = c.ReplaceView(t.Context(), ledger.Change{}, "", newQuery(t, ident("ns", "v"), viewVersion("select 2")))
	wantKind(t, err, ledger.KindCommitFailed)
	c.janitorIdle(t)
	if files := s.files(); len(files) != 1 {
		t.Errorf("files of attempts that failed stay: %d", len(files))
	}
}
