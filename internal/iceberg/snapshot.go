package iceberg

import (
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Snapshot is a snapshot of a table.
type Snapshot struct {
	ID             int64
	ParentID       *int64
	SequenceNumber int64 // 0 in format version 1
	TimestampMs    int64
	// ManifestList is the location of the manifest list. It is empty for snapshots of
	// format version 1 that list their Manifests instead.
	ManifestList string
	Manifests    []string
	KeyID        string
	FirstRowID   *int64
	AddedRows    *int64
	SchemaID     *int
	Operation    string // such as append; empty if unknown
	// Maintenance is true if the summary says that the catalog's maintenance wrote the snapshot.
	Maintenance bool
}

// parseSnapshot parses and checks a snapshot.
func parseSnapshot(raw []byte) (Snapshot, error) {
	r := jsonread.Object(raw, "table version")
	return readSnapshot(r), r.Err
}

// readSnapshot checks all members of a snapshot, and decodes the members that the type Snapshot holds.
func readSnapshot(r *jsonread.Reader) Snapshot {
	s := Snapshot{
		ID:          r.Long("snapshot-id"),
		ParentID:    r.OptLong("parent-snapshot-id"),
		TimestampMs: r.Long("timestamp-ms"),
		FirstRowID:  r.OptLong("first-row-id"),
		AddedRows:   r.OptLong("added-rows"),
	}
	if seq := r.OptLong("sequence-number"); seq != nil {
		s.SequenceNumber = *seq
	}
	if summary, ok := r.Optional("summary"); ok {
		if summary[0] != '{' {
			r.Fail("Cannot parse summary from non-object value: %s", jsonread.Excerpt(summary))
		}
		r.CheckStringMap("summary", summary)
		for c := jsonread.WalkObject(summary); c.Next(); {
			if string(c.Key) == "operation" {
				s.Operation, _ = jsonread.DecodeString(c.Value)
				break
			}
		}
		s.Maintenance = r.Err == nil && isMaintenance(s.Operation, summary)
	}
	if list := r.OptString("manifest-list"); list != nil {
		s.ManifestList = *list
	} else {
		s.Manifests = r.Strings("manifests", r.Array("manifests"))
	}
	s.SchemaID = r.OptInt("schema-id")
	if key := r.OptString("key-id"); key != nil {
		s.KeyID = *key
	}
	switch {
	case r.Err != nil:
	case s.ID < 0:
		// Documents and requests use -1 for "no snapshot".
		r.Fail("Invalid snapshot id (cannot be negative): %d", s.ID)
	case s.SequenceNumber < 0:
		r.Fail("Invalid sequence number (cannot be negative): %d", s.SequenceNumber)
	case s.FirstRowID != nil && *s.FirstRowID < 0:
		r.Fail("Invalid first-row-id (cannot be negative): %d", *s.FirstRowID)
	case s.AddedRows != nil && *s.AddedRows < 0:
		r.Fail("Invalid added-rows (cannot be negative): %d", *s.AddedRows)
	case s.FirstRowID != nil && s.AddedRows == nil:
		r.Fail("Invalid added-rows (required when first-row-id is set): null")
	}
	return s
}

// storedLong returns one integer member of a stored element without decoding the others.
func storedLong(raw []byte, name string) (int64, error) {
	c := jsonread.WalkObject(raw)
	for c.Next() {
		if string(c.Key) == name {
			if n, ok := jsonread.DecodeInt(c.Value, 64); ok {
				return n, nil
			}
			break
		}
	}
	return 0, formaterr.Corrupt(formaterr.Invalidf("Stored element has no %s: %s", name, jsonread.Excerpt(raw)))
}

// canonicalElement prepares the JSON of a snapshot or a statistics file for storage. It removes null members. It writes the snapshot id first,
// so that storedLong finds the id quickly.
func canonicalElement(raw []byte, snapshotID int64) []byte {
	dst := make([]byte, 0, len(raw))
	dst = jsonread.AppendIntMember(append(dst, '{'), "snapshot-id", snapshotID)
	for c := jsonread.WalkObject(raw); c.Next(); {
		if string(c.Key) != "snapshot-id" && !jsonread.IsNull(c.Value) {
			dst = jsonread.AppendWithoutNulls(jsonread.AppendName(dst, string(c.Key)), c.Value)
		}
	}
	return append(dst, '}')
}

// sameSnapshot reports whether the table's snapshot a was created by the commit that adds snapshot b. The two can differ, because
// the catalog may have rebased the snapshot.
func sameSnapshot(a, b Snapshot) bool {
	return a.ID == b.ID && (a.ManifestList == b.ManifestList ||
		strings.HasPrefix(a.ManifestList, strings.TrimSuffix(b.ManifestList, ".avro")+rebasedMark))
}

// RowIDsFrom returns the snapshot's first row id, or 0 if it has none.
func (s Snapshot) RowIDsFrom() int64 {
	if s.FirstRowID == nil {
		return 0
	}
	return *s.FirstRowID
}
