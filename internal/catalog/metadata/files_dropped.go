package metadata

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// CheckComplete refuses a dropped table whose files have changed, with KindUnprocessable. Engines may delete the files of a
// table themselves, or go on with it in another catalog. The current snapshot is that of the version wanted.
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
			return StoreFailed(err, "The object store can't tell whether the table's files exist")
		}
		if !exists {
			missing = append(missing, location)
		}
	}
	if missing != nil {
		return ledger.Refuse(ledger.KindUnprocessable, "Files of the table are gone, and probably its data too: %s", strings.Join(missing, ", "))
	}
	newer, err := f.newerVersion(ctx, v, warehouse, rec, nil)
	if err == nil && newer != "" {
		err = ledger.Refuse(ledger.KindUnprocessable, "The table has a newer metadata file, so it may have been registered in this or another catalog: %s", newer)
	}
	return err
}

// comparedFiles bounds the metadata files that are read to find a newer version of a table.
const comparedFiles = 16

// NewerThanDropped returns a metadata file that stops the purge of a dropped table, or "". If the drop has come with a backup,
// the files of that backup's cluster count too: it may have brought the table back, and may still run.
func (f *Files) NewerThanDropped(ctx context.Context, v *state.View, dropped *state.Dropped) (string, error) {
	return f.newerVersion(ctx, v, dropped.Warehouse, dropped.GetTable(), dropped)
}

// newerVersion returns a metadata file of a table with a higher number than the current one beside it, or "". Files that this
// catalog has left behind don't count.
func (f *Files) newerVersion(ctx context.Context, v *state.View, warehouse string, rec *state.Table, purged *state.Dropped) (string, error) {
	listed, err := f.listNewer(ctx, warehouse, rec.MetadataLocation)
	if err != nil {
		return "", err
	}
	own, err := ownFilesOf(v, rec)
	if err != nil {
		return "", err
	}
	if purged != nil && state.Time(purged.DroppedMs).Before(own.inherited) {
		own.inherited = time.Time{}
	}
	return f.firstOfTable(ctx, warehouse, rec.Uuid, own.others(listed))
}

// LaterCommit returns the last metadata file that this cluster has written for a table after the one in a record, or "".
// The clusters from which it was recovered or restored count too. It needs no trace of the table in the state.
func (f *Files) LaterCommit(ctx context.Context, v *state.View, warehouse string, rec *state.Table) (string, error) {
	listed, err := f.listNewer(ctx, warehouse, rec.MetadataLocation)
	if err != nil {
		return "", err
	}
	marks, err := clusterMarks(v)
	if err != nil {
		return "", err
	}
	var own []string
	for _, file := range slices.Backward(listed) {
		if slices.Contains(marks, markIn(file.Location).cluster) {
			own = append(own, file.Location)
		}
	}
	return f.firstOfTable(ctx, warehouse, rec.Uuid, own)
}

// listNewer returns the files beside a metadata file that have higher numbers, the lowest first.
func (f *Files) listNewer(ctx context.Context, warehouse, metadataFile string) (listed []storage.Object, _ error) {
	version := iceberg.MetadataVersion(metadataFile)
	if version < 0 {
		return nil, nil
	}
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return nil, err
	}
	for file, err := range store.List(ctx, metadataFile[:strings.LastIndexByte(metadataFile, '/')]) {
		if err != nil {
			return nil, StoreFailed(err, "The table's metadata files can't be listed")
		}
		if iceberg.MetadataVersion(file.Location) > version {
			listed = append(listed, file)
		}
	}
	slices.SortFunc(listed, func(a, b storage.Object) int {
		return iceberg.MetadataVersion(a.Location) - iceberg.MetadataVersion(b.Location)
	})
	return listed, nil
}

// firstOfTable returns the first of some metadata files that belongs to a table, or "". Other tables may have used the folder too.
// Of a long list, it reads only the first files and the last one.
func (f *Files) firstOfTable(ctx context.Context, warehouse, uuid string, files []string) (string, error) {
	if len(files) > comparedFiles {
		files = append(files[:comparedFiles-1], files[len(files)-1])
	}
	for _, location := range files {
		switch doc, err := f.read(ctx, warehouse, location, smallDocument); ledger.KindOf(err) {
		case "":
			if bytes.Contains(doc, []byte(uuid)) {
				return location, nil
			}
		case ledger.KindTooLarge:
			return location, nil
		case ledger.KindNotFound, ledger.KindInvalid:
		default:
			return "", err
		}
	}
	return "", nil
}
