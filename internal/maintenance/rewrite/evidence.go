package rewrite

import (
	"hash/maphash"
	"sync"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// evidence holds the paths and keys from files that match deletes with data files. Writers get bounds, partitions and references wrong, and
// DuckDB applies such deletes all the same. Files don't change, so Replace takes the evidence of the plan.
type evidence struct {
	named     map[string]namedFiles // by the path of position deletes
	keys      map[string]*keyRanges // by path
	seed      maphash.Seed
	inspector func() (*rows.Inspector, error)
}

func newEvidence(store Store, t *iceberg.Table) *evidence {
	return &evidence{
		named: map[string]namedFiles{}, keys: map[string]*keyRanges{}, seed: maphash.MakeSeed(),
		inspector: sync.OnceValues(func() (*rows.Inspector, error) { return rows.NewInspector(store, t) }),
	}
}

// dispute records that a delete file applies although its manifest says otherwise.
func (f *liveFile) dispute(deletes *scan.File, claim string) {
	if f.disputed == nil {
		f.disputed = unsafely("the delete file %s can have rows of %s, but the manifests deny that by %s, so an engine could bring them back", deletes.Path, f.File.Path, claim)
	}
}
