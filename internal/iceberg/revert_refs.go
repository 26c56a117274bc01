package iceberg

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// revertRefs moves the branches and tags back. It fails if the snapshot of main can't be restored. If the snapshot
// of any other ref can't be restored, that ref stays as it is.
func (b *reverter) revertRefs() error {
	refs, current := b.Earlier.allRefs(), b.base.allRefs()
	for _, ref := range current {
		if _, had := findRef(refs, ref.name); !had && ref.name != MainBranch {
			b.removeRef(ref.name)
		}
	}
	for _, ref := range refs {
		switch why := b.bringBack(ref.SnapshotID); {
		case why == "":
			if i, ok := findRef(current, ref.name); ok && current[i].equal(ref.Ref) {
				continue
			}
			if err := b.setRef(ref); err != nil {
				return err
			}
		case ref.name == MainBranch:
			return formaterr.Invalidf("Snapshot %d of branch main %s", ref.SnapshotID, why)
		default:
			b.keepRef(ref, why)
		}
	}
	b.bringBackPositions()
	if s, ok := b.Snapshot(b.Earlier.currentSnapshotID); ok && s.FirstRowID == nil && b.formatVersion > b.Earlier.formatVersion && b.formatVersion > 2 {
		b.warn("The rows get no row ids until the next commit. Let that not be a MERGE of DuckDB, which would double them")
	}
	if b.Earlier.currentSnapshotID == noSnapshot {
		return b.emptyMain()
	}
	return nil
}

func (b *reverter) keepRef(ref namedRef, why string) {
	if _, exists := findRef(b.refs, ref.name); exists {
		b.keep("today's %s %s", ref.Type, ref.name)
	} else {
		b.keep("the removal of %s %s", ref.Type, ref.name)
	}
	b.warn("The %s %s does not go back: its snapshot %d %s", ref.Type, ref.name, ref.SnapshotID, why)
}

// bringBack restores the snapshot with the given id from the earlier version, unless the table still has it. It
// returns the reason if that is impossible.
func (b *reverter) bringBack(id int64) (whyNot string) {
	if b.hasSnapshot(id) {
		return ""
	}
	raw, _ := b.Earlier.snapshotJSON(id)
	s, err := parseSnapshot(raw)
	if err != nil {
		return "can't be read"
	}
	if why := b.WhyGone(s); why != "" {
		return why
	}
	if s.SchemaID != nil && b.Earlier.schema(*s.SchemaID) != nil {
		if why := b.bringBackSchema(b.Earlier.schema(*s.SchemaID)); why != "" {
			return why
		}
	}
	b.lists[Snapshots].append(raw, id)
	b.index()[id] = struct{}{}
	b.changed, b.expires = true, true // its parent may have expired
	b.Returned = append(b.Returned, s)
	return ""
}

// bringBackSchema adds the schema of a returning snapshot, if a client has removed it as unused.
func (b *reverter) bringBackSchema(schema *types.Schema) (whyNot string) {
	switch today := b.schema(schema.ID()); {
	case today == nil:
		b.schemas = append(slices.Clip(b.schemas), schema)
	case !bytes.Equal(today.JSON(), schema.JSON()):
		return "has expired since, and another schema now has its schema id"
	}
	return ""
}

// bringBackPositions restores the snapshots of the earlier version that an expiry retains regardless of their age. A streaming writer searches
// these snapshots for its last commit. If that commit is missing, the writer writes its rows a second time.
func (b *reverter) bringBackPositions() {
	if b.Returned == nil {
		return
	}
	expiry, err := b.Earlier.Expiry(math.MaxInt64-1, nil)
	if err != nil {
		return
	}
	unneeded := map[int64]bool{}
	for _, s := range expiry.Snapshots {
		unneeded[s.ID] = true
	}
	for it := range b.Earlier.lists[Snapshots].all() {
		if !unneeded[it.id] {
			b.bringBack(it.id)
		}
	}
}

