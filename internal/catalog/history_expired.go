package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// FilesOf returns the record that queues the manifest lists and manifests of removed snapshots for deletion.
func FilesOf(snapshots []iceberg.Snapshot, nowMs uint64) *state.ExpiredFiles {
	rec := &state.ExpiredFiles{ExpiredMs: nowMs}
	for _, s := range snapshots {
		if s.ManifestList != "" {
			rec.ManifestLists = append(rec.ManifestLists, s.ManifestList)
		}
		rec.Manifests = append(rec.Manifests, s.Manifests...)
	}
	return rec
}

// waitingFiles has the manifest lists and manifests of a table's expired snapshots that are still waiting for deletion. It maps each
// file to a precondition that fails once the deletion begins.
type waitingFiles map[string]*command.Precondition

func readWaitingFiles(v *state.View, tableID []byte) (waitingFiles, error) {
	waiting := waitingFiles{}
	for e, err := range state.All[state.ExpiredFiles](v, state.ExpiredFilesOf(tableID)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if e.Record.Deleting {
			continue
		}
		unchanged := command.KeyUnchanged(e.Key, e.Revision)
		for _, location := range slices.Concat(e.Record.ManifestLists, e.Record.Manifests) {
			waiting[location] = unchanged
		}
	}
	return waiting, nil
}

// The method "of" returns preconditions that hold only while a snapshot's files still exist. The result ok is false if the files may already
// have been deleted.
func (w waitingFiles) of(s iceberg.Snapshot) (unchanged []*command.Precondition, ok bool) {
	locations := s.Manifests
	if s.ManifestList != "" {
		locations = []string{s.ManifestList}
	}
	for _, location := range locations {
		unchanged = append(unchanged, w[location])
	}
	return unchanged, !slices.Contains(unchanged, nil)
}
