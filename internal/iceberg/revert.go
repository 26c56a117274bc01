package iceberg

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
)

// Revert returns a new version of base that has the refs, the schema, the partitioning, the sort order, the location and the
// properties of an earlier version. Counters, snapshots, keys and the format version stay, and so do the properties with
// the prefix keep. The earlier version needs no lists before Schemas. If the result has a new current snapshot, that is empty, and
// the caller must write its manifest list.
func Revert(env Env, base, earlier *Table, keep string) (*Table, Changes, error) {
	b, err := newBuilder(env, base, nil)
	if err != nil {
		return nil, Changes{}, err
	}
	// The old schema may be narrower, but it returns together with the files that it was for.
	b.replaced = true
	if err := b.revertRefs(earlier); err != nil {
		return nil, Changes{}, err
	}
	if err := b.revertDefaults(earlier); err != nil {
		return nil, Changes{}, err
	}
	b.setLocation(earlier.location)
	if earlier.currentSnapshotID == noSnapshot {
		if err := b.emptyMain(); err != nil {
			return nil, Changes{}, err
		}
	}
	properties := map[string]string{}
	maps.Copy(properties, earlier.properties)
	for name, value := range base.properties {
		if strings.HasPrefix(name, keep) {
			properties[name] = value
		}
	}
	if !maps.Equal(properties, base.properties) {
		b.properties, b.changed = properties, true
	}
	return b.build()
}

// allRefs returns the refs with the main branch, which old documents leave out.
func (h *head) allRefs() []namedRef {
	if i, ok := findRef(h.refs, MainBranch); !ok && h.currentSnapshotID != noSnapshot {
		return slices.Insert(slices.Clone(h.refs), i, newRef(MainBranch, Ref{SnapshotID: h.currentSnapshotID, Type: Branch}))
	}
	return h.refs
}

func (b *builder) revertRefs(earlier *Table) error {
	refs, current := earlier.allRefs(), b.base.allRefs()
	for _, ref := range current {
		if _, had := findRef(refs, ref.name); !had && ref.name != MainBranch {
			b.removeRef(ref.name)
		}
	}
	for _, ref := range refs {
		if !b.hasSnapshot(ref.SnapshotID) {
			return invalidf("Snapshot %d of %s %s has expired since, and its files may be deleted", ref.SnapshotID, ref.Type, ref.name)
		}
		if i, ok := findRef(current, ref.name); ok && current[i].equal(ref.Ref) {
			continue
		}
		if err := b.setRef(ref); err != nil {
			return err
		}
	}
	return nil
}

// emptyMark is in the name of the manifest list of a snapshot from emptyMain.
const emptyMark = "/metadata/snap-empty-"

// emptyMain gives the main branch a snapshot without files. It does not remove the branch: DuckDB would read the newest snapshot.
func (b *builder) emptyMain() error {
	if current, ok := b.base.Snapshot(b.currentSnapshotID); !ok || strings.Contains(current.ManifestList, emptyMark) {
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
	raw := valued("", snapshot).raw
	s, err := parseSnapshot(raw)
	if err == nil {
		err = b.addSnapshot(&s, canonicalElement(raw, s.ID))
	}
	if err != nil {
		return err
	}
	return b.setRef(newRef(MainBranch, Ref{SnapshotID: s.ID, Type: Branch}))
}

func (b *builder) revertDefaults(earlier *Table) error {
	if s := b.schema(earlier.currentSchemaID); s == nil || !bytes.Equal(s.raw, earlier.currentSchema().raw) {
		return invalidf("Schema %d was removed since", earlier.currentSchemaID)
	}
	if s := b.spec(earlier.defaultSpecID); s == nil || !bytes.Equal(s.raw, earlier.spec(earlier.defaultSpecID).raw) {
		return invalidf("Partition spec %d was removed since", earlier.defaultSpecID)
	}
	if err := b.setCurrentSchema(earlier.currentSchemaID); err != nil {
		return err
	}
	if err := b.setDefaultSpec(earlier.defaultSpecID); err != nil {
		return err
	}
	return b.setDefaultSortOrder(earlier.defaultSortOrderID)
}

// RevertView is Revert for a view. If nothing differs, it returns the base.
func RevertView(env Env, base, earlier *View) (v *View, changed bool, err error) {
	b := newViewBuilder(env, base)
	version := earlier.version(earlier.currentVersionID)
	if err := b.addSchema(earlier.Schema()); err != nil {
		return nil, false, err
	}
	if err := b.addVersion(version.renumbered(version.id, lastAdded)); err != nil {
		return nil, false, err
	}
	if err := b.setCurrentVersion(lastAdded); err != nil {
		return nil, false, err
	}
	b.setLocation(earlier.location)
	if !maps.Equal(base.properties, earlier.properties) {
		b.properties, b.changed = earlier.Properties(), true
	}
	b.reverted = true
	return b.build()
}

// offsetMarks are in the summaries of writers that remember their progress: Flink, Spark's streaming and Kafka Connect.
var offsetMarks = []string{`"flink.job-id"`, `"spark.sql.streaming.epochId"`, `"kafka.connect.commit-id"`}

// RevertWarnings returns what users should know before they go back to an earlier version.
func (t *Table) RevertWarnings(earlier *Table) (warnings []string) {
	if t.streamedSince(earlier) {
		warnings = append(warnings, "Its streaming writer will not write the removed rows again")
	}
	has := func(s *Schema, id int) bool {
		found, err := s.HasField(id)
		return err == nil && found
	}
	for _, spec := range t.specs {
		if i := slices.IndexFunc(spec.Fields, func(f PartitionField) bool {
			return has(t.currentSchema(), f.SourceIDs[0]) && !has(earlier.currentSchema(), f.SourceIDs[0])
		}); i >= 0 {
			warnings = append(warnings, "The column of partition field "+spec.Fields[i].Name+" goes, so Spark may fail to plan scans and to write delete files")
			break
		}
	}
	if t.formatVersion == 1 && t.lastPartitionID > earlier.lastPartitionID {
		warnings = append(warnings, "Spark can add further partition fields only after an upgrade to format 2")
	}
	return warnings
}

// streamedSince reports whether a streaming writer has added a snapshot since an earlier version.
func (t *Table) streamedSince(earlier *Table) bool {
	for it := range t.lists[Snapshots].newestFirst() {
		if it.ordinal < earlier.NextSnapshotOrdinal() {
			break
		}
		if slices.ContainsFunc(offsetMarks, func(mark string) bool { return bytes.Contains(it.raw, []byte(mark)) }) {
			return true
		}
	}
	return false
}

// NextSnapshotOrdinal returns the ordinal of the next snapshot that is added.
func (t *Table) NextSnapshotOrdinal() uint64 { return t.lists[Snapshots].next }
