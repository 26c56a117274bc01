package iceberg

import (
	"bytes"
	"iter"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Table is one version of a table's metadata. It is immutable and safe for concurrent
// use.
type Table struct {
	head
	lists [numLists + 1]list
}

// WithSmallHead returns the table with a small head. The head is the metadata document without its separately stored parts (see Head). With a
// small head, schemas, partition specs, sort orders, encryption keys and properties are also stored as parts. The result of each commit has
// that form.
func (t *Table) WithSmallHead() *Table {
	out := *t
	out.separate()
	return &out
}

// separate switches the table to a small head. A small head omits some members of the document, so separate updates the parts that
// store those members.
func (t *Table) separate() {
	t.small = true
	for l := Schemas; l < Members; l++ {
		t.lists[l].set(t.elements(l))
	}
	t.lists[Members].setOnly(t.elements(Members)[0])
}

// lastList returns the last of the table's lists.
func (t *Table) lastList() List {
	if t.small {
		return numLists
	}
	return PartitionStatistics
}

// Head returns the document without its parts, preceded by the next ordinal of each list.
func (t *Table) Head() []byte {
	dst := t.appendOrdinals(make([]byte, 0, 4096))
	return append(t.appendMembers(dst), '}')
}

// Parts returns the elements of all lists, ordered by list and ordinal. Their
// JSON must not be modified.
func (t *Table) Parts() []Part {
	n := 0
	for l := range t.lists {
		n += t.lists[l].len()
	}
	parts := make([]Part, 0, n)
	for l := Snapshots; l <= numLists; l++ {
		for it := range t.lists[l].all() {
			parts = append(parts, Part{PartKey{l, it.ordinal}, it.raw})
		}
	}
	return parts
}

// Document returns the complete metadata document.
func (t *Table) Document() []byte { return slices.Concat(t.Pieces(false)...) }

// sharedBytes is the threshold for sharing. If a table's lists are larger than this, Pieces returns the table's own text instead of a copy.
const sharedBytes = 128 << 10

// Pieces returns the metadata document in pieces, which must not be modified. A large document shares the text of its history with
// other versions of the table. The shared text is in the pieces between the first and the last. If refsOnly is set, the document
// contains only snapshots that a branch or tag refers to directly.
func (t *Table) Pieces(refsOnly bool) [][]byte {
	size := 0
	for l := range t.lists {
		for _, c := range t.lists[l].chunks {
			size += len(c.text)
		}
	}
	shared := size > sharedBytes
	if shared || refsOnly {
		size = 0 // Little is copied.
	}
	a := assembler{dst: t.appendMembers(append(make([]byte, 0, size+4096), '{'))}
	for l := Snapshots; l <= numLists; l++ {
		if l == Snapshots && refsOnly {
			wanted := t.referencedSnapshots()
			for it := range t.lists[l].all() {
				if _, ok := wanted[it.id]; ok {
					a.add(l, it.raw)
				}
			}
			continue
		}
		chunks := t.lists[l].chunks
		if shared && l <= PartitionStatistics && len(chunks) > 0 {
			a.share(l, chunks)
			continue
		}
		for _, c := range chunks {
			a.add(l, c.joined())
		}
	}
	return append(a.pieces, append(a.end(PartitionStatistics), '}'))
}

// withoutHistory joins the first and the last piece of a document, and so omits the history that the document shares with the table.
// The result is valid JSON, because the first piece ends inside a list, and the last piece begins inside one.
func withoutHistory(pieces [][]byte) []byte {
	if len(pieces) == 1 {
		return pieces[0]
	}
	return slices.Concat(pieces[0], pieces[len(pieces)-1])
}

// SameContent reports whether two versions are equal except for last-updated-ms and the
// metadata log.
func (t *Table) SameContent(other *Table) bool {
	a, b := t.head, other.head
	a.lastUpdatedMs, b.lastUpdatedMs = 0, 0
	a.small, b.small = false, false
	if !bytes.Equal(a.appendMembers(nil), b.appendMembers(nil)) {
		return false
	}
	for l := Snapshots; l <= PartitionStatistics; l++ {
		same := func(a, b item) bool { return bytes.Equal(a.raw, b.raw) }
		if l != MetadataLog && !slices.EqualFunc(slices.Collect(t.lists[l].all()), slices.Collect(other.lists[l].all()), same) {
			return false
		}
	}
	return true
}

// FormatVersion is the version of the format, 1 to 3.
func (t *Table) FormatVersion() int { return t.formatVersion }

// LastUpdatedMs is when this version was made.
func (t *Table) LastUpdatedMs() int64 { return t.lastUpdatedMs }

// UUID returns the table's UUID. It is empty for documents of format version 1 without
// one; the next commit assigns one.
func (t *Table) UUID() string { return t.uuid }

// WithUUID returns the table with this UUID if it has none.
func (t *Table) WithUUID(uuid string) *Table {
	if t.uuid != "" {
		return t
	}
	out := *t
	out.uuid = uuid
	return &out
}

// Location returns the root of the table's files without a trailing slash.
func (t *Table) Location() string { return t.location }

// Property returns one table property.
func (t *Table) Property(name string) (string, bool) {
	v, ok := t.properties[name]
	return v, ok
}

// Properties returns a copy of the table's properties.
func (t *Table) Properties() map[string]string { return maps.Clone(t.properties) }

// WithProperties returns the same version of the table with further properties.
func (t *Table) WithProperties(more map[string]string) *Table {
	if len(more) == 0 {
		return t
	}
	b, _ := newBuilder(Env{}, t, nil) // only a new table can fail
	if b.setProperties(more); b.small {
		b.separate()
	}
	return &b.Table
}

// Snapshot returns the snapshot with the given id.
func (t *Table) Snapshot(id int64) (Snapshot, bool) {
	raw, ok := t.snapshotJSON(id)
	if !ok {
		return Snapshot{}, false
	}
	s, err := parseSnapshot(raw)
	return s, err == nil
}

func (t *Table) snapshotJSON(id int64) ([]byte, bool) {
	for it := range t.lists[Snapshots].newestFirst() {
		if it.id == id {
			return it.raw, true
		}
	}
	return nil, false
}

// AllSnapshots yields all snapshots in document order. It yields an error for a damaged
// snapshot.
func (t *Table) AllSnapshots() iter.Seq2[Snapshot, error] { return t.LastSnapshots(t.NumSnapshots()) }

// LastSnapshots is like AllSnapshots, but yields only the last n snapshots of the document.
func (t *Table) LastSnapshots(n int) iter.Seq2[Snapshot, error] {
	return func(yield func(Snapshot, error) bool) {
		left := t.NumSnapshots()
		for it := range t.lists[Snapshots].all() {
			if left--; left < n && !yield(parseSnapshot(it.raw)) {
				return
			}
		}
	}
}

// Refs returns the branches and tags by name.
func (t *Table) Refs() map[string]Ref {
	refs := make(map[string]Ref, len(t.refs))
	for _, ref := range t.refs {
		refs[ref.name] = ref.Ref
	}
	return refs
}

// Heads returns the snapshots to which branches and tags point.
func (t *Table) Heads() (heads []Snapshot) {
	for _, ref := range t.allRefs() {
		if s, ok := t.Snapshot(ref.SnapshotID); ok {
			heads = append(heads, s)
		}
	}
	return heads
}

// MetadataLogEntry is an earlier metadata file of the table.
type MetadataLogEntry struct {
	TimestampMs  int64
	MetadataFile string
}

// MetadataLog returns the earlier metadata files, oldest first.
func (t *Table) MetadataLog() []MetadataLogEntry {
	entries := make([]MetadataLogEntry, 0, t.lists[MetadataLog].len())
	for it := range t.lists[MetadataLog].all() {
		if e, err := parseMetadataLogEntry(it.raw); err == nil {
			entries = append(entries, e)
		}
	}
	return entries
}

func parseMetadataLogEntry(raw []byte) (MetadataLogEntry, error) {
	r := jsonread.Object(raw, "metadata log entry")
	e := MetadataLogEntry{r.Long("timestamp-ms"), r.String("metadata-file")}
	return e, r.Err
}

// SnapshotLogEntry records when a snapshot became current.
type SnapshotLogEntry struct {
	TimestampMs int64
	SnapshotID  int64
}

// SnapshotLog returns the history of the main branch, oldest first.
func (t *Table) SnapshotLog() []SnapshotLogEntry {
	entries := make([]SnapshotLogEntry, 0, t.lists[SnapshotLog].len())
	for it := range t.lists[SnapshotLog].all() {
		if e, err := parseSnapshotLogEntry(it.raw); err == nil {
			entries = append(entries, e)
		}
	}
	return entries
}

func parseSnapshotLogEntry(raw []byte) (SnapshotLogEntry, error) {
	r := jsonread.Object(raw, "snapshot log entry")
	e := SnapshotLogEntry{r.Long("timestamp-ms"), r.Long("snapshot-id")}
	return e, r.Err
}

// Locations returns all locations that the document refers to. Check these locations before registering a document from elsewhere.
func (t *Table) Locations() ([]NamedLocation, error) {
	found := t.Paths()
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return nil, err
		}
		if s.ManifestList != "" {
			found = append(found, NamedLocation{"manifest-list", s.ManifestList})
		}
		for _, manifest := range s.Manifests {
			found = append(found, NamedLocation{"manifests", manifest})
		}
	}
	for it := range t.lists[Statistics].all() {
		s, err := parseStatistics(it.raw)
		if err != nil {
			return nil, err
		}
		found = append(found, NamedLocation{"statistics-path", s.path})
	}
	for it := range t.lists[PartitionStatistics].all() {
		s, err := parsePartitionStatistics(it.raw)
		if err != nil {
			return nil, err
		}
		found = append(found, NamedLocation{"statistics-path", s.path})
	}
	return found, nil
}

// allRefs returns all refs. It adds the main branch if the document leaves it out, as old documents do.
func (h *head) allRefs() []namedRef {
	if i, ok := findRef(h.refs, MainBranch); !ok && h.currentSnapshotID != noSnapshot {
		return slices.Insert(slices.Clone(h.refs), i, newRef(MainBranch, Ref{SnapshotID: h.currentSnapshotID, Type: Branch}))
	}
	return h.refs
}

// NumSnapshots returns the number of snapshots.
func (t *Table) NumSnapshots() int { return t.lists[Snapshots].len() }

// NumPreviousVersions returns the length of the metadata log.
func (t *Table) NumPreviousVersions() int { return t.lists[MetadataLog].len() }

// NextSnapshotOrdinal returns the ordinal of the next snapshot that is added.
func (t *Table) NextSnapshotOrdinal() uint64 { return t.lists[Snapshots].next }
