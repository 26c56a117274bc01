package worker

import (
	"context"
	"path"
	"slices"

	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
)

// orphanRecord holds the orphan files that an earlier run has found, and the guards that the same run has ignored.
type orphanRecord struct {
	files   map[reach.Digest]bool
	ignored []string
}

func recordOf(t *table) orphanRecord {
	r := orphanRecord{files: map[reach.Digest]bool{}, ignored: t.OrphansIgnored}
	for id := range slices.Chunk(t.Orphans, reach.DigestBytes) {
		r.files[reach.Digest(id)] = true
	}
	return r
}

func (r orphanRecord) has(o storage.Object) bool { return r.files[reach.DigestOf(o.Location)] }

// mayDelete reports whether an unused file is recorded, or has a name that Iceberg's clients give their files. Any other file may be a user's.
func (r orphanRecord) mayDelete(o storage.Object) bool {
	name := path.Base(subject(o.Location))
	return r.has(o) || iceberg.HasWritersName(name) || provenance.IsMetadataFile(name) || flinkManifest.MatchString(name)
}

// waives reports whether the operator ignored guard g in the run that recorded the file o. If so, a later scheduled run may delete
// o despite that guard.
func (r orphanRecord) waives(g Guard, o storage.Object) bool {
	return slices.Contains(r.ignored, string(g)) && r.has(o)
}

// guardedBy returns the orphans to which the guard g still applies. It omits the orphans that were recorded by a run that ignored g.
func (r orphanRecord) guardedBy(g Guard, orphans []storage.Object) []storage.Object {
	return slices.DeleteFunc(slices.Clone(orphans), func(o storage.Object) bool { return r.waives(g, o) })
}

// addRecorded adds the recorded orphans that the list unused lacks. A file that an expiry has kept for another table can be in any
// directory of the table, also in one that is not searched.
func (w *worker) addRecorded(ctx context.Context, t *table, unused []storage.Object) ([]storage.Object, error) {
	lacking := recordOf(t)
	for _, o := range unused {
		delete(lacking.files, reach.DigestOf(o.Location))
	}
	for i := 0; i < len(t.Folders) && len(lacking.files) > 0; i++ {
		for o, err := range w.store.store.List(ctx, t.Folders[i]) {
			if err != nil {
				return nil, err
			}
			if lacking.has(o) {
				delete(lacking.files, reach.DigestOf(o.Location))
				unused = append(unused, o)
			}
		}
	}
	return unused, nil
}
