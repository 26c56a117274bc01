package rewrite

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

// compactWork marks the summary of a snapshot of Replace.
const compactWork = "compact"

// Replace returns a snapshot in which the new files of the groups replace their inputs, and writes its manifests into
// folder. The table is the current one: Replace validates the groups against all commits since their plan, and returns a
// [*ConflictError] if one is void. It also removes the delete files that no longer apply to any data file.
func Replace(ctx context.Context, store Store, t *iceberg.Table, done []*Compacted, folder string) (*Change, error) {
	if len(done) == 0 {
		return nil, errors.New("rewrite: no group to replace")
	}
	if err := checkTable(t); err != nil {
		return nil, err
	}
	v, err := newValidation(t, done)
	if err != nil {
		return nil, err
	}
	s, err := openSource(ctx, store, t)
	if s != nil && err == nil {
		if g := &done[0].Group; g.evidence != nil && g.Basis == t.RewriteBasis() {
			s.evidence = g.evidence
		}
		err = s.walk(ctx, v.visit)
	}
	if err != nil {
		return nil, err
	}
	if err := v.conflict(); err != nil {
		return nil, cmp.Or(v.findCommitted(ctx, store, t), err)
	}
	if err := s.checkVectors(); err != nil {
		return nil, err
	}
	for _, key := range s.positions.unread {
		v.deletes[key].needed = true
	}
	r := &replacement{validation: v, draft: newDraft(s, folder), begun: make([]bool, len(done))}
	if err := r.touchUnneededDeletes(); err != nil {
		return nil, err
	}
	touched := slices.DeleteFunc(slices.Clone(s.manifests), func(l *manifest.Listed) bool { return !v.touched[l] })
	if err := s.readHeaders(ctx, touched); err != nil {
		return nil, err
	}
	if err := r.draft.rewrite(ctx, s.byKind(touched), r.edit); err != nil {
		return nil, err
	}
	if err := r.draft.finish(ctx, &r.change, compactWork, v.totals); err != nil {
		return nil, err
	}
	return &r.change, nil
}

// replacement edits the manifests of a snapshot for groups that are valid.
type replacement struct {
	*validation
	draft  *draft
	begun  []bool // by group: its new files are in a manifest
	change Change
}

// touchUnneededDeletes selects the manifests with delete files to remove. It keeps those whose spec can't be written, which
// is harmless unless they have the vector of an input: the specification demands that it goes with its data file.
func (r *replacement) touchUnneededDeletes() error {
	for _, d := range r.deletes {
		if d.needed {
			continue
		}
		for _, l := range d.manifests {
			if _, err := r.draft.layout(l.SpecID); err == nil {
				r.touched[l] = true
			} else if d.isInputVector {
				return err
			}
		}
	}
	return nil
}

// edit returns the entries that take the place of one.
func (r *replacement) edit(e *manifest.Record) []*manifest.Record {
	entries := []*manifest.Record{e}
	if e.Content != contentData {
		if d := r.deletes[deleteKey{e.Path, e.ContentOffset, e.ContentSize}]; d != nil && !d.needed {
			r.remove(e)
		}
		return entries
	}
	in := r.inputs[e.Path]
	if in == nil {
		return entries
	}
	r.remove(e)
	r.change.Before.add(e.Size)
	if !r.begun[in.group] {
		r.begun[in.group] = true
		for _, out := range r.done[in.group].Outputs {
			added := outputRecord(&out)
			// Deletes that came after the snapshot that was read must apply to the new file.
			added.SnapshotID, added.SequenceNumber, added.Partition = e.SnapshotID, r.done[in.group].Group.SequenceNumber, e.Partition
			r.totals.added(added)
			r.change.After.add(out.Size)
			entries = append(entries, added)
		}
	}
	return entries
}

func (r *replacement) remove(e *manifest.Record) {
	e.Status, e.SnapshotID = manifest.FileDeleted, r.draft.header.SnapshotID
	r.totals.removed(e)
}

// outputRecord returns the entry of a new data file. The file inherits its file sequence number and its first row id.
func outputRecord(out *rows.Output) *manifest.Record {
	r := manifest.NewRecord()
	r.Path, r.Format, r.Records, r.Size, r.SplitOffsets, r.SortOrderID = out.Path, "PARQUET", out.Records, out.Size, out.SplitOffsets, int64(out.SortOrderID)
	for _, s := range out.Stats {
		id := int64(s.FieldID)
		for i, n := range [...]int64{manifest.ColumnSize: s.Size, manifest.ValueCount: s.Values, manifest.NullCount: s.Nulls, manifest.NaNCount: s.NaNs} {
			if n >= 0 {
				r.Counts[i] = append(r.Counts[i], manifest.Pair[int64]{ID: id, Value: n})
			}
		}
		for i, bound := range [][]byte{s.Lower, s.Upper} {
			if bound != nil {
				r.Bounds[i] = append(r.Bounds[i], manifest.Pair[string]{ID: id, Value: string(bound)})
			}
		}
	}
	return r
}
