package catalog

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

func TestRegisterView(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	mustView(t, c, "ns", "v")
	old, err := c.ReplaceView(t.Context(), ledger.Change{}, "", newQuery(t, ident("ns", "v"), viewVersion("select 2")))
	if err != nil {
		t.Fatal(err)
	}
	req := RegisterView{Identifier: ident("ns", "again"), MetadataLocation: old.MetadataLocation}
	_, err = c.RegisterView(t.Context(), ledger.Change{}, "", req)
	wantKind(t, err, ledger.KindAlreadyExists) // the existing view occupies the location
	if _, err := c.DropView(t.Context(), ledger.Change{}, "", ident("ns", "v")); err != nil {
		t.Fatal(err)
	}
	made, err := c.RegisterView(t.Context(), ledger.Change{}, "", req)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(docOf(made), docOf(old)) || made.MetadataLocation != old.MetadataLocation {
		t.Errorf("registered %+v of %+v", made, old)
	}
	made.Index = 0
	loaded := mustLoadView(t, s.node(), "ns", "again")
	loaded.Index = 0
	if diff := cmp.Diff(made, loaded, cmp.AllowUnexported(Table{})); diff != "" {
		t.Errorf("loaded is something else: %s", diff)
	}
	next, err := c.ReplaceView(t.Context(), ledger.Change{}, "", newQuery(t, ident("ns", "again"), viewVersion("select 3")))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(next.MetadataLocation, "/metadata/00002-") {
		t.Errorf("the next metadata file is %s", next.MetadataLocation)
	}
}

func TestRegisterViewRefuses(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	table := mustTable(t, c, "ns", "t")
	view := mustView(t, c, "ns", "v")
	if _, err := c.DropView(t.Context(), ledger.Change{}, "", ident("ns", "v")); err != nil {
		t.Fatal(err)
	}
	own := readView(t, view).Location
	files := 0
	write := func(content string) string {
		t.Helper()
		files++
		location := fmt.Sprintf("%s/given/%d.metadata.json", s.root, files)
		if err := s.st.Put(t.Context(), location, []byte(content)); err != nil {
			t.Fatal(err)
		}
		return location
	}
	changed := func(old, replacement string) string {
		t.Helper()
		text := strings.Replace(string(docOf(view)), old, replacement, 1)
		if text == string(docOf(view)) {
			t.Fatalf("%s is not in %s", old, text)
		}
		return write(text)
	}
	pieces, err := storage.Compress(docOf(view))
	if err != nil {
		t.Fatal(err)
	}
	zipped := bytes.Join(pieces, nil)
	for what, c2 := range map[string]struct {
		location string
		kind     ledger.Kind
		text     string
	}{
		"a table's file":    {s.write(t, "x/metadata/1.metadata.json", s.document("x", "")), ledger.KindInvalid, "Invalid view metadata file"},
		"in another's":      {table.MetadataLocation, ledger.KindAlreadyExists, "another table or view lives"},
		"no file":           {s.root + "/ns/v/metadata/00000-x.metadata.json", ledger.KindNotFound, "Failed to open input stream for file: " + s.root + "/ns/v/metadata/00000-x.metadata.json"},
		"a file elsewhere":  {"file:///etc/passwd", ledger.KindForbiddenLocation, "not below"},
		"dots":              {s.root + "/../x.metadata.json", ledger.KindInvalid, "Invalid location"},
		"no location":       {"", ledger.KindInvalid, "Invalid location"},
		"no JSON":           {write("select 1"), ledger.KindInvalid, "Invalid view metadata file"},
		"a cut file":        {write(string(zipped[:len(zipped)/2])), ledger.KindInvalid, "it is damaged"},
		"a newer format":    {changed(`"format-version":1`, `"format-version":2`), ledger.KindInvalid, "Unsupported format version: 2"},
		"a place elsewhere": {changed(own, "file:///elsewhere/v"), ledger.KindForbiddenLocation, "not below"},
		"a table's place":   {changed(own, s.root+"/ns"), ledger.KindAlreadyExists, "another table or view lives"},
		"a path elsewhere":  {changed(`"properties":{`, `"properties":{"write.metadata.path":"file:///elsewhere"`), ledger.KindForbiddenLocation, "write.metadata.path"},
	} {
		_, err := c.RegisterView(t.Context(), ledger.Change{}, "", RegisterView{Identifier: ident("ns", "v"), MetadataLocation: c2.location})
		if ledger.KindOf(err) != c2.kind || !strings.Contains(fmt.Sprint(err), c2.text) {
			t.Errorf("%s: error %v of kind %q, want %q of kind %q", what, err, ledger.KindOf(err), c2.text, c2.kind)
		}
	}
	_, err = c.RegisterView(t.Context(), ledger.Change{}, "", RegisterView{Identifier: ident("missing", "v"), MetadataLocation: view.MetadataLocation})
	wantKind(t, err, ledger.KindNoSuchNamespace)
	_, err = c.LoadView(t.Context(), ledger.Read{}, "", ident("ns", "v"))
	wantKind(t, err, ledger.KindNoSuchView)
	c.janitorIdle(t)
	for _, location := range []string{table.MetadataLocation, view.MetadataLocation} {
		if _, err := os.Stat(pathOf(location)); err != nil {
			t.Errorf("a file that was only shown is gone: %v", err)
		}
	}

	// Other catalogs may store a view's metadata outside its location. Such a view can still be replaced after it is
	// registered.
	beside := changed(`"properties":{`, `"properties":{"write.metadata.path":"`+s.root+`/beside"`)
	if _, err := c.RegisterView(t.Context(), ledger.Change{}, "", RegisterView{Identifier: ident("ns", "v"), MetadataLocation: beside}); err != nil {
		t.Fatal(err)
	}
	replaced, err := c.ReplaceView(t.Context(), ledger.Change{}, "", setViewProperty(t, ident("ns", "v"), "k", "v"))
	if err != nil || !strings.HasPrefix(replaced.MetadataLocation, own+"/metadata/") {
		t.Errorf("the replaced view is %+v; %v", replaced, err)
	}
}

