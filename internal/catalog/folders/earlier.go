package folders

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Limits of the search for a table's earlier paths.
const (
	// maxEarlierFiles and maxEarlierBytes limit the total number and size of the metadata files that one search reads.
	maxEarlierFiles, maxEarlierBytes = 1000, 160 << 20
	// maxFilesOfLog and maxBytesOfLog bound the files that are read from one metadata log. If a log is larger, only a sample of its files is read.
	maxFilesOfLog, maxBytesOfLog = 100, 16 << 20
	// earlierAtOnce is how many files are read at the same time.
	earlierAtOnce = 8
)

// EarlierPaths returns the paths that a table has used for its files and has not released since, the oldest first. It takes the paths
// from the table's older metadata files, and from the locations of the table's manifest lists. It ignores the locations of the files
// listed in manifests, because those files may belong to another table.
func EarlierPaths(ctx context.Context, f *metadata.Files, wh *Warehouse, t *iceberg.Table) ([]iceberg.NamedLocation, error) {
	var found []iceberg.NamedLocation
	var known Folders // also the released ones
	add := func(n iceberg.NamedLocation, released bool) {
		folder, err := storepath.CanonicalFile(n.Location)
		if err != nil || len(found) == maxFolders || slices.Contains(known.Locations(), folder) {
			return
		}
		known = append(known, Folder{Location: folder})
		if !released {
			found = append(found, n)
		}
	}
	for _, n := range t.Paths() {
		add(n, false)
	}
	for oldest, files, bytes := t, 0, 0; oldest != nil && files < maxEarlierFiles && bytes < maxEarlierBytes; {
		each := metadata.Size(oldest.Pieces(false))
		versions, next, err := pathsInLog(ctx, f, wh, oldest, each, t)
		if err != nil {
			return nil, err
		}
		for _, paths := range slices.Backward(versions) {
			for _, path := range paths {
				add(path.NamedLocation, path.released)
			}
		}
		oldest, files, bytes = next, files+len(versions), bytes+len(versions)*each
	}
	named, err := t.Locations()
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	// The metadata files of an earlier location may be gone. In that case, assume that the table used the default folders there.
	for _, n := range slices.Backward(named) {
		list, _ := storepath.CanonicalFile(n.Location)
		folder := list[:max(0, strings.LastIndexByte(list, '/'))]
		location, ok := strings.CutSuffix(folder, "/metadata")
		if !ok || n.Field != "manifest-list" || known.Contain(folder) {
			continue
		}
		for _, folder := range []string{location + "/metadata", location + "/data"} {
			_, released := t.Property(PropReleased + folder)
			add(iceberg.NamedLocation{Field: n.Field, Location: folder}, released)
		}
	}
	slices.Reverse(found)
	return found, nil
}

// earlierPath is a path of an older version of a table.
type earlierPath struct {
	iceberg.NamedLocation
	// released is true if the table has released the path after that version.
	released bool
}

func pathsOfVersion(old, current *iceberg.Table) (paths []earlierPath) {
	for _, n := range outermost(old.Paths()) {
		folder, _ := storepath.CanonicalFile(n.Location)
		then, _ := old.Property(PropReleased + folder)
		now, released := current.Property(PropReleased + folder)
		paths = append(paths, earlierPath{n, released && now != then})
	}
	return paths
}

// pathsInLog reads the files in the metadata log of t, and returns the paths that each file names. fileBytes is the estimated size of
// one file. The result oldest is the parsed content of the oldest file, or nil if that file can't be used.
func pathsInLog(
	ctx context.Context, f *metadata.Files, wh *Warehouse, t *iceberg.Table, fileBytes int, current *iceberg.Table,
) (versions [][]earlierPath, oldest *iceberg.Table, err error) {
	log := t.MetadataLog()
	step := 1 + max(len(log)*fileBytes/maxBytesOfLog, (len(log)-1)/maxFilesOfLog)
	sampled := slices.Collect(slices.Chunk(log, step))
	versions = make([][]earlierPath, len(sampled))
	err = parallel.Each(ctx, parallel.AtOnce(earlierAtOnce), sampled, func(ctx context.Context, i int, entries []iceberg.MetadataLogEntry) error {
		if _, err := wh.ConfineFile(entries[0].MetadataFile); err != nil {
			return nil //nolint:nilerr // a file out of reach is like one that is gone
		}
		old, err := f.ReadEarlier(ctx, wh.Name, entries[0].MetadataFile, current.UUID())
		if old != nil {
			versions[i] = pathsOfVersion(old, current)
		}
		if i == 0 {
			oldest = old
		}
		return err
	})
	return versions, oldest, err
}
