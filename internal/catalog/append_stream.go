package catalog

import (
	"bytes"
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// A stream commit is a commit like Flink's upserts. It removes no file. It may add data files, equality deletes, and position deletes
// that refer only to its own data files. It names no older file, so its effect is the same whether it comes before or after a
// maintenance commit.

// maxStreamManifests limits the manifests that are read for one rebase. The other commits to the table wait meanwhile.
const maxStreamManifests = 2 * maxReplayed

// streamFiles describes the files that stream commits have added.
type streamFiles struct {
	data []string
	// deletedFrom lists the data file to which each position delete file or deletion vector applies.
	deletedFrom []string
}

// checkStream reads the given manifests, and returns errNotRebased unless their new files come from stream commits. The callback isNew decides
// which files are new. The callback receives the manifest entry of each live file, and may return an error to refuse the file.
func (a *lateAppend) checkStream(ctx context.Context, list []manifest.Listed, isNew func(*manifest.Record) (bool, error)) error {
	if len(list) > maxStreamManifests {
		return errNotRebased
	}
	all, err := parallel.Map(ctx, parallel.AtOnce(replayedAtOnce), list, func(ctx context.Context, l manifest.Listed) (streamFiles, error) {
		return a.readStreamFiles(ctx, &l, isNew)
	})
	if err != nil {
		return err
	}
	added := map[string]bool{}
	for _, files := range all {
		for _, path := range files.data {
			added[path] = true
		}
	}
	for _, files := range all {
		if slices.ContainsFunc(files.deletedFrom, func(path string) bool { return !added[path] }) {
			return errNotRebased
		}
	}
	return nil
}

func (a *lateAppend) readStreamFiles(ctx context.Context, l *manifest.Listed, isNew func(*manifest.Record) (bool, error)) (files streamFiles, err error) {
	lacksSource := func(f types.PartitionField) bool {
		return !f.IsVoid() && a.isDropped(int64(f.SourceIDs[0]))
	}
	spec := a.specOf(l)
	if spec == nil || l.Deletes && slices.ContainsFunc(spec.Fields, lacksSource) {
		return files, errNotRebased
	}
	layout, err := manifest.NewLayout(a.table, spec)
	if err != nil {
		return files, err
	}
	body, err := a.files.read(ctx, l.Path)
	if err != nil {
		return files, err
	}
	for r, err := range layout.StoredRecords(bytes.NewReader(body)) {
		counts := false
		if err == nil && r.Status != manifest.FileDeleted {
			counts, err = isNew(r)
		}
		switch {
		case err != nil:
			return files, err
		case !counts:
		case l.Deletes != (r.Content != 0), slices.ContainsFunc(r.EqualityIDs, a.isDropped):
			return files, errNotRebased
		case r.Content == 0:
			files.data = append(files.data, r.Path)
		case r.Content == 1:
			files.deletedFrom = append(files.deletedFrom, r.DeletesFrom())
		}
	}
	return files, nil
}

// isDropped reports whether the current schema lacks the column with the given id. Compaction omits dropped columns from the files that it
// writes. So a delete file that depends on such a column prevents a rebase.
func (a *lateAppend) isDropped(id int64) bool {
	found, _ := a.table.Schema(nil).HasField(int(id)) // a damaged schema has no columns
	return !found
}

// checkMissedStream checks the manifests that other writers committed while a maintenance snapshot was being prepared. The equality
// deletes in these manifests must also apply to the files that maintenance adds. An equality delete applies only to older files, so
// the added files must have sequence numbers no higher than the snapshot's parent.
func (a *lateAppend) checkMissedStream(ctx context.Context, missed, own []manifest.Listed, parent iceberg.Snapshot) error {
	if !slices.ContainsFunc(missed, func(l manifest.Listed) bool { return l.Deletes }) {
		return nil
	}
	if slices.ContainsFunc(own, func(l manifest.Listed) bool { return l.AddedFiles > 0 && l.MinSequenceNumber > parent.SequenceNumber }) {
		return errNotRebased
	}
	return a.checkStream(ctx, missed, func(r *manifest.Record) (bool, error) {
		if r.SequenceNumber >= 0 && r.SequenceNumber <= parent.SequenceNumber {
			return false, errNotRebased
		}
		return true, nil
	})
}

// streamTo applies a client's stream commit to the branch's current manifests, and returns the result.
func (a *lateAppend) streamTo(ctx context.Context, lists lateLists, sequence int64) ([]manifest.Listed, error) {
	if !keepsFiles(lists.parent, lists.own, a.ID) {
		return nil, errNotRebased
	}
	adding := slices.DeleteFunc(slices.Clone(lists.own), func(l manifest.Listed) bool { return l.SnapshotID != a.ID || l.AddedFiles == 0 })
	err := a.checkStream(ctx, adding, func(r *manifest.Record) (bool, error) {
		// A rebase can change a file's sequence numbers and row ids only if the file inherits them from the manifest list. So refuse a
		// new file that stores them explicitly.
		if r.Status == manifest.FileAdded && max(r.SequenceNumber, r.FileSequenceNumber, r.FirstRowID) >= 0 {
			return false, errNotRebased
		}
		return r.Status == manifest.FileAdded, nil
	})
	if err != nil {
		return nil, err
	}
	own, err := a.addingManifests(ctx, adding, sequence)
	return append(own, lists.current...), err
}

// keepsFiles reports whether a snapshot's manifest list keeps all files of the parent snapshot. Each of the parent's manifests may be
// listed unchanged or be rewritten. Rewritten manifests must add up to the same numbers of existing files and rows.
func keepsFiles(parent, list []manifest.Listed, snapshot int64) bool {
	type kind struct {
		specID  int
		deletes bool
	}
	type counts struct{ files, rows int64 }
	missing, ofParent := map[kind]counts{}, map[string]bool{}
	count := func(l *manifest.Listed, files, rows int64) {
		k := kind{l.SpecID, l.Deletes}
		if missing[k] = (counts{missing[k].files + files, missing[k].rows + rows}); missing[k] == (counts{}) {
			delete(missing, k)
		}
	}
	for _, l := range parent {
		ofParent[l.Path] = true
		count(&l, l.Files(), l.AddedRows+l.ExistingRows)
	}
	for _, l := range list {
		switch {
		case l.SnapshotID == snapshot && l.DeletedFiles == 0:
			count(&l, -l.ExistingFiles, -l.ExistingRows)
		case l.SnapshotID != snapshot && (ofParent[l.Path] || l.Files() == 0):
			delete(ofParent, l.Path)
			count(&l, -l.Files(), -l.AddedRows-l.ExistingRows)
		default:
			return false
		}
	}
	return len(missing) == 0
}
