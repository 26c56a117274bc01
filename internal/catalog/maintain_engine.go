package catalog

import (
	"context"
	"strconv"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/engine"
)

// HandOver calls compact with the table's current name. It then adds the files replaced by the new snapshots to
// the result. It returns a reason if maintenance must not change the table.
func (r *Run) HandOver(ctx context.Context, result *state.JobResult, compact func(engine.Table)) (refused string, err error) {
	var before, after *iceberg.Table
	err = r.read(ctx, func(p *plan, m *maintained) (err error) { before, err = r.admit(p, m, true); return err })
	if err != nil {
		return refusalOf(err)
	}
	compact(engine.Table{Namespace: r.name.Namespace, Name: r.name.Name, Sorted: before.HasSortOrder()})
	err = r.read(ctx, func(p *plan, m *maintained) (err error) {
		after, err = p.cache.Table(p.View, m.table.record.Id, m.table.revision)
		return err
	})
	if err != nil {
		return refusalOf(err)
	}
	earlier := map[int64]bool{}
	for s, err := range before.AllSnapshots() {
		if err != nil {
			return refusalOf(metadata.Refusal(err))
		}
		earlier[s.ID] = true
	}
	for s, err := range after.AllSnapshots() {
		if err != nil {
			return refusalOf(metadata.Refusal(err))
		}
		if earlier[s.ID] || s.Operation != "replace" {
			continue
		}
		summary := after.SnapshotSummary(s.ID)
		for name, sum := range map[string]*int64{
			"deleted-data-files": &result.FilesBefore, "removed-files-size": &result.BytesBefore, "added-data-files": &result.FilesAfter, "added-files-size": &result.BytesAfter,
		} {
			n, _ := strconv.ParseInt(summary[name], 10, 64) // a summary leaves out zeros
			*sum += n
		}
	}
	return "", nil
}