// A registration that loses a race must not delete the metadata file, because the catalog did not write that file.
func TestRegisterViewThatIsOvertaken(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	mustNamespace(t, a, "ns")
	view := mustView(t, a, "ns", "v")
	if _, err := a.DropView(t.Context(), ledger.Change{}, "", ident("ns", "v")); err != nil {
		t.Fatal(err)
	}
	req := RegisterView{Identifier: ident("ns", "v"), MetadataLocation: view.MetadataLocation}
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.RegisterView(t.Context(), ledger.Change{}, "", req); err != nil {
			t.Error(err)
		}
	})
	_, err := a.RegisterView(t.Context(), ledger.Change{}, "", req)
	wantKind(t, err, ledger.KindAlreadyExists)
	a.janitorIdle(t)
	if _, err := os.Stat(pathOf(view.MetadataLocation)); err != nil {
		t.Errorf("the view's file is gone: %v", err)
	}
}

func TestReplaysOfViewChanges(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	mustNamespace(t, a, "ns")
	id, renamed := ident("ns", "v"), ident("ns", "w")
	create := newView("select 1", "ns", "v")
	replace := newQuery(t, id, viewVersion("select 2"))
	var location string
	both := func(what string, call func(*Catalog) (*View, error)) {
		t.Helper()
		first, err := call(a)
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		second, err := call(b)
		switch {
		case err != nil:
			t.Errorf("replay of %s: %v", what, err)
		case first != nil && (first.MetadataLocation != second.MetadataLocation || !bytes.Equal(docOf(first), docOf(second))):
			t.Errorf("replay of %s: %+v is not %+v", what, second, first)
		}
		if first != nil {
			location = first.MetadataLocation
		}
	}
	both("create", func(c *Catalog) (*View, error) { return c.CreateView(t.Context(), keyed("c", "create"), "", create) })
	both("replace", func(c *Catalog) (*View, error) {
		return c.ReplaceView(t.Context(), keyed("r", "replace"), "", replace)
	})
	both("rename", func(c *Catalog) (*View, error) {
		_, err := c.RenameView(t.Context(), keyed("n", "rename"), "", id, renamed)
		return nil, err
	})
	// The view was renamed, but a repeat of the replace request still gets the original response.
	if again, err := b.ReplaceView(t.Context(), keyed("r", "replace"), "", replace); err != nil || again.MetadataLocation != location {
		t.Errorf("replay of a replacement of a renamed view: %v", err)
	}
	both("drop", func(c *Catalog) (*View, error) {
		_, err := c.DropView(t.Context(), keyed("d", "drop"), "", renamed)
		return nil, err
	})
	both("register", func(c *Catalog) (*View, error) {
		return c.RegisterView(t.Context(), keyed("g", "register"), "", RegisterView{Identifier: id, MetadataLocation: location})
	})
	refused, refusedAgain := error(nil), error(nil)
	_, refused = a.CreateView(t.Context(), keyed("x", "create again"), "", create)
	wantKind(t, refused, ledger.KindAlreadyExists)
	if _, err := a.DropView(t.Context(), ledger.Change{}, "", id); err != nil {
		t.Fatal(err)
	}
	_, refusedAgain = b.CreateView(t.Context(), keyed("x", "create again"), "", create)
	if fmt.Sprint(refusedAgain) != refused.Error() {
		t.Errorf("the repeat reads %q, the first %q", refusedAgain, refused)
	}
	if err := os.Remove(pathOf(location)); err != nil {
		t.Fatal(err)
	}
	_, err := b.ReplaceView(t.Context(), keyed("r", "replace"), "", replace)
	wantKind(t, err, ledger.KindCommitUnknown)
}

