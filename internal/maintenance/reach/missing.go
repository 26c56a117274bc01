package reach

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

// Finder is a Store that can also look for files and list them.
type Finder interface {
	Store
	// Exists reports whether an object exists.
	Exists(ctx context.Context, location string) (bool, error)
	// List yields the objects below a folder.
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
}

// fewFiles is how many files are looked for one by one. For more, a listing of the folders is faster.
const fewFiles = 1000

// MissingFiles returns, by snapshot id, one missing or damaged file of each snapshot that has some. It reads only manifests
// in some folders, and takes a file that the store can't reach for present.
func MissingFiles(ctx context.Context, store Finder, folders []string, snapshots []iceberg.Snapshot) (map[int64]string, error) {
	s := &search{Finder: store, walker: Walker{Store: store, Folders: folders, Known: Known{}}}
	missing := map[int64]string{}
	for _, snapshot := range snapshots {
		location, err := s.missingIn(ctx, snapshot)
		if err != nil {
			return nil, err
		}
		if location != "" {
			missing[snapshot.ID] = location
			clear(s.walker.Known) // A known manifest may be the one that names the file.
		}
	}
	return missing, nil
}

// search is the state of one call of MissingFiles.
type search struct {
	Finder
	walker Walker
	listed map[Digest]struct{} // nil until a listing is needed
}

func (s *search) missingIn(ctx context.Context, snapshot iceberg.Snapshot) (missing string, err error) {
	var leaves []string
	err = s.walker.Snapshots(ctx, []Snapshot{{Snapshot: snapshot}}, func(f File) error {
		switch {
		case f.Missing || f.Damage != nil:
			missing = f.Location
		case f.Height == HeightLeaf || f.Outside:
			leaves = append(leaves, f.Location)
		}
		return nil
	})
	if err == nil && missing == "" && len(leaves) > fewFiles && s.listed == nil {
		err = s.list(ctx)
	}
	if err != nil || missing != "" {
		return missing, err
	}
	leaves = slices.DeleteFunc(leaves, func(location string) bool { _, ok := s.listed[DigestOf(location)]; return ok })
	for some := range slices.Chunk(leaves, fewFiles) {
		exists := make([]bool, len(some))
		err := parallel.Each(ctx, parallel.AtOnce(readsAtOnce), some, func(ctx context.Context, i int, location string) (err error) {
			exists[i], err = s.Exists(ctx, location)
			if errors.Is(err, storage.ErrOutside) || errors.Is(err, storage.ErrInvalidLocation) {
				exists[i], err = true, nil
			}
			return err
		})
		if i := slices.Index(exists, false); i >= 0 || err != nil {
			return some[max(i, 0)], err
		}
	}
	return "", nil
}

func (s *search) list(ctx context.Context) error {
	s.listed = map[Digest]struct{}{}
	for _, folder := range s.walker.Folders {
		for o, err := range s.List(ctx, folder) {
			if err != nil {
				return err
			}
			s.listed[DigestOf(o.Location)] = struct{}{}
		}
	}
	return nil
}
