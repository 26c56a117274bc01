package catalog

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// write puts a file into the warehouse and returns its location.
func (s *site) write(t testing.TB, path string, body []byte) string {
	t.Helper()
	file := filepath.Join(s.dir, path)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, body, 0o600); err != nil {
		t.Fatal(err)
	}
	return s.root + "/" + path
}

// document returns the metadata of a table whose location is the given path in the warehouse.
func (s *site) document(place, more string) []byte {
	return fmt.Appendf(nil, `{"format-version":2,"table-uuid":"6e2f2cd3-7c1f-4bb7-a3c0-5b1d2d9a4c11","location":"%s/%s","last-sequence-number":0,"last-updated-ms":%d,
		"last-column-id":2,"current-schema-id":0,"schemas":[%s],"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,
		"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}]%s}`, s.root, place, time.Now().UnixMilli(), testSchema, more)
}

func register(id Identifier, location string) RegisterTable {
	return RegisterTable{Identifier: id, MetadataLocation: location}
}

// A table that is registered without a table-uuid must get one. Files of version 1 may lack it, but clients assert the table's UUID in each
// commit.
func TestRegisterWithoutUUID(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	mustNamespace(t, a, "ns")
	file := s.write(t, "old/metadata/v1.metadata.json", fmt.Appendf(nil, `{"format-version":1,"location":"%s/old","last-updated-ms":%d,"last-column-id":2,"schema":%s,"partition-spec":[]}`,
		s.root, time.Now().UnixMilli(), testSchema))
	made, err := a.RegisterTable(t.Context(), ledger.Change{}, "", register(ident("ns", "old"), file))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(docOf(made), []byte(`"table-uuid":"`)) {
		t.Errorf("no table-uuid: %s", docOf(made))
	}
	for range 2 {
		assertSameJSON(t, docOf(mustLoad(t, b, "ns", "old")), docOf(made))
		found, err := b.RebuildTable(t.Context(), ledger.Change{}, "", ident("ns", "old"))
		if err != nil || !found.Matches {
			t.Errorf("the table differs from its file: %+v, %v", found, err)
		}
	}
}

func TestUnregisterAndRegister(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	s.tables(t, a, "t")
	if _, err := a.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(ident("ns", "t"), 1, 0, 1)); err != nil {
		t.Fatal(err)
	}
	before := mustLoad(t, a, "ns", "t")
	last, err := b.UnregisterTable(t.Context(), keyed("u", "unregister"), "", ident("ns", "t"))
	if err != nil {
		t.Fatal(err)
	}
	if last.MetadataLocation != before.MetadataLocation || !bytes.Equal(docOf(last), docOf(before)) {
		t.Errorf("the last generation is %s, want %s", last.MetadataLocation, before.MetadataLocation)
	}
	s.wantFiles(t, 2, a, b)
	_, err = a.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(ident("ns", "t"), 2, 1, 2))
	wantKind(t, err, ledger.KindNoSuchTable)
	_, err = a.UnregisterTable(t.Context(), ledger.Change{}, "", ident("ns", "t"))
	wantKind(t, err, ledger.KindNoSuchTable)

	mustNamespace(t, a, "other")
	made, err := a.RegisterTable(t.Context(), keyed("r", "register"), "", register(ident("other", "u"), last.MetadataLocation))
	if err != nil {
		t.Fatal(err)
	}
	assertSameJSON(t, docOf(made), docOf(last))
	assertSameJSON(t, docOf(mustLoad(t, b, "other", "u")), docOf(last))
	if made.MetadataLocation != last.MetadataLocation {
		t.Errorf("it points to %s", made.MetadataLocation)
	}
	s.wantFiles(t, 2, a, b)

	// Repeated requests get the original responses.
	again, err := b.UnregisterTable(t.Context(), keyed("u", "unregister"), "", ident("ns", "t"))
	if err != nil || again.MetadataLocation != last.MetadataLocation {
		t.Fatalf("repeat of the unregister: %v", err)
	}
	assertSameJSON(t, docOf(again), docOf(last))
	again, err = b.RegisterTable(t.Context(), keyed("r", "register"), "", register(ident("other", "u"), last.MetadataLocation))
	if err != nil || again.MetadataLocation != made.MetadataLocation || !bytes.Equal(again.ID, made.ID) {
		t.Errorf("repeat of the register: %v", err)
	}
	// The registered table accepts commits like any other table.
	if _, err := b.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(ident("other", "u"), 2, 1, 2)); err != nil {
		t.Error(err)
	}
	s.wantFiles(t, 3, a, b)
}

