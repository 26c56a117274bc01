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

// compactWork marks the summary of a snapshot that replaces data files.
const compactWork = "compact"

// Replace returns a new snapshot that swaps the old data files or delete files of the groups for their new files. It writes the snapshot's
// manifests into the given directory. All groups must have the same value of KeepsFiles.
//
// The parameter t is the table's current version. Replace validates the groups against all commits since the planning, and returns a
// [*ConflictError] if a commit has invalidated a group. It also removes the delete files that no longer apply to any data file. It returns nil
// if nothing would change.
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
		if g := &done[0].Group; g.deleteTargets != nil && g.Basis == t.RewriteBasis() {
			s.deleteTargets = g.deleteTargets
		}
		v.source = s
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
	r := &replacement{validation: v, draft: newDraft(s, folder), begun: make([]bool, len(done)), removed: v.unused(s)}
	return r.write(ctx)
}

// replacement edits a snapshot's manifests to swap in the new files of compaction groups that have passed validation.
type replacement struct {
	*validation
	draft   *draft
	begun   []bool // for each group, whether its new files have been added to a manifest
	removed map[deleteKey]*liveDelete
	change  Change
}

func (r *replacement) keepsFiles() bool { return r.done[0].Group.KeepsFiles }

func (r *replacement) write(ctx context.Context) (*Change, error) {
	work := compactWork
	if r.keepsFiles() {
		if work = iceberg.DeletesWork; len(r.outputs)+len(r.removed) == 0 {
			return nil, nil
		}
		if err := r.addMergedDeletes(ctx); err != nil {
			return nil, err
		}
		clear(r.touched)
	}
	if err := r.draft.rewriteTouched(ctx, r.touched, r.removed, r.edit); err != nil {
		return nil, err
	}
	if err := r.draft.finish(ctx, &r.change, r.operation(), work, r.totals); err != nil {
		return nil, err
	}
	return &r.change, nil
}

// operation returns the snapshot's operation: "overwrite" if position deletes replace equality deletes, and "replace" otherwise. An engine may
// be compacting the same data files, and expects the equality deletes to apply to the compacted files. Once those deletes are gone, the
// engine's commit must fail. Java detects this conflict only if the new position deletes are in an "overwrite" or "delete" snapshot.
func (r *replacement) operation() string {
	if slices.ContainsFunc(r.done, func(c *Compacted) bool { return len(c.Deletes) > 0 && c.Group.hasMatches() }) {
		return "overwrite"
	}
	return "replace"
}

// edit returns the manifest entries that replace e.
func (r *replacement) edit(e *manifest.Record) []*manifest.Record {
	entries := []*manifest.Record{e}
	if e.Content != contentData {
		if r.removed[deleteKey{e.Path, e.ContentOffset, e.ContentSize}] != nil {
			r.remove(e)
		}
		return entries
	}
	in := r.inputs[e.Path]
	if in == nil {
		return entries
	}
	r.remove(e)
	if !r.begun[in.group] {
		r.begun[in.group] = true
		for _, out := range r.done[in.group].Outputs {
			entries = append(entries, r.add(outputRecord(&out), in.group, e.Partition))
		}
	}
	return entries
}

// add sets the snapshot id, sequence number and partition in a new file's manifest entry, and adds the file to the totals.
func (r *replacement) add(e *manifest.Record, group int, partition []manifest.PartitionValue) *manifest.Record {
	// Use the sequence number of the snapshot that was read, so that deletes committed since then still apply to the
	// new data file.
	e.SnapshotID, e.SequenceNumber, e.Partition = r.draft.header.SnapshotID, r.done[group].Group.SequenceNumber, partition
	r.totals.added(e)
	r.change.After.add(storedBytes(e.Size, e.ContentSize))
	return e
}

func (r *replacement) remove(e *manifest.Record) {
	e.Status, e.SnapshotID = manifest.FileDeleted, r.draft.header.SnapshotID
	r.totals.removed(e)
	if e.Content == contentData || r.keepsFiles() {
		r.change.Before.add(storedBytes(e.Size, e.ContentSize))
	}
}

// outputRecord returns the manifest entry of a new data file. It leaves the file sequence number and the first row id unset, so that readers
// inherit them from the manifest.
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
