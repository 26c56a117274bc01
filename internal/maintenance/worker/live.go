package worker

import (
	"context"
	"path"
	"path/filepath"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

// liveFiles are the files that must not be deleted.
type liveFiles struct {
	worker *worker
	files  map[reach.Digest]struct{}
	// names holds the base names of the live files outside of the table's directories. A path outside the directories can still
	// refer to a file inside them, through a link or another mount point.
	names map[reach.Digest]struct{}
	known reach.Known
}

func (w *worker) newLiveFiles() *liveFiles {
	return &liveFiles{worker: w, files: map[reach.Digest]struct{}{}, names: map[reach.Digest]struct{}{}, known: reach.Known{}}
}

func (l *liveFiles) has(location string) bool {
	_, ok := l.files[reach.DigestOf(location)]
	if !ok && len(l.names) > 0 {
		_, ok = l.names[reach.DigestOf(path.Base(location))]
	}
	return ok
}

func (l *liveFiles) add(f reach.File) {
	if reach.Inside(l.worker.store.folders, f.Location) {
		l.files[reach.DigestOf(f.Location)] = struct{}{}
		return
	}
	l.names[reach.DigestOf(path.Base(f.Location))] = struct{}{}
	if local, ok := strings.CutPrefix(f.Location, "file://"); ok {
		if target, err := filepath.EvalSymlinks(local); err == nil {
			l.names[reach.DigestOf(filepath.Base(target))] = struct{}{}
		}
	}
}

// addTable adds all files of a table version, and calls visit for the files of its snapshots.
// It skips the manifest lists and manifests that it has already read.
func (l *liveFiles) addTable(ctx context.Context, t *table, visit func(reach.File)) error {
	snapshots, err := reach.AllSnapshots(t.meta)
	if err != nil {
		return err
	}
	if err := l.worker.newWalk(l.known).run(ctx, snapshots, func(f reach.File) { l.add(f); visit(f) }); err != nil {
		return err
	}
	statistics, err := t.meta.StatisticsFiles()
	if err != nil {
		return err
	}
	return visitNamed(append(statistics, metadataFiles(t.MetadataLocation, t.meta)...), l.add)
}

// addExpired adds the files of expired snapshots that still wait for their deletion.
func (l *liveFiles) addExpired(ctx context.Context, expired []*state.ExpiredFiles) error {
	return l.worker.walkExpired(ctx, expired, l.known, l.add)
}

// metadataFiles returns a table's current metadata file and those of its log.
func metadataFiles(current string, t *iceberg.Table) []string {
	files := []string{current}
	for _, e := range t.MetadataLog() {
		files = append(files, e.MetadataFile)
	}
	return files
}
