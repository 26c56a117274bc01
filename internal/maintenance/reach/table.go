package reach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

// maxSeen limits how many visited files a walk remembers, at about 50 bytes each. The walk remembers files to skip duplicates,
// because merged manifests list the same files many times. Files beyond the limit may be visited again.
const maxSeen = 1 << 20

// Table visits all files of the table t, including the files of its expired snapshots. location is the metadata file from which t
// was read. Table visits files in the same order as Snapshots does, and the metadata file last. If a file is damaged, Table still
// visits the snapshots' other files, but no statistics or metadata files.
func (w Walker) Table(ctx context.Context, location string, t *iceberg.Table, expired []*state.ExpiredFiles, visit func(File) error) error {
	snapshots, err := AllSnapshots(t)
	named, errNamed := t.StatisticsFiles()
	if err = cmp.Or(err, errNamed); err != nil {
		return fmt.Errorf("metadata file %s: %w", location, err)
	}
	seen, damaged := map[Digest]struct{}{}, false
	visitOnce := func(f File) error {
		id := DigestOf(f.Location)
		if _, twice := seen[id]; twice && f.Damage == nil {
			return nil
		}
		if damaged = damaged || f.Damage != nil; len(seen) < maxSeen {
			seen[id] = struct{}{}
		}
		return visit(f)
	}
	if err := w.Snapshots(ctx, append(snapshots, ExpiredSnapshots(expired)...), visitOnce); err != nil || damaged {
		return err
	}

	for _, e := range expired {
		named = append(named, e.Statistics...)
	}
	for _, statistics := range named {
		if err := visitOnce(w.fileAt(statistics, HeightLeaf)); err != nil {
			return err
		}
	}
	logs, err := w.metadataLogs(ctx, location, t)
	if err != nil {
		return err
	}
	height := heightMetadata
	for _, log := range slices.Backward(logs) {
		for _, old := range log {
			if old.MetadataFile == location {
				continue
			}
			if err := visitOnce(w.fileAt(old.MetadataFile, height)); err != nil {
				return err
			}
		}
		height++
	}
	return visit(w.fileAt(location, height))
}

// metadataLogs returns the metadata logs of a table, the newest first. A log lists only the most recent metadata files.
// The oldest of these files contains the next older log.
func (w Walker) metadataLogs(ctx context.Context, location string, t *iceberg.Table) (logs [][]iceberg.MetadataLogEntry, err error) {
	followed := map[string]bool{location: true}
	for log := t.MetadataLog(); len(log) > 0; {
		logs = append(logs, log)
		oldest := w.fileAt(log[0].MetadataFile, heightMetadata)
		if oldest.Outside || followed[oldest.Location] {
			break
		}
		followed[oldest.Location] = true
		old, err := ReadMetadata(ctx, w.Store, oldest.Location)
		if _, damaged := errors.AsType[*Damage](err); err != nil && !damaged && !errors.Is(err, storage.ErrNotFound) {
			return nil, err
		}
		if err != nil || old.UUID() != t.UUID() {
			break
		}
		log = old.MetadataLog()
	}
	return logs, nil //nolint:nilerr // an old file that is missing or unreadable ends the chain
}
