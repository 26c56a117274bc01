package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// maxNamings limits the references from a snapshot's position delete files to data files. Each reference takes 24 bytes.
const maxNamings = 2_000_000

// smallDeleteBytes is the size up to which a position delete file needs little memory while it is read.
const smallDeleteBytes = 256 << 10

var errTooManyNamings = refused("the files of position deletes name data files more than %d times; merge them with Spark's rewrite_position_delete_files", maxNamings)

// namedFiles describes the data files that one position delete file refers to.
type namedFiles struct {
	// hashes holds a hash of each data file's path. Collisions are harmless, because a rewrite compares the full paths.
	hashes []uint64
	// outsideBounds is true if the delete file contains a data file path that lies outside of the bounds in the delete file's manifest entry.
	outsideBounds bool
	// refused says why the delete file can't be read. It is nil if the file was read.
	refused error
}

// naming records that a position delete file deletes rows of the data file whose path has this hash.
type naming struct {
	hash    uint64
	deletes *scan.PositionFile
}

// positionIndex maps the path of a data file to the position delete files that contain this path.
type positionIndex struct {
	*deleteTargets
	namings []naming // sorted by hash
	// unread lists the delete files that could not be read. unreadable is the newest of these files, not counting ORC and Avro
	// files. A data file can be rewritten only if it is newer than that delete file.
	unread     []deleteKey
	unreadable *scan.PositionFile
}

// indexPositions builds an index of position delete files. It reads only the files that are not cached yet.
func (e *deleteTargets) indexPositions(ctx context.Context, store Store, files []scan.PositionFile) (*positionIndex, error) {
	var count atomic.Int64
	atOnce := smallReadsAtOnce
	if slices.ContainsFunc(files, func(f scan.PositionFile) bool { return f.Size > smallDeleteBytes }) {
		atOnce = readAtOnce
	}
	contents, err := parallel.Map(ctx, parallel.AtOnce(atOnce), files, func(ctx context.Context, f scan.PositionFile) (namedFiles, error) {
		if named, known := e.named[f.Path]; known {
			return named, nil
		}
		return e.readNames(ctx, store, &f, &count)
	})
	if err != nil {
		return nil, err
	}
	x := &positionIndex{deleteTargets: e}
	for i, named := range contents {
		f := &files[i]
		e.named[f.Path] = named
		for _, hash := range named.hashes {
			x.namings = append(x.namings, naming{hash, f})
		}
		if named.refused == nil {
			continue
		}
		x.unread = append(x.unread, keyOf(f.File))
		// An unreadable delete file may apply to any older data file. ORC and Avro files are exempt: their manifest
		// entries are trusted to say which data files they apply to, as in scan planning.
		if f.Format != "orc" && f.Format != "avro" && (x.unreadable == nil || f.Sequence > x.unreadable.Sequence) {
			x.unreadable = f
		}
	}
	slices.SortStableFunc(x.namings, func(a, b naming) int { return cmp.Compare(a.hash, b.hash) })
	return x, nil
}

func (e *deleteTargets) readNames(ctx context.Context, store Store, f *scan.PositionFile, count *atomic.Int64) (named namedFiles, err error) {
	hashes := map[uint64]bool{}
	err = rows.DeletedPaths(ctx, store, f.File, func(path []byte) error {
		if bytes.Compare(path, f.Lower) < 0 || f.Upper != nil && bytes.Compare(path, f.Upper) > 0 {
			named.outsideBounds = true
		}
		hash := maphash.Bytes(e.seed, path)
		if !hashes[hash] && count.Add(1) > maxNamings {
			return errTooManyNamings
		}
		hashes[hash] = true
		return nil
	})
	switch {
	case err == nil:
		named.hashes = slices.Collect(maps.Keys(hashes))
		return named, nil
	case errors.Is(err, ErrRefused) && !errors.Is(err, errTooManyNamings):
		return namedFiles{refused: err}, nil
	}
	return named, fmt.Errorf("delete file %s: %w", f.Path, err)
}

// apply adds to f the position delete files that name its path. It adds them even if f has a deletion vector, although
// the vector should already include their rows.
func (x *positionIndex) apply(s *source, f *liveFile) {
	if d := x.unreadable; d != nil && d.Sequence >= f.sequence {
		f.kept = unsafely("the delete file %s can't be read, and may have rows of any older data file: %v", d.Path, x.named[d.Path].refused)
	}
	hash := maphash.String(x.seed, f.File.Path)
	at, _ := slices.BinarySearchFunc(x.namings, hash, func(n naming, hash uint64) int { return cmp.Compare(n.hash, hash) })
	for ; at < len(x.namings) && x.namings[at].hash == hash; at++ {
		d := x.namings[at].deletes
		if d.Sequence < f.sequence {
			f.kept = unsafely("the delete file %s names %s, which is newer, so clients disagree on its rows; overwrite those rows", d.Path, f.File.Path)
		}
		if x.named[d.Path].outsideBounds {
			f.dispute(d.File, "the bounds of its paths")
		}
		f.Deletes = append(f.Deletes, d.File)
	}
	for _, d := range f.Deletes {
		switch {
		case d.Content != scan.PositionDeletes:
		case d.ReferencedFile != "" && d.ReferencedFile != f.File.Path:
			f.dispute(d, "its referenced data file")
		case d.SpecID != f.File.SpecID || !bytes.Equal(d.Partition, f.File.Partition) && s.hasLayout(d.SpecID):
			// Partition values are compared only if this package can rewrite the spec's manifests; see source.layout. Any other spec may use a
			// dropped column, and Java writes null as the partition value for such a column.
			f.dispute(d, "its partition")
		}
	}
}