func TestCommitMeetsUnregister(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	s.tables(t, a, "t")
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, ident("ns", "t"), "k", "v")); err != nil {
			t.Error(err)
		}
	})
	last, err := a.UnregisterTable(t.Context(), ledger.Change{}, "", ident("ns", "t"))
	if err != nil {
		t.Fatal(err)
	}
	if properties(t, docOf(last))["k"] != "v" {
		t.Error("an acknowledged commit is not in the last generation")
	}
}

func TestRegisteredFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	s.tables(t, c, "taken")
	pieces, err := storage.Compress(s.document("z", ""))
	if err != nil {
		t.Fatal(err)
	}
	zipped := bytes.Join(pieces, nil)
	for name, location := range map[string]string{
		"name":  s.write(t, "n/table.json", s.document("n", "")),
		"bare":  s.write(t, "bare/metadata/v7", s.document("bare", "")),
		"gzip":  s.write(t, "z/metadata/v3.metadata.json", zipped),
		"other": strings.Replace(s.write(t, "o/metadata/1.json", s.document("o", "")), "file://", "file:", 1),
	} {
		made, err := c.RegisterTable(t.Context(), ledger.Change{}, "", register(ident("ns", name), location))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if made.MetadataLocation != location {
			t.Errorf("%s: it points to %s", name, made.MetadataLocation)
		}
	}
}

