package iceberg

import (
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// propRebaseAppends is the table property that allows the catalog to rebase the appends of all writers. The table must opt in, because
// a rebase is unsafe if the appended rows depend on rows that the client has read, and the catalog can't see this in a request.
const propRebaseAppends = "floeberg.rebase-appends"

// RebasesAppends reports whether the table allows the catalog to rebase a late append onto the current snapshot.
func (t *Table) RebasesAppends() bool { return t.properties[propRebaseAppends] == "true" }

// KeepsRows reports whether the snapshot keeps all rows of its parent, according to the operation that the snapshot declares.
func (s *Snapshot) KeepsRows() bool { return s.Operation == "append" || s.Operation == "replace" }

// Append is a commit that appends a snapshot to a branch and changes nothing else. The snapshot adds
// files, or rewrites files without changing the table's rows. The commit may remove old snapshots.
type Append struct {
	Snapshot
	// Requirements and Updates are the commit as requested.
	Requirements []Requirement
	Updates      []Update

	branch  namedRef
	json    []byte // of the snapshot
	removed []int64
}

// Branch returns the name of the branch that gets the snapshot.
func (a *Append) Branch() string { return a.branch.name }

// NewAppend converts a commit to an Append. It returns false if the commit is not an append.
func NewAppend(reqs []Requirement, ups []Update) (*Append, bool) {
	a, ok := newBranchCommit(reqs, ups)
	return a, ok && a.KeepsRows()
}

// newBranchCommit is NewAppend for a snapshot with any operation.
func newBranchCommit(reqs []Requirement, ups []Update) (*Append, bool) {
	a := &Append{Requirements: reqs, Updates: ups}
	for _, u := range ups {
		switch {
		case u.snapshot != nil && a.json == nil:
			a.Snapshot, a.json = *u.snapshot, u.json
		case u.ref != nil && a.branch.name == "":
			a.branch = *u.ref
		case u.action == "remove-snapshots":
			a.removed = append(a.removed, *u.removed...)
		default:
			return nil, false
		}
	}
	if a.ManifestList == "" || a.KeyID != "" || a.branch.Type != Branch || a.branch.SnapshotID != a.ID {
		return nil, false
	}
	asserted := false
	for _, r := range reqs {
		if r.ref == a.branch.name && r.ref != "" {
			if !samePointee(r.snapshotID, a.ParentID) {
				return nil, false
			}
			asserted = true
		}
	}
	return a, asserted
}

// Parent returns the id of the snapshot's parent. It is negative if there is none.
func (s *Snapshot) Parent() int64 {
	if s.ParentID == nil {
		return noSnapshot
	}
	return *s.ParentID
}

// Head returns the id of the current snapshot of the append's branch in t. The id is negative if the branch has no snapshot.
func (a *Append) Head(t *Table) int64 {
	if i, ok := findRef(t.refs, a.branch.name); ok {
		return t.refs[i].SnapshotID
	}
	return noSnapshot
}

// Numbers returns the sequence number and the first row id of the next snapshot.
func (t *Table) Numbers() (sequence, firstRowID int64) {
	if t.formatVersion < 2 {
		return 0, 0
	}
	return t.lastSequenceNumber + 1, t.nextRowID
}

// Rebase returns a commit that appends the snapshot on top of the current head of its branch, with a new manifest list. It returns
// false if the table has changed in a way that the client must know of, such as a new schema.
func (a *Append) Rebase(t *Table, manifestList string) ([]Requirement, []Update, bool) {
	i, ok := findRef(t.refs, a.branch.name)
	if !ok || a.SchemaID != nil && *a.SchemaID != t.currentSchemaID {
		return nil, nil, false
	}
	branch := t.refs[i].Ref
	branch.SnapshotID = a.ID
	isUsed := func(id int64) bool {
		return slices.ContainsFunc(t.refs, func(r namedRef) bool { return r.SnapshotID == id })
	}
	parent, found := t.snapshotJSON(t.refs[i].SnapshotID)
	if !found || !branch.equal(a.branch.Ref) || slices.ContainsFunc(a.removed, isUsed) || a.mayRepeat(t) {
		return nil, nil, false
	}
	add, err := addSnapshotUpdate(a.rebased(t, t.refs[i].SnapshotID, parent, manifestList))
	if err != nil {
		return nil, nil, false
	}
	ups := slices.Clone(a.Updates)
	for i := range ups {
		if ups[i].snapshot != nil {
			ups[i] = add
		}
	}
	reqs := slices.DeleteFunc(slices.Clone(a.Requirements), func(r Requirement) bool { return r.ref == a.branch.name })
	return reqs, ups, true
}

// rebased returns the JSON of the snapshot with another parent.
func (a *Append) rebased(t *Table, parentID int64, parent []byte, manifestList string) []byte {
	before := jsonread.Object(parent, "snapshot")
	dst := jsonread.AppendIntMember([]byte{'{'}, "snapshot-id", a.ID)
	dst = jsonread.AppendIntMember(dst, "parent-snapshot-id", parentID)
	sequence, firstRowID := t.Numbers()
	dst = jsonread.AppendIntMember(dst, "sequence-number", sequence)
	dst = jsonread.AppendIntMember(dst, "timestamp-ms", max(a.TimestampMs, before.Long("timestamp-ms")))
	dst = jsonread.AppendStringMember(dst, "manifest-list", manifestList)
	if t.formatVersion > 2 {
		dst = jsonread.AppendIntMember(dst, "first-row-id", firstRowID)
	}
	for c := jsonread.WalkObject(a.json); c.Next(); {
		switch name := string(c.Key); name {
		case "snapshot-id", "parent-snapshot-id", "sequence-number", "timestamp-ms", "manifest-list", "first-row-id":
		case "summary":
			dst = jsonread.AppendRawMember(dst, name, rebasedSummary(c.Value, before))
		default:
			dst = jsonread.AppendRawMember(dst, name, c.Value)
		}
	}
	return append(dst, '}')
}

// summaryTotals maps each total in a snapshot summary to the two keys that count the snapshot's additions and removals.
var summaryTotals = map[string][2]string{
	"total-records": {"added-records", "deleted-records"}, "total-data-files": {"added-data-files", "deleted-data-files"},
	"total-files-size": {"added-files-size", "removed-files-size"}, "total-delete-files": {"added-delete-files", "removed-delete-files"},
	"total-position-deletes": {"added-position-deletes", "removed-position-deletes"},
	"total-equality-deletes": {"added-equality-deletes", "removed-equality-deletes"},
}

// rebasedSummary returns a copy of the snapshot summary in raw, with the totals recomputed from the new parent's totals. It omits a
// total that is missing from raw or from the parent's summary. It also omits the entry manifests-kept.
func rebasedSummary(raw []byte, parent *jsonread.Reader) []byte {
	r := &jsonread.Reader{}
	own, before := r.ToStringMap("summary", raw), map[string]string{}
	if s, ok := parent.Optional("summary"); ok {
		before = r.ToStringMap("summary", s)
	}
	for total, changes := range summaryTotals {
		if _, counted := own[total]; !counted {
			continue // the changes may be missing, too
		}
		delete(own, total)
		sum, err := strconv.ParseInt(before[total], 10, 64)
		for i, name := range changes {
			if n, found := own[name]; found && err == nil {
				var change int64
				change, err = strconv.ParseInt(n, 10, 64)
				sum += change * int64(1-2*i)
			}
		}
		if err == nil {
			own[total] = strconv.FormatInt(sum, 10)
		}
	}
	delete(own, "manifests-kept")
	return appendStringMap(nil, own)
}

// rebasedMark is part of the manifest list name of a rebased append. The new name consists of the client's original name, rebasedMark and a
// unique suffix.
const rebasedMark = "-rebased-"

// RebasedList returns a new name for the manifest list of a rebased append.
func (a *Append) RebasedList(unique string) string {
	return strings.TrimSuffix(a.ManifestList, ".avro") + rebasedMark + unique + ".avro"
}
