package rewrite

import (
	"hash/maphash"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// deleteTargets caches, for each position delete file, the paths of the data files from which it deletes rows. The paths must be read from the
// delete files themselves. Writers can record wrong bounds, partitions and references in the manifests, and DuckDB applies such deletes
// anyway. Delete files are immutable, so Replace reuses the deleteTargets of the plan.
type deleteTargets struct {
	named map[string]namedFiles // keyed by the path of the position delete file
	seed  maphash.Seed
}

func newDeleteTargets() *deleteTargets {
	return &deleteTargets{named: map[string]namedFiles{}, seed: maphash.MakeSeed()}
}

// dispute records that a delete file applies although its manifest says otherwise.
func (f *liveFile) dispute(deletes *scan.File, claim string) {
	if f.disputed == nil {
		f.disputed = unsafely("the delete file %s can have rows of %s, but the manifests deny that by %s, so an engine could bring them back", deletes.Path, f.File.Path, claim)
	}
}
