package reach

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Finder is a Store that can also look for files and list them.
type Finder interface {
	Store
	// Size returns the size of an object, or storage.ErrNotFound.
	Size(ctx context.Context, location string) (int64, error)
	// List yields the objects below a folder.
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
}

// Defect is a file that readers can't use.
type Defect struct {
	Location string
	// Problem is the text that follows the location in a message, such as "is missing".
	Problem string
}

// IsMissing is the Problem of a file that does not exist.
const IsMissing = "is missing"

func (d Defect) String() string { return d.Location + " " + d.Problem }

// Checker compares the snapshots of one table with the store. Its calls share one listing of the store, and skip the manifests that
// an earlier call has found intact.
type Checker struct {
	// Unchecked is a file that was skipped because of its location, or "".
	Unchecked string
	// Borrowed are the directories of a clone's source. The Checker looks for data files there, but reads no manifest.
	Borrowed []string

	store  Finder
	walker Walker
	// mayLookUp reports whether the Checker may look in the store for a file that is outside of the walker's directories.
	mayLookUp   func(location string) bool
	ignoreSizes bool
	listed      map[Digest]int64 // nil until a listing is needed
}

// NewChecker returns a Checker that stays within two lists of directories. It reads manifests only in the list "own", and looks for
// data files only in the list "all". Writers choose the paths in manifests, so a lookup elsewhere would reveal the files of other
// tables.
func NewChecker(store Finder, own, all []string) *Checker {
	return &Checker{store: store, walker: Walker{Store: store, Folders: own, Known: Known{}}, mayLookUp: func(location string) bool {
		canonical, err := storepath.CanonicalObject(location)
		return err == nil && Inside(all, canonical)
	}}
}

// MissingFiles maps the id of each broken snapshot to one of the snapshot's missing or damaged files. It reads only the manifests that are in
// the given directories. If the store can't reach a file's location, the file counts as present.
func MissingFiles(ctx context.Context, store Finder, folders []string, snapshots []iceberg.Snapshot) (map[int64]string, error) {
	c := NewChecker(store, folders, nil)
	c.mayLookUp, c.ignoreSizes = func(string) bool { return true }, true
	missing := map[int64]string{}
	for i, snapshot := range snapshots {
		found, err := c.Defects(ctx, snapshots[i:i+1], 1)
		if err != nil {
			return nil, err
		}
		if len(found) > 0 {
			missing[snapshot.ID] = found[0].Location
		}
	}
	return missing, nil
}

var errEnough = errors.New("enough defects were found")

// Defects returns the first defects of the given snapshots, up to a limit. After an error, the Checker must not be used again.
func (c *Checker) Defects(ctx context.Context, snapshots []iceberg.Snapshot, limit int) ([]Defect, error) {
	var found []Defect
	var suspects []File
	err := c.walker.Snapshots(ctx, Uncounted(snapshots), func(f File) error {
		if f.Outside && f.Height == HeightLeaf {
			if file, err := CanonicalUse(f.Location); err == nil && Inside(c.Borrowed, file) {
				f.Location, f.Outside = file, false
			}
		}
		if suspect, err := c.isSuspect(ctx, f); err != nil {
			return err
		} else if suspect {
			suspects = append(suspects, f)
		}
		if f.Height == HeightLeaf && len(suspects) < lookupsAtOnce {
			return nil
		}
		problems, err := parallel.Map(ctx, parallel.AtOnce(lookupsAtOnce), suspects, c.problemOf)
		if err != nil {
			return err
		}
		for i, problem := range problems {
			if d := (Defect{suspects[i].Location, problem}); problem != "" && !slices.Contains(found, d) {
				found = append(found, d)
			}
		}
		suspects = suspects[:0]
		if len(found) > 0 {
			delete(c.walker.Known, DigestOf(f.Location)) // This list or manifest may lead to a defect.
		}
		if len(found) >= limit {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return found[:limit], nil
	}
	return found, err
}

// isSuspect reports whether a file needs a closer look, because neither the walk nor the listing shows that it is intact.
func (c *Checker) isSuspect(ctx context.Context, f File) (bool, error) {
	if f.Outside {
		allowed := c.mayLookUp(f.Location)
		if !allowed || f.Height != HeightLeaf {
			c.Unchecked = f.Location
		}
		return allowed, nil
	}
	if f.Height != HeightLeaf {
		return !f.isSound(), nil
	}
	if c.listed == nil {
		if err := c.list(ctx); err != nil {
			return false, err
		}
	}
	size, listed := c.listed[DigestOf(f.Location)]
	return !listed || !c.sizeFits(f, size), nil
}

func (c *Checker) sizeFits(f File, size int64) bool {
	return c.ignoreSizes || f.Height != HeightLeaf || f.Size <= 0 || f.Size == size
}

// problemOf returns what is wrong with a file, or "" if the file is intact. It requests the file's size from the store, because a listing may
// omit symbolic links and recently written files.
func (c *Checker) problemOf(ctx context.Context, f File) (string, error) {
	if f.Missing {
		return IsMissing, nil
	}
	if f.Damage != nil {
		return fmt.Sprintf("can't be read: %v", f.Damage.Cause), nil //nolint:nilerr // the damage is the result
	}
	size, err := c.store.Size(ctx, f.Location)
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return IsMissing, nil
	case errors.Is(err, storage.ErrOutside), errors.Is(err, storepath.ErrInvalid):
		return "", nil
	case err == nil && !c.sizeFits(f, size):
		return fmt.Sprintf("has %d bytes instead of %d", size, f.Size), nil
	}
	return "", err
}

func (c *Checker) list(ctx context.Context) error {
	c.listed = map[Digest]int64{}
	for _, folder := range slices.Concat(c.walker.Folders, c.Borrowed) {
		for o, err := range c.store.List(ctx, folder) {
			if err != nil {
				return err
			}
			c.listed[DigestOf(o.Location)] = o.Size
		}
	}
	return nil
}
