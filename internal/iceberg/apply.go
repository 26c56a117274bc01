package iceberg

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Env provides the time, UUIDs and the location of the base document.
type Env struct {
	// NowMs is the current time in milliseconds since the epoch.
	NowMs int64
	// LatestMs is an upper bound for the current time, if that time is uncertain. Optional.
	LatestMs int64
	// NewUUID generates the UUID of a new table or view, unless the request sets one.
	NewUUID func() string
	// MetadataLocation is the location of the base document, to be added to the metadata
	// log. It is empty for a new table.
	MetadataLocation string
	// MetadataLogSize is the default for write.metadata.previous-versions-max if the table lacks that property.
	// Optional.
	MetadataLogSize string
}

// Changes lists the parts (see Part) that differ between the base and the new version. A commit stores only these parts and the new
// head (see Table.Head).
type Changes struct {
	// Empty is true if the commit changed nothing. The result is the base, and no new
	// document is needed.
	Empty bool
	// Put has the new and changed parts, Delete the keys of removed parts. Both are
	// sorted.
	Put    []Part
	Delete []PartKey
	// DroppedMetadata has the metadata files that were removed from the metadata log.
	// They can be deleted after the commit if the table's properties request it.
	DroppedMetadata []string
}

// Apply checks the requirements against base, applies the updates in order and returns
// the new version. A nil base creates a table. Apply does not modify its arguments; to
// retry on a newer base, call it again. If ctx ends, it returns the error of ctx.
func Apply(ctx context.Context, env Env, base *Table, reqs []Requirement, ups []Update) (*Table, Changes, error) {
	if err := CheckRequirements(base, reqs); err != nil {
		return nil, Changes{}, err
	}
	b, err := newBuilder(env, base, ups)
	if err != nil {
		return nil, Changes{}, err
	}
	b.replaced = isReplacement(base, reqs)
	for _, u := range ups {
		if u.table == nil {
			return nil, Changes{}, formaterr.Invalidf("Cannot apply update %s to a table", u.action)
		}
		if err := ctx.Err(); err != nil {
			return nil, Changes{}, err
		}
		if err := u.table(b); err != nil {
			return nil, Changes{}, err
		}
	}
	if err := b.checkSnapshotIDs(); err != nil {
		return nil, Changes{}, err
	}
	return b.build()
}

// builder collects the changes of a new version. It starts as a shallow copy of the base
// and copies shared data before changing it.
type builder struct {
	Table
	env  Env
	base *Table
	// baseMs is the last update of the base.
	baseMs int64

	changed        bool // differs from the base
	bindingChanged bool // current schema, default spec or default sort order changed: check that they match
	dropped        []string

	schemaIDs, specIDs, orderIDs addedIDs

	added            map[int64]int64
	addedMs          int64   // latest timestamp of the added snapshots
	addedToMain      []int64 // snapshots of this commit that main referred to
	snapshotsRemoved bool
	expires          bool // the commit has remove-snapshots, perhaps without an effect
	replaced         bool // the commit gives the table new content
	ownsProperties   bool
	ownsRefs         bool

	lookups int
	known   map[int64]struct{} // ids of all snapshots; nil until enough lookups were made
}

func newBuilder(env Env, base *Table, ups []Update) (*builder, error) {
	b := &builder{env: env, base: base, added: map[int64]int64{}}
	b.schemaIDs.kind, b.specIDs.kind, b.orderIDs.kind = "schema", "spec", "sort order"
	if base != nil {
		b.Table, b.baseMs = *base, base.lastUpdatedMs
		for l := range b.lists {
			b.lists[l].own = nil
		}
		return b, nil
	}
	b.formatVersion = defaultFormatVersion
	b.properties = map[string]string{}
	b.currentSnapshotID = noSnapshot
	b.lastPartitionID = types.FirstPartitionFieldID - 1
	b.defaultSpecID, b.defaultSortOrderID = 0, 0
	// A new table takes its format version from the first update that sets one.
	for _, u := range ups {
		if u.formatVersion != 0 {
			if err := checkFormatVersion(u.formatVersion); err != nil {
				return nil, err
			}
			b.formatVersion = u.formatVersion
			break
		}
	}
	return b, nil
}

