package rewrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// ConflictError is the error that Replace returns for a conflict. It matches ErrConflict. The groups that are not listed in Void
// can be passed to Replace again.
type ConflictError struct {
	// Void has the sorted indexes of the groups that can't be committed.
	Void []int
	// Reason describes the conflict of the first void group.
	Reason string
}

func (e *ConflictError) Error() string { return ErrConflict.Error() + ": " + e.Reason }

// Unwrap returns ErrConflict.
func (e *ConflictError) Unwrap() error { return ErrConflict }

// validation compares compacted groups with the snapshot that main has now.
type validation struct {
	*deleteUses
	source  *source
	done    []*Compacted
	inputs  map[string]*replacedFile // by path
	outputs map[string]bool
	void    map[int]string // reasons by group
	totals  counts

	// touched is the set of manifests that must be rewritten. Each lists a data file that is being removed or gets a new delete file.
	touched map[*manifest.Listed]bool
}

type replacedFile struct {
	*Input
	group int
	found bool
	// merged is true if the file has a new delete file.
	merged bool
}

func newValidation(t *iceberg.Table, done []*Compacted) (*validation, error) {
	v := &validation{
		done: done, inputs: map[string]*replacedFile{}, outputs: map[string]bool{}, void: map[int]string{}, totals: zeroTotals(),
		deleteUses: newDeleteUses(), touched: map[*manifest.Listed]bool{},
	}
	ancestors, basis := map[int64]bool{}, t.RewriteBasis()
	for i, c := range done {
		if err := c.checkRows(); err != nil {
			return nil, err
		}
		for k := range c.Group.Inputs {
			in := &c.Group.Inputs[k]
			if v.inputs[in.File.Path] != nil {
				return nil, fmt.Errorf("rewrite: %s is an input twice", in.File.Path)
			}
			v.inputs[in.File.Path] = &replacedFile{Input: in, group: i}
		}
		for _, out := range c.Deletes {
			v.inputs[out.DataPath].merged = true
		}
		for _, path := range c.Paths {
			v.outputs[path] = true
		}
		if c.Group.KeepsFiles != done[0].Group.KeepsFiles {
			return nil, errors.New("rewrite: groups that keep their files need a snapshot of their own")
		}
		if c.Group.Basis != basis {
			v.reject(i, "the schema, the name mapping or the format version is no longer that of the plan")
		}
		if id := c.Group.SnapshotID; !ancestors[id] {
			if ancestors[id] = isAncestor(t, id); !ancestors[id] {
				v.reject(i, "snapshot %d is no longer an ancestor of main", id)
			}
		}
	}
	return v, nil
}

// isAncestor reports whether ancestor is the head of main or one of its ancestors. It returns false if a snapshot in between has expired.
func isAncestor(t *iceberg.Table, ancestor int64) bool {
	id, _ := t.CurrentSnapshotID()
	for seen := map[int64]bool{}; id != ancestor; {
		s, ok := t.Snapshot(id)
		if !ok || seen[id] {
			return false
		}
		seen[id], id = true, s.Parent()
	}
	return true
}

func (v *validation) reject(group int, format string, args ...any) {
	if v.void[group] == "" {
		v.void[group] = fmt.Sprintf(format, args...)
	}
}

func (v *validation) visit(m *visited) error {
	v.totals.addManifest(m.manifest)
	v.addDeletes(m)
	if v.hasOutput(m.manifest) {
		return ErrCommitted
	}
	for i := range m.files {
		f := &m.files[i]
		in := v.inputs[f.File.Path]
		if in == nil {
			v.keep(f)
			continue
		}
		v.compare(in, f)
		g := &v.done[in.group].Group
		v.needEquality(f.Scope, g.SequenceNumber)
		if g.KeepsFiles && !in.merged {
			v.needPositions(f)
			continue
		}
		v.touched[m.listed] = true
		v.dropVector(f)
	}
	return nil
}

// compare checks that an input still has the rows that the compaction read, except for rows that later equality deletes remove. Such
// deletes apply to the new files too, because the new files get the sequence number of the snapshot that was read.
func (v *validation) compare(in *replacedFile, now *liveFile) {
	g, was, is := &v.done[in.group].Group, &in.File, &now.File
	hasOtherRowIDs := was.FirstRowID != is.FirstRowID && !g.KeepsFiles
	if in.found || in.SequenceNumber != now.sequence || hasOtherRowIDs || was.SpecID != is.SpecID || was.Records != is.Records {
		v.reject(in.group, "%s was added again, or got row ids", was.Path)
	}
	if now.kept != nil {
		v.reject(in.group, "%v", now.kept)
	}
	in.found = true
	applied := make(map[deleteKey]bool, len(in.Deletes)) // true while the file is not found
	for _, i := range in.Deletes {
		applied[keyOf(&g.Deletes[i])] = true
	}
	for _, d := range now.Deletes {
		if _, known := applied[keyOf(d)]; !known {
			v.reject(in.group, "rows of %s were deleted by %s", was.Path, d.Path)
		}
		applied[keyOf(d)] = false
	}
	if v.source.equality.digest(now, g.SequenceNumber) != in.equality {
		v.reject(in.group, "older equality deletes of %s were added or removed", was.Path)
	}
	for key, missing := range applied {
		if missing {
			v.reject(in.group, "the delete file %s no longer applies to %s", key.path, was.Path)
		}
	}
}

// conflict returns a *ConflictError for the groups that can't be committed, or nil if there are none. Call it after all manifests were
// visited.
func (v *validation) conflict() error {
	for path, in := range v.inputs {
		if !in.found {
			v.reject(in.group, "%s was removed", path)
		}
	}
	if len(v.void) == 0 {
		return nil
	}
	void := slices.Sorted(maps.Keys(v.void))
	return &ConflictError{Void: void, Reason: v.void[void[0]]}
}

// findCommitted returns ErrCommitted if a compaction in any snapshot has added one of the new files. Later commits may
// have removed the file from main, but older snapshots still need it.
func (v *validation) findCommitted(ctx context.Context, store Store, t *iceberg.Table) error {
	since := slices.MinFunc(v.done, func(a, b *Compacted) int { return cmp.Compare(a.Group.SequenceNumber, b.Group.SequenceNumber) })
	for snapshot, err := range t.AllSnapshots() {
		if err != nil {
			return err
		}
		// Skip only lower sequence numbers, and not equal ones, because all snapshots of format version 1 have the same sequence number.
		if snapshot.SequenceNumber < since.Group.SequenceNumber || snapshot.Operation == "append" ||
			!slices.Contains([]string{compactWork, iceberg.DeletesWork}, t.SnapshotSummary(snapshot.ID)[iceberg.MaintenanceKey]) {
			continue
		}
		s, err := openSnapshot(ctx, store, t, snapshot.ID)
		if err != nil {
			return err
		}
		adding := slices.DeleteFunc(s.manifests, func(l *manifest.Listed) bool { return l.SnapshotID != snapshot.ID || l.AddedFiles == 0 })
		if err := s.fetch(ctx, adding, v.findOutput); err != nil {
			return err
		}
	}
	return nil
}

func (v *validation) findOutput(l *manifest.Listed, body []byte) error {
	m, err := readManifest(l, body)
	if err == nil && v.hasOutput(m) {
		return ErrCommitted
	}
	return err
}

func (v *validation) hasOutput(m *manifest.Manifest) bool {
	for i := range m.Len() {
		if path, _ := m.Text(manifest.Path, i); v.outputs[path] {
			return true
		}
	}
	return false
}