// ReadersWarning is the warning for an undo that breaks a table's history: the restored rows do not descend from the rows that the
// table's name had before the undo.
const ReadersWarning = "Streaming readers that have read past that point in time fail. If a restart does not help, start them without their checkpoints, from now"

// warnOfStreams adds warnings about the streams that fail or lose rows if main is rolled back past later snapshots.
func (b *reverter) warnOfStreams() {
	jobs, others, left := map[string]bool{}, false, map[int64]bool{}
	for _, ref := range b.base.allRefs() {
		for it, ok := b.later[ref.SnapshotID]; ok && !left[it.id]; {
			left[it.id] = true
			summary := summaryOf(it.raw)
			if job := summary[flinkJobKey]; job != "" {
				jobs[job] = true
			}
			others = others || isMicroBatch(summary)
			parent, hasParent := parentOf(it.raw)
			it, ok = b.later[parent]
			ok = ok && hasParent
		}
	}
	if others {
		b.warn("The table's streaming writer will not write the removed rows again; to get them, rewind its source")
	}
	if len(jobs) > 0 {
		b.warn("The table's streaming writer, Flink job %s, can't resume from a later savepoint or checkpoint. "+
			"Start it without one, and set its source to the first row that the table should get", someOf(slices.Sorted(maps.Keys(jobs))))
	}
	if was := b.base.currentSnapshotID; was != noSnapshot && was != b.currentSnapshotID && b.hasStreamingWriter() {
		b.Warnings = append(b.Warnings, ReadersWarning)
	}
}

// hasStreamingWriter reports whether a stream has written one of the table's snapshots. Readers leave no trace in the metadata, so this
// is the only sign that the table has streams.
func (b *reverter) hasStreamingWriter() bool {
	for it := range b.base.lists[Snapshots].all() {
		if summary := summaryOf(it.raw); summary[flinkJobKey] != "" || isMicroBatch(summary) {
			return true
		}
	}
	return false
}

// isMicroBatch reports whether Spark's structured streaming or Kafka Connect wrote the snapshot with this summary.
func isMicroBatch(summary map[string]string) bool {
	return cmp.Or(summary["spark.sql.streaming.epochId"], summary["kafka.connect.commit-id"]) != ""
}

// emptyMark identifies the snapshots that emptyMain creates. It is part of the path of their manifest lists.
const emptyMark = "/metadata/snap-empty-"

// emptyMain gives the main branch a snapshot without files. It does not remove the branch, because without a main branch DuckDB
// would read the newest snapshot.
func (b *reverter) emptyMain() error {
	if b.base.currentSnapshotID == noSnapshot {
		return nil
	}
	if current, _ := b.Snapshot(b.currentSnapshotID); strings.Contains(current.ManifestList, emptyMark) {
		return nil
	}
	name := b.env.NewUUID()
	random := sha256.Sum256([]byte(name))
	snapshot := map[string]any{
		"snapshot-id": int64(binary.BigEndian.Uint64(random[:]) >> 1), "timestamp-ms": b.now(), "schema-id": b.currentSchemaID,
		"manifest-list": strings.TrimSuffix(b.location, "/") + emptyMark + name + ".avro",
		"summary": map[string]string{
			"operation": "overwrite", "total-records": "0", "total-files-size": "0", "total-data-files": "0",
			"total-delete-files": "0", "total-position-deletes": "0", "total-equality-deletes": "0",
		},
	}
	if b.formatVersion > 1 {
		snapshot["sequence-number"] = b.lastSequenceNumber + 1
	}
	if b.formatVersion > 2 {
		snapshot["first-row-id"], snapshot["added-rows"] = b.nextRowID, 0
	}
	raw := valued("", snapshot).Raw
	s, err := parseSnapshot(raw)
	if err == nil {
		err = b.addSnapshot(&s, canonicalElement(raw, s.ID))
	}
	if err != nil {
		return err
	}
	b.Emptied = &s
	return b.setRef(newRef(MainBranch, Ref{SnapshotID: s.ID, Type: Branch}))
}
