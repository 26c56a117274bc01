package maintenance

import (
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// noticeDeletes records whether rows or columns may have been deleted since the last check. If no deleted data waits for erasure, it restarts
// the countdown to the erasure deadline. So an old tag raises no alert unless data was deleted. noticeDeletes never changes ThroughMs, the
// time up to which erasure is verified.
func (m *maintained) noticeDeletes(t *iceberg.Table) {
	e := m.schedule.Erasure
	if e.GetWithinMs() == 0 {
		return
	}
	schema, last := t.Schema(nil), e.Checked
	fields, err := schema.TopFields()
	main, _ := t.CurrentSnapshotID()
	now := &state.ErasureCheck{
		SnapshotId: main, SequenceNumber: t.LastSequenceNumber(), SchemaId: int64(schema.ID()), DroppedFields: int64(t.LastColumnID() - countFields(fields)),
	}
	keepsColumns := now.DroppedFields == last.GetDroppedFields() && (now.DroppedFields == 0 || now.SchemaId == last.GetSchemaId())
	if e.Checked = now; err != nil || !keepsColumns || !onlyAppends(t, last, now) {
		e.DeletedMs = m.tx.NowMs()
	}
	if e.DeletedMs == 0 || e.DeletedMs < e.ThroughMs {
		e.SinceMs = m.tx.NowMs()
	}
}

// onlyAppends reports whether all snapshots between two checks still exist, follow each other on main, and remove no row.
func onlyAppends(t *iceberg.Table, from, to *state.ErasureCheck) bool {
	head, sequence := from.GetSnapshotId(), from.GetSequenceNumber()
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return false
		}
		if s.SequenceNumber <= from.GetSequenceNumber() && s.SequenceNumber > 0 {
			continue
		}
		follows := s.SequenceNumber == sequence+1 && (s.Parent() == head || (sequence == 0 && s.ParentID == nil))
		if !follows || (s.Operation != "append" && s.ChangesRows()) {
			return false
		}
		head, sequence = s.ID, s.SequenceNumber
	}
	return sequence == to.SequenceNumber && (head == to.SnapshotId || t.NextSnapshotOrdinal() == 0)
}

func countFields(fields []types.Field) (count int) {
	for _, f := range fields {
		if count += countFields(f.Type.Fields); f.ID > 0 {
			count++
		}
	}
	return count
}
