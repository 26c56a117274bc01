package maintenance

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// keptFiles are the unused files that a run has kept for other tables. They are recorded as orphans, so that the search for orphans repeats
// even if the table is idle.
type keptFiles struct {
	digests []byte
	// uncertain is true if some files were kept only because another table can't be read.
	uncertain bool
}

func (k *keptFiles) add(files []string, uncertain bool) {
	for _, file := range files[:min(len(files), worker.MaxOrphans-len(k.digests)/reach.DigestBytes)] {
		id := reach.DigestOf(file)
		k.digests, k.uncertain = append(k.digests, id[:]...), k.uncertain || uncertain
	}
}

// addTo adds the files to a record of orphans. They may outnumber the table's files, as after a compaction, so the record waives that guard.
func (k *keptFiles) addTo(rec *state.OrphanFiles) {
	waived := string(worker.GuardMostFilesUnused)
	if len(rec.Digests) == 0 {
		rec.Ignored = nil
	}
	// An operator's override covers only the files that are recorded already. The next search finds the kept files again, if they have a writer's name.
	if len(k.digests) == 0 || slices.ContainsFunc(rec.Ignored, func(guard string) bool { return guard != waived }) {
		return
	}
	rec.Digests = slices.Concat(rec.Digests, k.digests)
	rec.Digests = rec.Digests[:min(len(rec.Digests), worker.MaxOrphans*reach.DigestBytes)]
	if !k.uncertain {
		rec.Ignored = []string{waived}
	}
}

// readKept returns the files in a table's record of orphans, if keptFiles.addTo has waived a guard for them. It returns none otherwise.
func readKept(v *state.View, tableID []byte) (map[reach.Digest]bool, error) {
	rec, err := v.OrphanFiles(tableID)
	if err != nil || !slices.Equal(rec.Ignored, []string{string(worker.GuardMostFilesUnused)}) {
		return nil, err
	}
	files := map[reach.Digest]bool{}
	for id := range slices.Chunk(rec.Digests, reach.DigestBytes) {
		files[reach.Digest(id)] = true
	}
	return files, nil
}

// recordKept plans to add the files that an expiry has kept to the table's record of orphans.
func (m *maintained) recordKept(kept *keptFiles) error {
	if len(kept.digests) == 0 {
		return nil
	}
	rec, err := m.tx.View.OrphanFiles(m.id)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if rec.FoundMs == 0 {
		rec.FoundMs = m.tx.NowMs()
	}
	kept.addTo(rec)
	return m.tx.Put(state.OrphanFilesKey(m.id), rec)
}