func TestRefusedRegisters(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	s.tables(t, c, "taken")
	taken := mustLoad(t, c, "ns", "taken").MetadataLocation
	theirs := strings.TrimPrefix(taken[:strings.LastIndex(taken, "/")], s.root+"/")
	view := &command.Transaction{Writes: []*command.Write{command.PutValue(state.ViewKey("default", Namespace{"ns"}, "v"), nil)}}
	if _, err := s.log.Propose(t.Context(), view); err != nil {
		t.Fatal(err)
	}
	good := s.write(t, "x/metadata/1.metadata.json", s.document("x", ""))
	viewMetadata := fmt.Appendf(nil, `{"view-uuid":"6e2f2cd3-7c1f-4bb7-a3c0-5b1d2d9a4c11","format-version":1,"location":"%s/v","current-version-id":1,"schemas":[%s],
		"versions":[{"version-id":1,"timestamp-ms":1,"schema-id":0,"summary":{},"representations":[{"type":"sql","sql":"select 1","dialect":"spark"}],"default-namespace":["ns"]}],
		"version-log":[{"timestamp-ms":1,"version-id":1}]}`, s.root, testSchema)
	snapshot := fmt.Sprintf(`,"snapshots":[{"snapshot-id":1,"sequence-number":0,"timestamp-ms":%d,"manifest-list":"file:///elsewhere/l.avro","summary":{"operation":"append"}}]`, time.Now().UnixMilli())
	for says, tc := range map[string]struct {
		req  RegisterTable
		kind ledger.Kind
	}{
		"Table already exists: ns.taken":                                 {register(ident("ns", "taken"), good), ledger.KindAlreadyExists},
		"View with same name already exists: ns.v":                       {register(ident("ns", "v"), good), ledger.KindAlreadyExists},
		"View with same name already exists: ns.v ":                      {RegisterTable{Identifier: ident("ns", "v"), MetadataLocation: good, Overwrite: true}, ledger.KindAlreadyExists},
		"Namespace does not exist: no":                                   {register(ident("no", "t"), good), ledger.KindNoSuchNamespace},
		"Failed to open input stream for file: " + s.root + "/x/missing": {register(ident("ns", "t"), s.root+"/x/missing"), ledger.KindNotFound},
		"not below the warehouse's root":                                 {register(ident("ns", "t"), "file:///etc/passwd"), ledger.KindForbiddenLocation},
		"..":                                                             {register(ident("ns", "t"), s.root+"/../x"), ledger.KindInvalid},
		"it is empty":                                                    {register(ident("ns", "t"), ""), ledger.KindInvalid},
		"it is the metadata of a view":                                   {register(ident("ns", "t"), s.write(t, "v/1", viewMetadata)), ledger.KindInvalid},
		"Invalid table metadata file \"" + s.root + "/f/text":            {register(ident("ns", "t"), s.write(t, "f/text", []byte("no JSON"))), ledger.KindInvalid},
		"f/empty":                           {register(ident("ns", "t"), s.write(t, "f/empty", nil)), ledger.KindInvalid},
		"f/null":                            {register(ident("ns", "t"), s.write(t, "f/null", []byte("null"))), ledger.KindInvalid},
		"f/damaged":                         {register(ident("ns", "t"), s.write(t, "f/damaged", []byte{0x1f, 0x8b, 8, 0, 0})), ledger.KindInvalid},
		"f/v4":                              {register(ident("ns", "t"), s.write(t, "f/v4", bytes.Replace(s.document("f", ""), []byte(`"format-version":2`), []byte(`"format-version":4`), 1))), ledger.KindUnsupported},
		"location:":                         {register(ident("ns", "t"), s.write(t, "f/out", bytes.Replace(s.document("f", ""), []byte(s.root), []byte("file:///elsewhere"), 1))), ledger.KindForbiddenLocation},
		"manifest-list:":                    {register(ident("ns", "t"), s.write(t, "f/list", s.document("f", snapshot))), ledger.KindForbiddenLocation},
		"write.metadata.path:":              {register(ident("ns", "t"), s.write(t, "f/path", s.document("f", `,"properties":{"write.metadata.path":"file:///elsewhere/m"}`))), ledger.KindForbiddenLocation},
		"another table or view lives at it": {register(ident("ns", "t"), taken), ledger.KindAlreadyExists},
		// A file in another table's location is refused without being read, so neither its content nor its existence matters.
		"1.json\": another table or view":  {register(ident("ns", "t"), s.write(t, theirs+"/1.json", s.document("free", ""))), ledger.KindAlreadyExists},
		"missing\": another table or view": {register(ident("ns", "t"), s.root+"/"+theirs+"/missing"), ledger.KindAlreadyExists},
	} {
		_, err := c.RegisterTable(t.Context(), ledger.Change{}, "", tc.req)
		if ledger.KindOf(err) != tc.kind || !strings.Contains(err.Error()+" ", says) {
			t.Errorf("got %v of kind %q, want %q of kind %q", err, ledger.KindOf(err), says, tc.kind)
		}
	}
	for _, location := range []string{good, taken} {
		if _, err := os.Stat(pathOf(location)); err != nil {
			t.Errorf("a file of somebody else's was deleted: %v", err)
		}
	}
}

// The file existed before the request, so it is not deleted, regardless of the request's outcome.
func TestRegisteredFileIsNeverDeleted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	req := register(ident("ns", "t"), s.write(t, "x/metadata/1.metadata.json", s.document("x", "")))
	for kind, hook := range map[ledger.Kind]func(*command.Transaction) error{
		ledger.KindUnavailable:   func(*command.Transaction) error { return cluster.ErrUnavailable },
		ledger.KindBusy:          func(*command.Transaction) error { return cluster.ErrBusy },
		ledger.KindCommitUnknown: func(*command.Transaction) error { return cluster.ErrUnknown },
	} {
		s.log.mu.Lock()
		s.log.before = hook
		s.log.mu.Unlock()
		_, err := c.RegisterTable(t.Context(), ledger.Change{}, "", req)
		wantKind(t, err, kind)
	}
	s.log.ahead(func(*command.Transaction) { mustTable(t, s.node(), "ns", "t") })
	_, err := c.RegisterTable(t.Context(), ledger.Change{}, "", req)
	wantKind(t, err, ledger.KindAlreadyExists)
	c.janitorIdle(t)
	if _, err := os.Stat(pathOf(req.MetadataLocation)); err != nil {
		t.Error(err)
	}
}