// hasSnapshot reports whether the table has a snapshot with this id. It builds an index only after many lookups, since
// a few linear searches are faster.
func (b *builder) hasSnapshot(id int64) bool {
	const worthAnIndex = 32
	if b.lookups++; b.known == nil && b.lookups < worthAnIndex {
		for _, c := range slices.Backward(b.lists[Snapshots].chunks) { // Most lookups are for recent snapshots.
			if slices.ContainsFunc(c.elements, func(e element) bool { return e.id == id }) {
				return true
			}
		}
		return false
	}
	_, ok := b.index()[id]
	return ok
}

// index returns the ids of all snapshots.
func (b *builder) index() map[int64]struct{} {
	if b.known == nil {
		b.known = make(map[int64]struct{}, b.lists[Snapshots].len()+1)
		for it := range b.lists[Snapshots].all() {
			b.known[it.id] = struct{}{}
		}
	}
	return b.known
}

// now returns the timestamp of the new version. The result is never before the base's timestamp, so that a slow clock does not block
// commits. It is also never before the timestamp of a new snapshot. Otherwise readers that search the metadata log by time would miss
// that snapshot.
func (b *builder) now() int64 {
	return max(b.env.NowMs, b.addedMs, b.baseMs)
}

func (b *builder) build() (*Table, Changes, error) {
	b.forgetExpiredParents()
	if b.base != nil && !b.changed {
		return b.base, Changes{Empty: true}, nil
	}
	if b.uuid == "" {
		if b.env.NewUUID == nil {
			return nil, Changes{}, formaterr.Invalidf("UUID is required in format v%d", b.formatVersion)
		}
		b.uuid = b.env.NewUUID()
	}
	if b.base == nil {
		// Check this here because head.check would not notice a missing schema: the default values of the schema, spec and sort order
		// ids look like valid ids.
		if len(b.schemas) == 0 {
			return nil, Changes{}, formaterr.Invalidf("Cannot create a table without a schema")
		}
	}
	if err := b.head.check(); err != nil {
		return nil, Changes{}, err
	}
	if err := b.checkEvolution(); err != nil {
		return nil, Changes{}, err
	}
	if b.bindingChanged || b.base == nil {
		if err := b.checkBinding(); err != nil {
			return nil, Changes{}, err
		}
	}
	b.lastUpdatedMs = b.now()
	if err := b.pruneSnapshotLog(); err != nil {
		return nil, Changes{}, err
	}
	if err := b.logMetadata(); err != nil {
		return nil, Changes{}, err
	}
	b.hasRefs = true
	b.separate()
	t := b.Table
	changes := Changes{DroppedMetadata: b.dropped}
	changes.Put, changes.Delete = Difference(b.base, &t)
	return &t, changes, nil
}

// logMetadata adds the base document to the metadata log and trims the log.
func (b *builder) logMetadata() error {
	if b.base == nil || b.env.MetadataLocation == "" {
		return nil
	}
	// An invalid limit must not block commits to the table, so use the default instead.
	limit, err := strconv.Atoi(cmp.Or(b.properties["write.metadata.previous-versions-max"], b.env.MetadataLogSize))
	if err != nil {
		limit = 100
	}
	log := &b.lists[MetadataLog]
	surplus := max(log.len()-max(limit, 1)+1, 0)
	for it := range log.all() {
		if len(b.dropped) == surplus {
			break
		}
		e, err := parseMetadataLogEntry(it.raw)
		if err != nil {
			return formaterr.Corrupt(err)
		}
		b.dropped = append(b.dropped, e.MetadataFile)
	}
	log.edit(func(it item) []byte {
		if surplus--; surplus >= 0 {
			return nil
		}
		return it.raw
	})
	raw := jsonread.AppendIntMember([]byte{'{'}, "timestamp-ms", b.baseMs)
	raw = jsonread.AppendStringMember(raw, "metadata-file", b.env.MetadataLocation)
	log.append(append(raw, '}'), 0)
	return nil
}

