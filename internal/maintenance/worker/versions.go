package worker

import (
	"cmp"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

// ownVersions is this catalog's line of a table's metadata files.
type ownVersions struct {
	meta *iceberg.Table
	// current is the canonical location of the newest file, and oldest the version of the oldest one in the metadata log.
	current string
	oldest  int
	// replacedMs has the current and the logged files, each with the time of the next one.
	replacedMs map[string]int64
	// quiet has the snapshots after which only maintenance has committed to main.
	quiet map[int64]bool
}

func newOwnVersions(t *table) *ownVersions {
	own := &ownVersions{meta: t.meta, oldest: t.meta.OldestMetadataVersion(t.MetadataLocation), replacedMs: map[string]int64{}, quiet: map[int64]bool{}}
	own.current, _ = storage.CanonicalObject(t.MetadataLocation) // a file without such a form is in no listing
	own.replacedMs[own.current] = t.NowMs
	nextMs := t.meta.LastUpdatedMs()
	for _, e := range slices.Backward(t.meta.MetadataLog()) {
		location, _ := storage.CanonicalObject(e.MetadataFile)
		own.replacedMs[location], nextMs = nextMs, e.TimestampMs
	}
	for id, ok := t.meta.CurrentSnapshotID(); ok && !own.quiet[id]; {
		own.quiet[id] = true
		s, found := t.meta.Snapshot(id)
		id, ok = s.Parent(), found && s.ParentID != nil && isMaintenance(t.meta, id)
	}
	return own
}

func isMaintenance(t *iceberg.Table, snapshot int64) bool {
	return t.SnapshotSummary(snapshot)[iceberg.MaintenanceKey] != ""
}

// suspects returns the listed metadata files that are worth reading, the newest first. Files that have left the metadata log are
// many. Of these it has only the oldest, those whose version occurs twice, and those that are about to be deleted.
func (own *ownVersions) suspects(listed []storage.Object, toDelete func(storage.Object) bool) (suspects []storage.Object) {
	listed = slices.SortedFunc(slices.Values(listed), func(a, b storage.Object) int {
		return cmp.Compare(iceberg.MetadataVersion(a.Location), iceberg.MetadataVersion(b.Location))
	})
	versions := map[int]int{}
	for _, o := range listed {
		versions[iceberg.MetadataVersion(o.Location)]++
	}
	for i, o := range listed {
		version := iceberg.MetadataVersion(o.Location)
		if _, logged := own.replacedMs[o.Location]; !logged && (i == 0 || version < 0 || version >= own.oldest || versions[version] > 1 || toDelete(o)) {
			suspects = append(suspects, o)
		}
	}
	slices.SortStableFunc(suspects, func(a, b storage.Object) int { return b.Modified.Compare(a.Modified) })
	return suspects
}

// isForked reports whether another catalog seems to have written a version of the table. It accepts an earlier version, and
// the file of a commit that has failed or is under way. recent says that the file is new enough for the latter.
func (own *ownVersions) isForked(other *iceberg.Table, recent bool) bool {
	log := other.MetadataLog()
	if len(log) == 0 {
		return false
	}
	parent, _ := storage.CanonicalObject(log[len(log)-1].MetadataFile)
	replacedMs, logged := own.replacedMs[parent]
	switch {
	case !logged:
		return other.LastUpdatedMs() > own.meta.LastUpdatedMs() && !recent || own.oldest >= 0 && iceberg.MetadataVersion(parent) >= own.oldest
	case other.LastUpdatedMs() > replacedMs+commitTime.Milliseconds(): // No node of this catalog builds on so old a version.
		return true
	}
	// A client repeats a commit that has failed. The commits of maintenance are no such repetition.
	return !recent && (parent == own.current || own.addsToQuiet(other))
}

// addsToQuiet reports whether a version has a client's snapshot that this catalog lacks, and no client has followed here.
func (own *ownVersions) addsToQuiet(other *iceberg.Table) bool {
	id, ok := other.CurrentSnapshotID()
	s, _ := other.Snapshot(id)
	_, known := own.meta.Snapshot(id)
	return ok && !known && !own.quiet[id] && !isMaintenance(other, id) && own.quiet[s.Parent()]
}
