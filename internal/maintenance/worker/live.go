package worker

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// liveFiles are the files that must not be deleted.
type liveFiles struct {
	store *ownStore
	files map[digest]struct{}
	read  map[digest]bool // see walk
	force bool            // see snapshotRoots
}

func (r *run) newLiveFiles() *liveFiles {
	return &liveFiles{store: r.store, force: r.Force, files: map[digest]struct{}{}, read: map[digest]bool{}}
}

func (l *liveFiles) has(location string) bool {
	_, ok := l.files[digestOf(location)]
	return ok
}

func (l *liveFiles) add(f file) { l.files[digestOf(f.location)] = struct{}{} }

// addTable adds the files of a version of the table, and also gives those of its snapshots to visit. It reads only the
// lists and manifests that are new to it.
func (l *liveFiles) addTable(ctx context.Context, t *table, visit func(file)) error {
	var snapshots []iceberg.Snapshot
	for s, err := range t.meta.AllSnapshots() {
		if err != nil {
			return err
		}
		snapshots = append(snapshots, s)
	}
	w := &walk{store: l.store, read: l.read, visit: func(f file) { l.add(f); visit(f) }}
	if err := w.run(ctx, snapshotRoots(t.meta, snapshots, l.force)); err != nil {
		return err
	}
	statistics, err := t.meta.StatisticsFiles()
	if err != nil {
		return err
	}
	return l.addNamed(append(statistics, metadataFiles(t.MetadataLocation, t.meta)...))
}

// addExpired adds the files of expired snapshots that still wait. Other programs may have deleted some.
func (l *liveFiles) addExpired(ctx context.Context, expired []*state.ExpiredFiles) error {
	for _, e := range expired {
		if err := l.addNamed(e.Statistics); err != nil {
			return err
		}
	}
	return (&walk{store: l.store, read: l.read, lenient: true, visit: l.add}).run(ctx, expiredRoots(expired))
}

func (l *liveFiles) addNamed(locations []string) error {
	for _, location := range locations {
		path, err := canonical(location)
		if err != nil {
			return err
		}
		l.add(file{location: path})
	}
	return nil
}

func ignore(file) {}

// metadataFiles returns a table's current metadata file and those of its log.
func metadataFiles(current string, t *iceberg.Table) []string {
	files := []string{current}
	for _, e := range t.MetadataLog() {
		files = append(files, e.MetadataFile)
	}
	return files
}
