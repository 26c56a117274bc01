package catalog

import (
	"bytes"
	"context"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

const (
	// maxListBytes is the size of the largest manifest list or manifest that a rebase reads.
	maxListBytes = 64 << 20
	// maxReplayed limits the snapshots that are read from the store to rebase one append, because the table's other appends wait
	// meanwhile. replayedAtOnce limits the concurrent reads.
	maxReplayed, replayedAtOnce = 100, 8
)

// snapshotFiles reads the manifest lists and manifests of a table.
type snapshotFiles struct {
	store   metadata.Store
	tableID []byte
	folders folders.Folders // that the table has alone
	version int             // of the table's format
}

// snapshotFilesOf returns a reader for a table's files. The caller must set its store field.
func snapshotFilesOf(p *plan, e *tableEntry, t *iceberg.Table) (snapshotFiles, error) {
	folders, err := p.folders.Own(e.record)
	return snapshotFiles{tableID: e.record.Id, folders: folders, version: t.FormatVersion()}, err
}

// path returns the canonical location of a file, which must be in one of the table's folders.
func (f snapshotFiles) path(location string) (string, error) {
	path, err := storepath.CanonicalFile(location)
	if err == nil && !f.folders.Contain(path) {
		err = storage.ErrOutside
	}
	return path, err
}

func (f snapshotFiles) read(ctx context.Context, location string) ([]byte, error) {
	path, err := f.path(location)
	if err != nil {
		return nil, err
	}
	return f.store.Get(ctx, path, maxListBytes)
}

// appended reads how a snapshot changed the files of its parent.
func (f snapshotFiles) appended(ctx context.Context, s iceberg.Snapshot) (*manifest.Appended, error) {
	body, err := f.read(ctx, s.ManifestList)
	if err != nil {
		return nil, err
	}
	added, err := manifest.ReadAppended(body, f.version, s.ID, s.SequenceNumber, s.RowIDsFrom())
	if err != nil {
		return nil, err
	}
	return added, added.ReadFiles(func(location string) ([]byte, error) { return f.read(ctx, location) })
}

// listName returns the cache key of the table's manifest list. The key includes the table's format version,
// because that determines the format of the list.
func (f snapshotFiles) listName() string { return string(f.tableID) + strconv.Itoa(f.version) }

// listOf returns the manifest list of a snapshot. The parameter "head" is the id of that snapshot, and "parent" is the id of an ancestor. The
// list also records the changes since the ancestor. listOf reads the snapshots between these two from the store, unless this node has appended
// them itself.
func (a *appendPlan) listOf(ctx context.Context, head, parent int64) (*manifest.List, error) {
	if list := a.lists[head]; list != nil && list.Follows(parent) {
		return list, nil
	}
	var unseen []iceberg.Snapshot
	for id := head; len(unseen) <= maxReplayed; {
		list, s, err := a.knownList(ctx, id, parent)
		if err != nil {
			return nil, err
		}
		if list == nil {
			unseen, id = append(unseen, s), s.Parent()
			continue
		}
		slices.Reverse(unseen)
		if list, err = a.replay(ctx, list, unseen); err == nil {
			a.lists[head] = list
		}
		return list, err
	}
	return nil, errNotCombined
}

// knownList returns the manifest list of the snapshot with the given id in two cases: if id equals parent, or if the cache has the list
// together with the changes since parent. Otherwise it returns only the snapshot. The caller must then replay that snapshot, that is, apply
// its changes to the preceding list. Only appends and commits that remove expired rows can be replayed. For any other snapshot, knownList
// returns errNotCombined.
func (a *appendPlan) knownList(ctx context.Context, id, parent int64) (list *manifest.List, s iceberg.Snapshot, err error) {
	s, ok := a.table.Snapshot(id)
	switch {
	case id < 0 && id == parent:
		return manifest.NewList(a.files.version, id), s, nil
	case !ok || s.ManifestList == "" || s.KeyID != "":
		return nil, s, errNotCombined
	}
	if list, ok := a.cached.Get(a.files.listName(), uint64(s.SequenceNumber)); ok && list.Snapshot() == id && list.Follows(parent) {
		return list, s, nil
	}
	if id != parent {
		if !s.KeepsRows() && !s.IsRetention() {
			err = errNotCombined
		}
		return nil, s, err
	}
	body, err := a.files.read(ctx, s.ManifestList)
	if err == nil {
		list, err = manifest.ReadHead(bytes.NewReader(body), a.files.version, id)
	}
	return list, s, err
}

// replay applies the given snapshots to a manifest list, in order, and returns the resulting list.
func (a *appendPlan) replay(ctx context.Context, list *manifest.List, snapshots []iceberg.Snapshot) (*manifest.List, error) {
	added, err := parallel.Map(ctx, parallel.AtOnce(replayedAtOnce), snapshots, a.files.appended)
	if err != nil {
		return nil, err
	}
	for i, s := range snapshots {
		var ok bool
		if list, ok = list.Append(added[i], s.Parent(), s.ID, s.SequenceNumber, s.RowIDsFrom()); !ok {
			return nil, errNotCombined
		}
	}
	return list, nil
}
