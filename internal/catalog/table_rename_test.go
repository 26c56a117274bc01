package catalog

import (
	"encoding/json"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

func TestRename(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	s.tables(t, a, "t")
	mustNamespace(t, a, "other")
	before := mustLoad(t, a, "ns", "t")
	var event state.Event
	s.log.ahead(func(tx *command.Transaction) {
		if len(tx.Events) != 1 || proto.Unmarshal(tx.Events[0].Payload, &event) != nil {
			t.Errorf("events %v", tx.Events)
		}
	})
	if _, err := a.RenameTable(t.Context(), ledger.Change{Principal: "p"}, "", ident("ns", "t"), ident("other", "u")); err != nil {
		t.Fatal(err)
	}
	if event.Kind != "table.rename" || event.Name != "u" || event.Namespace[0] != "other" || event.FromName != "t" || event.FromNamespace[0] != "ns" || event.Principal != "p" {
		t.Errorf("event %v", &event)
	}
	_, err := b.LoadTable(t.Context(), "", ident("ns", "t"), LoadOptions{})
	wantKind(t, err, ledger.KindNoSuchTable)
	after := mustLoad(t, b, "other", "u")
	if string(after.ID) != string(before.ID) || after.MetadataLocation != before.MetadataLocation || string(docOf(after)) != string(docOf(before)) {
		t.Error("it is another table")
	}
	// The renamed table still owns its location, and its old name is free.
	if _, err := b.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(ident("other", "u"), 1, 0, 1)); err != nil {
		t.Errorf("commit under the new name: %v", err)
	}
	mustTable(t, b, "ns", "t")
	_, err = b.CreateTable(t.Context(), ledger.Change{}, "", CreateTable{
		Identifier: ident("ns", "squatter"), Schema: json.RawMessage(testSchema), Location: strings.TrimSuffix(before.MetadataLocation[:strings.Index(before.MetadataLocation, "/metadata/")], "/"),
	})
	wantKind(t, err, ledger.KindAlreadyExists)
	// The new name differs only in case.
	if _, err := b.RenameTable(t.Context(), ledger.Change{}, "", ident("ns", "t"), ident("ns", "T")); err != nil {
		t.Error(err)
	}
	mustLoad(t, a, "ns", "T")
}

func TestRefusedRenames(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	s.tables(t, c, "a", "b")
	view := &command.Transaction{Writes: []*command.Write{command.PutValue(state.ViewKey("default", Namespace{"ns"}, "v"), nil)}}
	if _, err := s.log.Propose(t.Context(), view); err != nil {
		t.Fatal(err)
	}
	for says, tc := range map[string]struct {
		from, to Identifier
		kind     ledger.Kind
	}{
		"Cannot rename ns.a to ns.b. Table already exists": {ident("ns", "a"), ident("ns", "b"), ledger.KindAlreadyExists},
		"Cannot rename ns.a to ns.v. View already exists":  {ident("ns", "a"), ident("ns", "v"), ledger.KindAlreadyExists},
		"Table does not exist: ns.x":                       {ident("ns", "x"), ident("ns", "y"), ledger.KindNoSuchTable},
		"Table does not exist: no.x":                       {ident("no", "x"), ident("ns", "y"), ledger.KindNoSuchTable},
		"Namespace does not exist: no":                     {ident("ns", "a"), ident("no", "a"), ledger.KindNoSuchNamespace},
		"Invalid name":                                     {ident("ns", "a"), ident("ns", ""), ledger.KindInvalid},
	} {
		_, err := c.RenameTable(t.Context(), ledger.Change{}, "", tc.from, tc.to)
		if ledger.KindOf(err) != tc.kind || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v of kind %q, want %q of kind %q", err, ledger.KindOf(err), says, tc.kind)
		}
	}
	mustLoad(t, c, "ns", "a")
	mustLoad(t, c, "ns", "b")
}

