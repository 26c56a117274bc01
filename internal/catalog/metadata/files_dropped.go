package metadata

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// CheckComplete refuses a dropped table with KindUnprocessable if its metadata file or its manifest list is missing, or if a newer
// metadata file exists. After a drop, engines may delete the table's files themselves, or keep using the table in another catalog.
// Only one manifest list is checked: the list of wanted's current snapshot.
func (f *Files) CheckComplete(ctx context.Context, v *state.View, warehouse string, rec *state.Table, t, wanted *iceberg.Table) error {
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return err
	}
	needed := []string{rec.MetadataLocation}
	if id, ok := wanted.CurrentSnapshotID(); ok {
		if s, _ := t.Snapshot(id); s.ManifestList != "" {
			needed = append(needed, s.ManifestList)
		}
	}
	var missing []string
	for _, location := range needed {
		exists, err := store.Exists(ctx, location)
		if err != nil {
			return StoreFailed(err, "The object store failed to report whether the table's files exist")
		}
		if !exists {
			missing = append(missing, location)
		}
	}
	if missing != nil {
		return ledger.Refuse(ledger.KindUnprocessable, "Files of the table are gone, and probably its data too: %s", strings.Join(missing, ", "))
	}
	own, listed, err := f.listNewer(ctx, v, warehouse, rec)
	if err != nil {
		return err
	}
	newer, err := f.firstForeign(ctx, warehouse, provenance.New(own, t, rec.MetadataLocation, listed))
	if err == nil && newer != "" {
		err = ledger.Refuse(ledger.KindUnprocessable, "The table has a newer metadata file, so it may have been registered in this or another catalog: %s", newer)
	}
	return err
}

// comparedFiles bounds the metadata files that are read to find another version of a table.
const comparedFiles = 16

// ForeignCommit checks whether another catalog has committed to a table. It returns the metadata file of such a commit, or "". It calls load
// only if it finds a metadata file that this catalog has not written. If the table has not been dropped, the parameter dropped is nil.
func (f *Files) ForeignCommit(ctx context.Context, v *state.View, warehouse string, rec *state.Table, dropped *state.Dropped, load func() (*iceberg.Table, error)) (string, error) {
	own, listed, err := f.list(ctx, v, warehouse, rec)
	// own.Inherited is the time when this cluster took over the state of another cluster. If the table was dropped before that time, the other
	// cluster dropped it. The other cluster may still run and may have undropped the table, so count all files of that cluster as foreign.
	if dropped != nil && state.Time(dropped.DroppedMs).Before(own.Inherited) {
		own.Inherited = time.Time{}
	}
	if err != nil || !slices.ContainsFunc(listed, func(o storage.Object) bool { return !own.Wrote(o) }) {
		return "", err
	}
	t, err := load()
	if err != nil {
		return "", err
	}
	return f.firstForeign(ctx, warehouse, provenance.New(own, t, rec.MetadataLocation, listed))
}

func (f *Files) firstForeign(ctx context.Context, warehouse string, history *provenance.History) (string, error) {
	// Check the higher versions first, because firstMatch reads only a limited number of files.
	var higher, others []storage.Object
	for _, o := range history.Suspects(nil) {
		if history.IsForeign(o, nil) {
			higher = append(higher, o)
		} else {
			others = append(others, o)
		}
	}
	return f.firstMatch(ctx, warehouse, append(higher, others...), history.IsForeign)
}

// LaterCommit searches for metadata files of a table that are newer than the file in rec. It returns the newest one, or "". It
// considers only files written by this cluster, or by a cluster from which this one was recovered or restored. It works even if the
// state has no record of the table.
func (f *Files) LaterCommit(ctx context.Context, v *state.View, warehouse string, rec *state.Table) (string, error) {
	own, listed, err := f.listNewer(ctx, v, warehouse, rec)
	if err != nil {
		return "", err
	}
	listed = slices.DeleteFunc(listed, func(o storage.Object) bool { return !own.IsMarked(o.Location) })
	return f.firstMatch(ctx, warehouse, listed, func(_ storage.Object, t *iceberg.Table) bool { return t == nil || t.UUID() == rec.Uuid })
}

// IsAsRegistered reports whether a table has certainly had no commit since it was registered in this catalog. A commit normally leaves
// a provenance.Mark in the name of the metadata file, but older releases wrote no marks. So for a table that an older release has
// registered, the metadata file must also be older than the table's record.
func IsAsRegistered(v *state.View, rec *state.Table, file *iceberg.Table) (bool, error) {
	own, err := provenance.OwnOf(v, rec)
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	markIsReliable := rec.Imported != nil || file.LastUpdatedMs() <= int64(rec.CreatedMs)
	return markIsReliable && !own.IsMarked(rec.MetadataLocation) && rec.Origin == state.TableOrigin_TABLE_ORIGIN_REGISTERED, nil
}

// AllGone reports whether a metadata file and all others in its directory were deleted.
func (f *Files) AllGone(ctx context.Context, warehouse, file string) (bool, error) {
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return false, err
	}
	var others []storage.Object
	exists, err := store.Exists(ctx, file)
	if err == nil && !exists {
		others, err = provenance.List(ctx, store, file)
	}
	if err != nil {
		return false, StoreFailed(err, "The metadata files can't be listed")
	}
	return !exists && len(others) == 0, nil
}

// list returns the metadata files beside a table's current one, the highest version first.
func (f *Files) list(ctx context.Context, v *state.View, warehouse string, rec *state.Table) (provenance.Own, []storage.Object, error) {
	own, err := provenance.OwnOf(v, rec)
	if err != nil {
		return own, nil, ledger.Unreadable(err)
	}
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return own, nil, err
	}
	listed, err := provenance.List(ctx, store, rec.MetadataLocation)
	if err != nil {
		return own, nil, StoreFailed(err, "The table's metadata files can't be listed")
	}
	return own, listed, nil
}

// listNewer is like list, but returns only the metadata files whose version is higher than the current file's.
func (f *Files) listNewer(ctx context.Context, v *state.View, warehouse string, rec *state.Table) (provenance.Own, []storage.Object, error) {
	own, listed, err := f.list(ctx, v, warehouse, rec)
	current := iceberg.MetadataVersion(rec.MetadataLocation)
	return own, slices.DeleteFunc(listed, func(o storage.Object) bool { return current < 0 || iceberg.MetadataVersion(o.Location) <= current }), err
}

// firstMatch returns the first of the given metadata files for which matches returns true, or "". For a large or damaged
// file, matches is called with a nil table. If the list is long, firstMatch reads only the first files and the last one.
func (f *Files) firstMatch(ctx context.Context, warehouse string, files []storage.Object, matches func(storage.Object, *iceberg.Table) bool) (string, error) {
	if len(files) > comparedFiles {
		files = append(files[:comparedFiles-1], files[len(files)-1])
	}
	for _, o := range files {
		switch t, err := f.readSmall(ctx, warehouse, o.Location); ledger.KindOf(err) {
		case ledger.KindNotFound:
		case "", ledger.KindTooLarge, ledger.KindInvalid:
			if matches(o, t) {
				return o.Location, nil
			}
		default:
			return "", err
		}
	}
	return "", nil
}
