package iceberg

import (
	"bytes"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// oneMinute is the tolerated clock difference between writers in milliseconds. Iceberg's
// readers apply the same tolerance.
const oneMinute = 60_000

// ParseTable parses a complete metadata document of format version 1, 2 or 3. It accepts
// the same documents as Iceberg's Java implementation, with the exceptions listed in
// DESIGN.md, and preserves unknown members.
func ParseTable(doc []byte) (*Table, error) {
	raw, err := jsonread.Compact(doc)
	if err != nil {
		return nil, err
	}
	if raw[0] != '{' {
		return nil, formaterr.Invalidf("Cannot parse metadata from a non-object: %s", jsonread.Excerpt(raw))
	}
	r := jsonread.Object(raw, "metadata")
	h, err := readHead(r, types.ParseSchema)
	if err != nil {
		return nil, err
	}
	t := &Table{head: *h}
	if err := t.checkBinding(); err != nil {
		return nil, err
	}
	for l := Snapshots; l <= PartitionStatistics; l++ {
		elems := r.OptArray(listNames[l])
		if r.Err != nil {
			return nil, r.Err
		}
		for _, elem := range elems {
			if bytes.Contains(elem, []byte("null")) {
				elem = jsonread.AppendWithoutNulls(make([]byte, 0, len(elem)), elem)
			}
			id := int64(0)
			if l == Snapshots {
				id, _ = storedLong(elem, "snapshot-id") // checked below
			}
			t.lists[l].append(elem, id)
		}
	}
	for _, check := range []func() error{t.checkSnapshots, t.checkRefs, t.checkLogs, t.checkStatistics} {
		if err := check(); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// checkSnapshots checks all snapshots.
func (t *Table) checkSnapshots() error {
	seen := make(map[int64]struct{}, t.lists[Snapshots].len())
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return err
		}
		if s.SequenceNumber > t.lastSequenceNumber {
			return formaterr.Invalidf("Invalid snapshot with sequence number %d greater than last sequence number %d",
				s.SequenceNumber, t.lastSequenceNumber)
		}
		if _, twice := seen[s.ID]; twice {
			return formaterr.Invalidf("Multiple snapshots with id %d", s.ID)
		}
		seen[s.ID] = struct{}{}
	}
	if t.currentSnapshotID != noSnapshot {
		if _, ok := seen[t.currentSnapshotID]; !ok {
			return formaterr.Invalidf("Invalid table metadata: Cannot find current version")
		}
		if !t.hasRefs {
			// Old documents have a current snapshot but no refs.
			t.refs = []namedRef{newRef(MainBranch, Ref{SnapshotID: t.currentSnapshotID, Type: Branch})}
		}
	}
	for _, ref := range t.refs {
		if _, ok := seen[ref.SnapshotID]; !ok {
			return formaterr.Invalidf("Snapshot for reference %s does not exist in the existing snapshots list", ref.name)
		}
	}
	return nil
}

// checkRefs checks that the main branch refers to the current snapshot.
func (t *Table) checkRefs() error {
	i, ok := findRef(t.refs, MainBranch)
	switch {
	case !ok:
	case t.currentSnapshotID == noSnapshot:
		return formaterr.Invalidf("Current snapshot is not set, but main branch exists: %d", t.refs[i].SnapshotID)
	case t.refs[i].SnapshotID != t.currentSnapshotID:
		return formaterr.Invalidf("Current snapshot ID does not match main branch (%d != %d)", t.currentSnapshotID, t.refs[i].SnapshotID)
	}
	return nil
}

func (t *Table) checkLogs() error {
	if err := t.checkLog(SnapshotLog, "snapshot", func(raw []byte) (int64, error) {
		e, err := parseSnapshotLogEntry(raw)
		return e.TimestampMs, err
	}); err != nil {
		return err
	}
	return t.checkLog(MetadataLog, "previous metadata", func(raw []byte) (int64, error) {
		e, err := parseMetadataLogEntry(raw)
		return e.TimestampMs, err
	})
}

// checkLog checks that the entries of a log are in order and not after last-updated-ms.
func (t *Table) checkLog(l List, name string, timestamp func(raw []byte) (int64, error)) error {
	last, found := int64(0), false
	for it := range t.lists[l].all() {
		ms, err := timestamp(it.raw)
		if err != nil {
			return err
		}
		if found && outOfOrder(ms, last) {
			return formaterr.Invalidf("Expected sorted %s log entries: %d before %d", name, ms, last)
		}
		last, found = ms, true
	}
	if found && outOfOrder(t.lastUpdatedMs, last) {
		return formaterr.Invalidf("Invalid update timestamp %d: before last %s log entry at %d", t.lastUpdatedMs, name, last)
	}
	return nil
}

// outOfOrder reports whether a is before b by more than the tolerated clock difference.
func outOfOrder(a, b int64) bool { return a < b && b-a > oneMinute || a < b && b-a < 0 }

func (t *Table) checkStatistics() error {
	for it := range t.lists[Statistics].all() {
		if _, err := parseStatistics(it.raw); err != nil {
			return err
		}
	}
	for it := range t.lists[PartitionStatistics].all() {
		if _, err := parsePartitionStatistics(it.raw); err != nil {
			return err
		}
	}
	return nil
}

// TableFromParts restores a table from the results of Head and Parts. The parts must be in the order in which Parts returned them.
// It does not repeat the checks made before storing: it decodes the head and only the ids of the parts. The table keeps a reference
// to the head, and copies the parts. Errors match ErrCorrupt.
func TableFromParts(storedHead []byte, parts iter.Seq[Part]) (*Table, error) {
	t, err := tableFromParts(storedHead, parts)
	if err != nil {
		return nil, formaterr.Corrupt(err)
	}
	return t, nil
}

func readStoredHead(stored []byte) *jsonread.Reader {
	r := jsonread.Object(stored, "stored head")
	if r.Err == nil {
		// Skip the first member, which holds the stored ordinals. Skip it by position, because an unknown member of the document may
		// have the same name.
		r.Members = r.Members[1:]
	}
	return r
}

func tableFromParts(storedHead []byte, parts iter.Seq[Part]) (*Table, error) {
	ordinals, _, ok := splitHead(storedHead)
	if !ok {
		return nil, formaterr.Invalidf("Stored head has no ordinals: %s", jsonread.Excerpt(storedHead))
	}
	t := &Table{}
	if err := t.readOrdinals(ordinals); err != nil {
		return nil, err
	}
	var last PartKey
	for p := range parts {
		if err := t.addStored(p, last); err != nil {
			return nil, err
		}
		last = p.PartKey
	}
	r := readStoredHead(storedHead)
	if t.small {
		t.joinHead(r)
	}
	h, err := readHead(r, types.StoredSchema)
	if err != nil {
		return nil, err
	}
	h.small = t.small
	t.head = *h
	return t, nil
}

// joinHead adds to r the members that a small head stores as separate parts.
func (t *Table) joinHead(r *jsonread.Reader) {
	r.Arrays = map[string][][]byte{}
	for l := Schemas; l < Members; l++ {
		if t.lists[l].len() > 0 {
			r.Arrays[listNames[l]] = rawElements(slices.Collect(t.lists[l].all()), func(it item) []byte { return it.raw })
		}
	}
	for it := range t.lists[Members].all() {
		rare := jsonread.Object(it.raw, "stored members")
		r.Members = append(r.Members, rare.Members...)
		if r.Err == nil {
			r.Err = rare.Err
		}
	}
}

// addStored adds the stored part p, whose key must come after last.
func (t *Table) addStored(p Part, last PartKey) (err error) {
	it := item{ordinal: p.Ordinal, raw: p.JSON}
	switch {
	case p.List < Snapshots || p.List > numLists:
		return formaterr.Invalidf("Stored part belongs to unknown list: %d", p.List)
	case p.Ordinal >= t.lists[p.List].next || last.Compare(p.PartKey) >= 0:
		return formaterr.Invalidf("Stored part of %s has an invalid ordinal: %d", p.List, p.Ordinal)
	case len(p.JSON) < 2:
		return formaterr.Invalidf("Stored part of %s is not an object: %s", p.List, jsonread.Excerpt(p.JSON))
	case p.List == Snapshots:
		it.id, err = storedLong(p.JSON, "snapshot-id")
	}
	t.lists[p.List].add(it)
	return err
}