func TestUnknownOutcomeKeepsTheFileOfAView(t *testing.T) {
	t.Parallel()
	for _, landed := range []bool{true, false} {
		s := newSite(t)
		c := s.node()
		mustNamespace(t, c, "ns")
		mustView(t, c, "ns", "v")
		s.log.mu.Lock()
		if landed {
			s.log.after = func(*command.Transaction, command.Result) error { return cluster.ErrUnknown }
		} else {
			s.log.before = func(*command.Transaction) error { return cluster.ErrUnknown }
		}
		s.log.mu.Unlock()
		req := newQuery(t, ident("ns", "v"), viewVersion("select 2"))
		_, err := c.ReplaceView(t.Context(), ledger.Change{}, "", req)
		wantKind(t, err, ledger.KindCommitUnknown)
		s.log.mu.Lock()
		s.log.before, s.log.after = nil, nil
		s.log.mu.Unlock()
		c.janitorIdle(t)
		if files := s.files(); len(files) != 2 {
			t.Errorf("landed %v: files %v", landed, files)
		}
		again, err := c.ReplaceView(t.Context(), ledger.Change{}, "", req)
		if err != nil {
			t.Fatal(err)
		}
		if doc := readView(t, again); doc.Current != 2 || len(doc.Versions) != 2 {
			t.Errorf("landed %v: the repeat made %s", landed, docOf(again))
		}
	}
}

func TestLostRightChangesNoView(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	made := mustView(t, c, "ns", "v")
	ch := ledger.Change{Guards: []ledger.Guard{s.log.key("hash")}}
	s.log.key("hash")
	calls := map[string]func() error{
		"create": func() error { _, err := c.CreateView(t.Context(), ch, "", newView("select 1", "ns", "w")); return err },
		"replace": func() error {
			_, err := c.ReplaceView(t.Context(), ch, "", newQuery(t, ident("ns", "v"), viewVersion("select 2")))
			return err
		},
		"drop": func() error { _, err := c.DropView(t.Context(), ch, "", ident("ns", "v")); return err },
		"rename": func() error {
			_, err := c.RenameView(t.Context(), ch, "", ident("ns", "v"), ident("ns", "w"))
			return err
		},
		"register": func() error {
			_, err := c.RegisterView(t.Context(), ch, "", RegisterView{Identifier: ident("ns", "w"), MetadataLocation: made.MetadataLocation})
			return err
		},
	}
	for what, call := range calls {
		if err := call(); ledger.KindOf(err) != ledger.KindRevoked {
			t.Errorf("%s: %v", what, err)
		}
	}
	c.janitorIdle(t)
	if files := s.files(); len(files) != 1 {
		t.Errorf("files of changes that were not made: %v", files)
	}
}
