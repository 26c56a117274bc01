package maintenance

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// maintained is a table together with its maintenance record. It is valid only during one read, or during one attempt at a change.
type maintained struct {
	tx *catalog.Tx
	*catalog.StoredTable
	*scheduled
}

func (m *maintained) metadata() (*iceberg.Table, error) {
	t, err := m.tx.EffectiveMetadata(m.StoredTable)
	if err != nil {
		return nil, err
	}
	return m.withoutReaderHold(t), nil
}

// scheduled is a table's maintenance record, as read from one view of the state. If the table has no record yet, the field revision is 0.
type scheduled struct {
	id       []byte
	schedule *state.TableMaintenance
	revision uint64
}

func readScheduled(v *state.View, id []byte) (*scheduled, error) {
	rec, revision, err := v.TableMaintenance(id)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return &scheduled{id, rec, revision}, nil
}

// save writes the record with the time of the next run. A dueMs of 0 schedules no run.
func (s *scheduled) save(p *ledger.Plan, dueMs uint64) error {
	if s.schedule.DueMs != dueMs {
		if s.schedule.DueMs != 0 {
			p.Write(command.DeleteKey(state.MaintenanceDueKey(s.schedule.DueMs, s.id)))
		}
		if s.schedule.DueMs = dueMs; dueMs != 0 {
			p.Write(command.PutValue(state.MaintenanceDueKey(dueMs, s.id), nil))
		}
	}
	p.Require(command.KeyUnchanged(state.MaintenanceKey(s.id), s.revision))
	return p.Put(state.MaintenanceKey(s.id), s.schedule)
}

// running returns the unfinished task of the table, or nil.
func (s *scheduled) running(v *state.View) (*state.Task, error) {
	task, _, ok, err := v.Task(s.schedule.TaskId)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok || task.FinishedMs != 0 {
		return nil, nil
	}
	return task, nil
}

// scheduledParts returns the parts that are switched on for a table.
func (m *maintained) scheduledParts() ([]worker.Part, error) {
	t, err := m.metadata()
	if err != nil {
		return nil, err
	}
	return partsOf(m.tx, m.Name.Namespace, t)
}

func partsOf(tx *catalog.Tx, namespace catalog.Namespace, t *iceberg.Table) ([]worker.Part, error) {
	text, err := tx.ScheduledParts(namespace, t)
	if err != nil {
		return nil, err
	}
	parts, err := worker.ParseParts(text)
	if err != nil {
		return nil, skip("the property %s is invalid: %v", catalog.PropMaintenance, err)
	}
	if t.HasRetention() { // Row retention does not depend on the parts setting, which can be inherited or set by a writer.
		parts = slices.Insert(parts, 0, worker.Retain)
	}
	return parts, nil
}

// deletion builds the deletion.Request for maintenance. It omits the check for commits of other catalogs, which the
// worker performs.
func (m *maintained) deletion(t *iceberg.Table) deletion.Request {
	return deletion.Request{Warehouse: m.tx.Warehouse.Name, Table: m.Record, Maintenance: true, Registered: deletion.WasRegistered(m.Record, t)}
}

// exemption returns a refusal if the table is exempt from all maintenance. It ignores a cluster-wide pause, during
// which tables stay in the schedule.
func (m *maintained) exemption(t *iceberg.Table) error { return m.refusal(t, false) }

// refusal returns the reason why maintenance must skip the table, or nil. If cleanup is true, it also checks the holds
// that block only expiry and orphan removal.
func (m *maintained) refusal(t *iceberg.Table, cleanup bool) error {
	req := m.deletion(t)
	req.Cleanup = cleanup
	switch hold, err := deletion.Check(m.tx.View, req); {
	case err != nil:
		return skip("%s", ledger.MessageOf(err))
	case m.Record.Source != nil:
		return skip("the table is a clone, which shares the files of its source")
	case t.UsesEncryption():
		return skip("%s", t.EncryptionReason())
	case t.HasKafkaSegments():
		return skip("the table is Kafka's tiered storage, whose brokers read its files by path")
	case hold == nil || hold.Scope() == deletion.ClusterScope:
		return nil
	case hold.Code == deletion.NotAdopted:
		return skipAs(hold.Code, hold.Reason+"; if none does, run floeberg table maintain --adopt")
	default:
		return skipAs(hold.Code, hold.Reason)
	}
}

// soleFolders returns the table's own directories, in which maintenance may read, write and delete. It returns a refusal if another table
// shares the table's location.
func (m *maintained) soleFolders() ([]string, error) {
	rec := m.Record
	switch shared, err := m.tx.Folders.IsShared(rec.Location, rec.Id); {
	case err != nil:
		return nil, err
	case shared:
		return nil, skip("another table has files in the table's location; floeberg cluster status names it")
	}
	own, err := m.tx.Folders.Own(rec)
	return own.Locations(), err
}
