package worker

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
)

// commitTime is the longest time between the write of a metadata file and its commit.
const commitTime = 10 * time.Minute

func isMetadataFile(location string) bool {
	name := path.Base(location)
	return !strings.HasPrefix(name, ".") && (strings.HasSuffix(name, ".metadata.json") || strings.HasSuffix(name, ".metadata.json.gz"))
}

// listMetadata lists the folder of the table's current metadata file.
func (w *worker) listMetadata(ctx context.Context, t *table) (files []storage.Object, err error) {
	current, err := w.store.confine(t.MetadataLocation)
	if err != nil {
		return nil, err
	}
	for o, err := range w.store.store.List(ctx, current[:strings.LastIndexByte(current, '/')]) {
		if err != nil {
			return nil, err
		}
		if isMetadataFile(o.Location) {
			files = append(files, o)
		}
	}
	return files, nil
}

// requireAlone returns a doubt if listed metadata files show that another table uses the folder, or that another catalog
// continues this table. t must have been loaded after the listing.
//
// Files that have left the metadata log are many. Of these it reads only the oldest, those whose version occurs twice, and
// those that are about to be deleted.
func (w *worker) requireAlone(ctx context.Context, t *table, listed []storage.Object, toDelete func(storage.Object) bool) error {
	logged := map[string]bool{}
	for _, location := range metadataFiles(t.MetadataLocation, t.meta) {
		location, _ = storage.CanonicalObject(location) // a file without such a form is in no listing
		logged[location] = true
	}
	listed = slices.SortedFunc(slices.Values(listed), func(a, b storage.Object) int {
		return cmp.Compare(iceberg.MetadataVersion(a.Location), iceberg.MetadataVersion(b.Location))
	})
	versions := map[int]int{}
	for _, o := range listed {
		versions[iceberg.MetadataVersion(o.Location)]++
	}
	oldest := t.meta.OldestMetadataVersion(t.MetadataLocation)
	for i, o := range listed {
		version := iceberg.MetadataVersion(o.Location)
		if logged[o.Location] || i > 0 && version >= 0 && version < oldest && versions[version] == 1 && !toDelete(o) {
			continue
		}
		if err := w.checkUnlogged(ctx, t, o, logged); err != nil {
			return err
		}
	}
	return nil
}

// checkUnlogged accepts an earlier version of the table, and the file of a commit that has failed or is under way.
func (w *worker) checkUnlogged(ctx context.Context, t *table, o storage.Object, logged map[string]bool) error {
	other, err := reach.ReadMetadata(ctx, w.store, o.Location)
	damage, damaged := errors.AsType[*reach.Damage](err)
	recent := o.Modified.After(time.UnixMilli(t.NowMs).Add(-commitTime))
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return nil
	case err != nil && !damaged:
		return err
	case damaged && (recent || o.Size == 0) && !errors.Is(damage.Cause, storage.ErrTooLarge):
		return nil // it is being written
	case damaged:
		return doubtf("%s can't be read, so it may belong to another table; delete it if nobody needs it: %v", o.Location, damage.Cause)
	case other.UUID() != "" && !strings.EqualFold(other.UUID(), t.meta.UUID()):
		return doubtf("another table has files in this table's folder: %s has the UUID %s", o.Location, other.UUID())
	}
	log := other.MetadataLog()
	if len(log) == 0 {
		return nil
	}
	parent, _ := storage.CanonicalObject(log[len(log)-1].MetadataFile)
	current, _ := storage.CanonicalObject(t.MetadataLocation)
	oldest := t.meta.OldestMetadataVersion(t.MetadataLocation)
	forked := !logged[parent] && (other.LastUpdatedMs() > t.meta.LastUpdatedMs() && !recent || oldest >= 0 && iceberg.MetadataVersion(parent) >= oldest)
	if forked || parent == current && !recent {
		return w.guarded(GuardOtherCatalog, "another catalog may have changed the table: its metadata file %s is not in this catalog's history; "+
			"if no other catalog uses the table, delete that file or", o.Location)
	}
	return nil
}
