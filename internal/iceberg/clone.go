package iceberg

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Clone returns the first version of a new table that has the rows of the snapshot s, or no rows if s is nil. s must be a snapshot of t,
// with the location of the new table's manifest list. All ids and sequence numbers stay, because the manifests and data files refer to them.
func (t *Table) Clone(env Env, location string, s *Snapshot) (*Table, error) {
	clone := &Table{head: t.head}
	clone.small, clone.uuid, clone.location, clone.lastUpdatedMs = false, env.NewUUID(), location, env.NowMs
	clone.currentSnapshotID, clone.refs, clone.encryptionKeys, clone.extra = noSnapshot, nil, nil, nil
	clone.properties = map[string]string{}
	for name, value := range t.properties {
		if !slices.Contains(pathProperties[:], name) && !strings.HasPrefix(strings.ToLower(name), "floeberg.") {
			clone.properties[name] = value
		}
	}
	clone.properties[propGCEnabled] = "false"
	if s != nil {
		clone.currentSnapshotID, clone.currentSchemaID = s.ID, t.schemaForClone(s)
		clone.refs = []namedRef{newRef(MainBranch, Ref{SnapshotID: s.ID, Type: Branch})}
		// DuckDB ignores a snapshot until its time has come.
		timestampMs := min(s.TimestampMs, env.NowMs)
		clone.lists[Snapshots].append(t.clonedSnapshot(s, timestampMs), s.ID)
		logged := jsonread.AppendIntMember([]byte{'{'}, "timestamp-ms", timestampMs)
		clone.lists[SnapshotLog].append(append(jsonread.AppendIntMember(logged, "snapshot-id", s.ID), '}'), 0)
		if clone.checkBinding() != nil {
			return nil, formaterr.Invalidf("Cannot clone snapshot %d: the table's partitioning or sort order does not fit its columns; clone the current snapshot", s.ID)
		}
	}
	parsed, err := ParseTable(clone.Document())
	if err != nil {
		return nil, err
	}
	return parsed.WithSmallHead(), nil
}

// schemaForClone returns the id of the schema that a clone of a snapshot begins with. For the current snapshot and its ancestors that is the
// current schema, as after a rollback. Any other snapshot keeps its own, because the table may have been replaced with unrelated columns.
func (t *Table) schemaForClone(s *Snapshot) int {
	if s.ID == t.currentSnapshotID || s.SchemaID == nil || t.schema(*s.SchemaID) == nil {
		return t.currentSchemaID
	}
	ancestor := t.currentSnapshotID
	for it := range t.lists[Snapshots].newestFirst() {
		if it.id != ancestor {
			continue
		}
		if it.id == s.ID {
			return t.currentSchemaID
		}
		parent, err := storedLong(it.raw, "parent-snapshot-id")
		if err != nil {
			break
		}
		ancestor = parent
	}
	return *s.SchemaID
}

// clonedSnapshot returns the JSON of a clone's first snapshot. It has no parent, and its summary has only the operation and the totals.
// Other entries, such as the offsets of a streaming job, would make a job in the clone skip its work.
func (t *Table) clonedSnapshot(s *Snapshot, timestampMs int64) []byte {
	raw := jsonread.AppendIntMember([]byte{'{'}, "snapshot-id", s.ID)
	if t.formatVersion > 1 {
		raw = jsonread.AppendIntMember(raw, "sequence-number", s.SequenceNumber)
	}
	raw = jsonread.AppendIntMember(raw, "timestamp-ms", timestampMs)
	raw = jsonread.AppendStringMember(raw, "manifest-list", s.ManifestList)
	if s.Operation != "" {
		summary := t.SnapshotSummary(s.ID)
		maps.DeleteFunc(summary, func(name, _ string) bool { return name != "operation" && !strings.HasPrefix(name, "total-") })
		raw = appendStringMap(jsonread.AppendName(raw, "summary"), summary)
	}
	if s.SchemaID != nil {
		raw = jsonread.AppendIntMember(raw, "schema-id", int64(*s.SchemaID))
	}
	if s.FirstRowID != nil {
		raw = jsonread.AppendIntMember(raw, "first-row-id", *s.FirstRowID)
		raw = jsonread.AppendIntMember(raw, "added-rows", *s.AddedRows)
	}
	return append(raw, '}')
}

// SnapshotPart returns the key of the part that stores a snapshot.
func (t *Table) SnapshotPart(id int64) (PartKey, bool) {
	for it := range t.lists[Snapshots].newestFirst() {
		if it.id == id {
			return PartKey{Snapshots, it.ordinal}, true
		}
	}
	return PartKey{}, false
}