// Iceberg's own catalogs treat a rename to the same name as a no-op that succeeds even if the table does not
// exist. Here it succeeds only for an existing table.
func TestRenameToItself(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	s.tables(t, c, "t")
	before := mustLoad(t, c, "ns", "t")
	for _, ch := range []ledger.Change{{}, keyed("k", "same")} {
		if _, err := c.RenameTable(t.Context(), ch, "", ident("ns", "t"), ident("ns", "t")); err != nil {
			t.Error(err)
		}
	}
	if after := mustLoad(t, c, "ns", "t"); after.Revision != before.Revision {
		t.Error("it was changed")
	}
	_, err := c.RenameTable(t.Context(), ledger.Change{}, "", ident("ns", "x"), ident("ns", "x"))
	wantKind(t, err, ledger.KindNoSuchTable)
}

func TestRenameMeetsOtherChanges(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	s.tables(t, a, "t")
	id, to := ident("ns", "t"), ident("ns", "u")

	// If a commit is applied just before the rename, the renamed table includes it.
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, id, "k", "v")); err != nil {
			t.Error(err)
		}
	})
	if _, err := a.RenameTable(t.Context(), ledger.Change{}, "", id, to); err != nil {
		t.Fatal(err)
	}
	if got := property(t, a, "k", "ns", "u"); got != "v" {
		t.Error("the commit is lost")
	}
	// If the rename comes first, a running commit finds no table and leaves no file.
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.RenameTable(t.Context(), ledger.Change{}, "", to, id); err != nil {
			t.Error(err)
		}
	})
	_, err := a.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, to, "k", "late"))
	wantKind(t, err, ledger.KindNoSuchTable)
	s.wantFiles(t, 2, a, b)

	// During the rename, another request takes the new name, or drops the target namespace.
	s.log.ahead(func(*command.Transaction) { mustTable(t, b, "ns", "u") })
	_, err = a.RenameTable(t.Context(), ledger.Change{}, "", id, to)
	wantKind(t, err, ledger.KindAlreadyExists)
	mustNamespace(t, a, "short")
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.DropNamespace(t.Context(), ledger.Change{}, "", Namespace{"short"}); err != nil {
			t.Error(err)
		}
	})
	_, err = a.RenameTable(t.Context(), ledger.Change{}, "", id, ident("short", "t"))
	wantKind(t, err, ledger.KindNoSuchNamespace)
}

// If a rename keeps losing to other changes, it must fail as unavailable and not with a conflict. Clients take 409 to mean that the new name
// is taken.
func TestRenameThatAlwaysLoses(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	s.tables(t, a, "t")
	n := 0
	var hook func(*command.Transaction)
	hook = func(*command.Transaction) {
		n++
		if _, err := b.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, ident("ns", "t"), "k", strings.Repeat("x", n))); err != nil {
			t.Error(err)
		}
		s.log.ahead(hook)
	}
	s.log.ahead(hook)
	_, err := a.RenameTable(t.Context(), ledger.Change{}, "", ident("ns", "t"), ident("ns", "u"))
	wantKind(t, err, ledger.KindUnavailable)
	if n != 50 {
		t.Errorf("tried %d times", n)
	}
}

func TestOneOfManyRenamesWins(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	nodes := []*Catalog{s.node(), s.node(), s.node()}
	s.tables(t, nodes[0], "a", "b", "c")
	var wg sync.WaitGroup
	outcomes := make(chan error, 12)
	for i := range cap(outcomes) {
		wg.Go(func() {
			_, err := nodes[i%3].RenameTable(t.Context(), ledger.Change{}, "", ident("ns", string(rune('a'+i%3))), ident("ns", "x"))
			outcomes <- err
		})
	}
	wg.Wait()
	close(outcomes)
	renamed := 0
	for err := range outcomes {
		switch ledger.KindOf(err) {
		case ledger.KindAlreadyExists, ledger.KindNoSuchTable:
		default:
			if err != nil {
				t.Error(err)
			}
			renamed++
		}
	}
	if renamed != 1 {
		t.Errorf("%d renames to one name succeeded", renamed)
	}
	list, err := nodes[0].ListTables(t.Context(), ledger.Read{}, "", Namespace{"ns"}, ledger.Page{})
	if err != nil {
		t.Fatal(err)
	}
	if ids, _ := entries(t, list); len(ids) != 3 {
		t.Errorf("%v", ids)
	}
}