func TestRegisterOverATable(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	s.tables(t, a, "t")
	id := ident("ns", "t")
	first := mustLoad(t, a, "ns", "t")
	if _, err := a.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(id, 1, 0, 1)); err != nil {
		t.Fatal(err)
	}
	// Overwrite the table with an older version at the same location.
	over := RegisterTable{Identifier: id, MetadataLocation: first.MetadataLocation, Overwrite: true}
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(id, 2, 1, 2)); err != nil {
			t.Error(err)
		}
	})
	if _, err := a.RegisterTable(t.Context(), ledger.Change{}, "", over); err != nil {
		t.Fatal(err)
	}
	now := mustLoad(t, b, "ns", "t")
	assertSameJSON(t, docOf(now), docOf(first))
	// Overwrite it with a table at another location. The old location is then free, and its files are not deleted.
	elsewhere := s.write(t, "else/metadata/1.metadata.json", s.document("else", ""))
	if _, err := b.RegisterTable(t.Context(), ledger.Change{}, "", RegisterTable{Identifier: id, MetadataLocation: elsewhere, Overwrite: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := b.RegisterTable(t.Context(), ledger.Change{}, "", RegisterTable{Identifier: ident("ns", "old"), MetadataLocation: first.MetadataLocation, Overwrite: true}); err != nil {
		t.Errorf("the old place is not free: %v", err)
	}
	// Overwrite it with a table whose location encloses the old one, and then with a table inside the old location.
	around := s.write(t, "around.json", bytes.Replace(s.document("else", ""), []byte("/else"), []byte(""), 1))
	_, err := b.RegisterTable(t.Context(), ledger.Change{}, "", RegisterTable{Identifier: id, MetadataLocation: around, Overwrite: true})
	wantKind(t, err, ledger.KindForbiddenLocation)
	inner := s.write(t, "inner.json", s.document("else/inner", ""))
	if _, err := b.RegisterTable(t.Context(), ledger.Change{}, "", RegisterTable{Identifier: id, MetadataLocation: inner, Overwrite: true}); err != nil {
		t.Errorf("within its own place: %v", err)
	}
	if _, err := b.RegisterTable(t.Context(), ledger.Change{}, "", RegisterTable{Identifier: id, MetadataLocation: elsewhere, Overwrite: true}); err != nil {
		t.Errorf("back around it: %v", err)
	}
	same := mustLoad(t, a, "ns", "t")
	if again, err := a.RegisterTable(t.Context(), ledger.Change{}, "", RegisterTable{Identifier: id, MetadataLocation: elsewhere, Overwrite: true}); err != nil || again.Revision != same.Revision {
		t.Errorf("the file that it points to: revision %d of %d, %v", again.Revision, same.Revision, err)
	}
	if _, err := a.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, id, "k", "v")); err != nil {
		t.Error(err)
	}
	s.wantFiles(t, 3, a, b) // of ns; none was deleted
	s.wantNoStrayParts(t)
}