// pruneSnapshotLog removes the log entries of snapshots that were current only within this commit. If the commit removes a snapshot,
// pruneSnapshotLog also removes that snapshot's entry and all earlier entries.
func (b *builder) pruneSnapshotLog() error {
	passing := map[int64]struct{}{}
	for _, id := range b.addedToMain {
		if id != b.currentSnapshotID {
			passing[id] = struct{}{}
		}
	}
	if len(passing) == 0 && !b.snapshotsRemoved {
		return b.checkSnapshotLogOrder()
	}
	log, present := &b.lists[SnapshotLog], b.index()
	drop, restart := map[uint64]struct{}{}, uint64(0)
	for it := range log.all() {
		id, err := storedLong(it.raw, "snapshot-id")
		if err != nil {
			return err
		}
		_, there := present[id]
		if _, skip := passing[id]; skip || !there {
			drop[it.ordinal] = struct{}{}
		}
		if !there && b.snapshotsRemoved {
			// If only this entry were removed, the log would show the previous snapshot as current for too long. So all earlier entries are removed
			// too.
			restart = it.ordinal
		}
	}
	log.edit(func(it item) []byte {
		if _, found := drop[it.ordinal]; found || it.ordinal < restart {
			return nil
		}
		return it.raw
	})
	return b.checkSnapshotLogOrder()
}

// checkSnapshotLogOrder checks the order of the entries that this commit added.
func (b *builder) checkSnapshotLogOrder() error {
	after := int64(math.MaxInt64)
	for it := range b.lists[SnapshotLog].newestFirst() {
		ms, err := storedLong(it.raw, "timestamp-ms")
		if err != nil {
			return err
		}
		if outOfOrder(after, ms) {
			return formaterr.Invalidf("Expected sorted snapshot log entries: %d before %d", after, ms)
		}
		if b.base != nil && it.ordinal < b.base.lists[SnapshotLog].next {
			break
		}
		after = ms
	}
	return nil
}

// Difference returns the parts that were added, changed or removed since base. It skips the leading and trailing chunks that both versions
// share.
func Difference(base, t *Table) (put []Part, del []PartKey) {
	for l := Snapshots; l <= numLists; l++ {
		before, after := list{}, t.lists[l]
		if base != nil {
			before = base.lists[l]
		}
		for len(before.chunks) > 0 && len(after.chunks) > 0 && before.chunks[0] == after.chunks[0] {
			before.chunks, after.chunks = before.chunks[1:], after.chunks[1:]
		}
		for m, n := len(before.chunks)-1, len(after.chunks)-1; m >= 0 && n >= 0 && before.chunks[m] == after.chunks[n]; m, n = m-1, n-1 {
			before.chunks, after.chunks = before.chunks[:m], after.chunks[:n]
		}
		old := slices.AppendSeq(make([]item, 0, before.len()), before.all())
		for it := range after.all() {
			for len(old) > 0 && old[0].ordinal < it.ordinal {
				del = append(del, PartKey{l, old[0].ordinal})
				old = old[1:]
			}
			if len(old) > 0 && old[0].ordinal == it.ordinal {
				if !sameText(old[0].raw, it.raw) {
					put = append(put, Part{PartKey{l, it.ordinal}, it.raw})
				}
				old = old[1:]
				continue
			}
			put = append(put, Part{PartKey{l, it.ordinal}, it.raw})
		}
		for _, it := range old {
			del = append(del, PartKey{l, it.ordinal})
		}
	}
	return put, del
}

func (b *builder) ownProperties() {
	if !b.ownsProperties {
		b.properties = maps.Clone(b.properties)
		b.ownsProperties = true
	}
}