// wantNoStrayParts fails the test if the state holds parts, heads, uploads or location keys that belong to no table.
func (s *site) wantNoStrayParts(t *testing.T) {
	t.Helper()
	v, err := s.log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	owned := map[string]bool{}
	folders := 0
	err = v.Scan(state.SpaceRange(state.SpaceTable), func(_ []byte, value state.Value) bool {
		rec := &state.Table{}
		if err := state.Decode(value, rec); err != nil {
			t.Error(err)
		}
		owned[string(rec.Id)] = true
		folders += 1 + len(rec.Folders)
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	for e, err := range state.All[state.Dropped](v, state.SpaceRange(state.SpaceDropped)) {
		if err != nil {
			t.Fatal(err)
		}
		owned[string(e.Record.Id)] = true
	}
	places := 0
	for _, space := range []state.Space{state.SpaceHead, state.SpacePart, state.SpaceUpload, state.SpaceLocation} {
		err := v.Scan(state.SpaceRange(space), func(key []byte, _ state.Value) bool {
			switch {
			case space == state.SpaceLocation:
				places++
			case space == state.SpaceUpload, !owned[string(key[1:17])]:
				t.Errorf("key %x is nobody's", key)
				return false
			}
			return true
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if places != folders {
		t.Errorf("the index has %d entries for %d folders", places, folders)
	}
}

// manySnapshots returns the metadata of a table with many snapshots. The snapshots take about the given number of bytes.
func (s *site) manySnapshots(t testing.TB, place string, bytes int) []byte {
	t.Helper()
	now := time.Now().UnixMilli()
	one := func(i int) string {
		added := s.addSnapshot(int64(i+1), int64(i), int64(i+1), now)
		return strings.TrimSuffix(strings.TrimPrefix(added, `{"action":"add-snapshot","snapshot":`), "}")
	}
	var list strings.Builder
	list.Grow(bytes + 4096)
	list.WriteString(`,"snapshots":[`)
	n := 0
	for ; list.Len() < bytes; n++ {
		if n > 0 {
			list.WriteByte(',')
		}
		list.WriteString(one(n))
	}
	fmt.Fprintf(&list, `],"current-snapshot-id":%d`, n)
	doc := s.document(place, list.String())
	return []byte(strings.Replace(string(doc), `"last-sequence-number":0`, fmt.Sprintf(`"last-sequence-number":%d`, n), 1))
}

func TestRegisterOfALargeTable(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	mustNamespace(t, a, "ns")
	doc := s.manySnapshots(t, "big", 6<<20) // two chunks more than one transaction takes
	req := register(ident("ns", "big"), s.write(t, "big/metadata/1.metadata.json", doc))
	// A node fails in the middle of an upload.
	n := atomic.Int32{}
	s.log.mu.Lock()
	s.log.before = func(*command.Transaction) error {
		if n.Add(1) > 3 {
			return cluster.ErrUnknown
		}
		return nil
	}
	s.log.mu.Unlock()
	_, err := a.RegisterTable(t.Context(), ledger.Change{}, "", req)
	wantKind(t, err, ledger.KindUnavailable)
	s.log.mu.Lock()
	s.log.before = nil
	s.log.mu.Unlock()
	if _, err := b.TableExists(t.Context(), ledger.Read{}, "", req.Identifier); ledger.KindOf(err) != ledger.KindNoSuchTable {
		t.Errorf("half a table is there: %v", err)
	}
	// The upload is abandoned once its lease expires, and the next upload deletes it.
	s.log.aheadMs.Store(uint64((30 * time.Minute).Milliseconds()) + 1000)
	mustNamespace(t, b, "later")
	// Another change overtakes the registration, and forces a second attempt. That attempt can reuse the upload.
	overtaken := atomic.Bool{}
	s.log.mu.Lock()
	s.log.before = func(tx *command.Transaction) error {
		if len(tx.Events) > 0 && overtaken.CompareAndSwap(false, true) {
			if _, err := b.CreateNamespace(t.Context(), ledger.Change{}, "", Namespace{"x"}, nil); err != nil {
				t.Error(err)
			}
			mustTable(t, b, "ns", "big")
			if _, err := b.DropTable(t.Context(), ledger.Change{}, "", req.Identifier, false); err != nil {
				t.Error(err)
			}
		}
		return nil
	}
	s.log.mu.Unlock()
	made, err := a.RegisterTable(t.Context(), ledger.Change{}, "", req)
	if err != nil {
		t.Fatal(err)
	}
	assertSameJSON(t, docOf(made), docOf(mustLoad(t, b, "ns", "big")))
	s.wantNoStrayParts(t)

	// A registration that is refused after its upload leaves no parts behind.
	if _, err := a.UnregisterTable(t.Context(), ledger.Change{}, "", req.Identifier); err != nil {
		t.Fatal(err)
	}
	taken := atomic.Bool{}
	s.log.mu.Lock()
	s.log.before = func(tx *command.Transaction) error {
		if len(tx.Events) > 0 && taken.CompareAndSwap(false, true) {
			mustTable(t, b, "ns", "big")
		}
		return nil
	}
	s.log.mu.Unlock()
	_, err = a.RegisterTable(t.Context(), ledger.Change{}, "", req)
	wantKind(t, err, ledger.KindAlreadyExists)
	s.wantNoStrayParts(t)
	// Overwrite the existing table, and then commit to the new one.
	req.Overwrite = true
	if _, err := a.RegisterTable(t.Context(), ledger.Change{}, "", req); err != nil {
		t.Fatal(err)
	}
	if _, err := b.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, req.Identifier, "k", "v")); err != nil {
		t.Fatal(err)
	}
	if got := property(t, a, "k", "ns", "big"); got != "v" {
		t.Error("the commit is lost")
	}
	s.wantNoStrayParts(t)
}
