package state

import (
	"bytes"
	"encoding/binary"
)

// TaskKindMaintain is the kind of task that runs the maintenance of one table, such as compaction and snapshot expiry.
const TaskKindMaintain = "maintain"

// TaskKindMeasure is the kind of task that measures the storage of the tables in a warehouse or below a namespace.
const TaskKindMeasure = "measure"

// MaintenanceSettingsKey returns the key of the MaintenanceSettings.
func MaintenanceSettingsKey() []byte { return []byte{byte(SpaceMaintenance)} }

// MaintenanceSettings returns the settings and their revision, which is 0 if there are none.
func (v *View) MaintenanceSettings() (*MaintenanceSettings, uint64, error) {
	rec := &MaintenanceSettings{}
	revision, _, err := load(v, MaintenanceSettingsKey(), rec)
	return rec, revision, err
}

// MaintenanceKey returns the key of a table's TableMaintenance.
func MaintenanceKey(tableID []byte) []byte { return append(MaintenanceSettingsKey(), tableID...) }

// MaintainedTables returns the range of all TableMaintenance records.
func MaintainedTables() KeyRange {
	return KeyRange{Start: MaintenanceKey([]byte{0}), End: SpaceRange(SpaceMaintenance).End}
}

// TableMaintenance returns a table's maintenance record and the record's revision. If the table has no such record, the revision is 0.
func (v *View) TableMaintenance(tableID []byte) (*TableMaintenance, uint64, error) {
	rec := &TableMaintenance{}
	revision, _, err := load(v, MaintenanceKey(tableID), rec)
	return rec, revision, err
}

// TableChangedKey returns the key that marks a table as changed. The value under the key is a KnownName record, which holds the table's name.
func TableChangedKey(tableID []byte) []byte {
	return append([]byte{byte(SpaceTableChanged)}, tableID...)
}

// TableIDIn returns the id in a MaintenanceKey or a TableChangedKey.
func TableIDIn(key []byte) []byte { return bytes.Clone(key[1:]) }

// MaintenanceDueKey returns the key of a table's entry in the maintenance schedule.
func MaintenanceDueKey(dueMs uint64, tableID []byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{byte(SpaceMaintenanceDue)}, dueMs), tableID...)
}

// MaintenanceDueBy returns the range of the schedule's entries that are due by timeMs.
func MaintenanceDueBy(timeMs uint64) KeyRange {
	return KeyRange{Start: []byte{byte(SpaceMaintenanceDue)}, End: MaintenanceDueKey(timeMs+1, nil)}
}

// MaintenanceDue returns the parts of a MaintenanceDueKey.
func MaintenanceDue(key []byte) (dueMs uint64, tableID []byte, err error) {
	if len(key) <= 1+8 || Space(key[0]) != SpaceMaintenanceDue {
		return 0, nil, ErrBadKey
	}
	return binary.BigEndian.Uint64(key[1:]), bytes.Clone(key[1+8:]), nil
}

// MaintenanceSweepKey returns the key of a warehouse's MaintenanceSweep. A sweep rechecks which maintenance each table of the warehouse needs.
// Writing an empty value to this key starts a sweep.
func MaintenanceSweepKey(warehouse string) []byte {
	return KeyIn(MaintenanceSweeps(), warehouse)
}

// MaintenanceSweeps returns the range of all sweeps, sorted by the names of their warehouses.
func MaintenanceSweeps() KeyRange { return SpaceRange(SpaceMaintenanceSweep) }

// TablesIn returns the range of all tables of a warehouse.
func TablesIn(warehouse string) KeyRange {
	return prefixRange(appendName([]byte{byte(SpaceTable)}, warehouse))
}

// The kinds of a table's entries in SpaceUnusedFiles.
const (
	unusedOrphans = 0x00
	unusedExpired = 0x01
)

// UnusedFilesOf returns the range of a table's OrphanFiles and ExpiredFiles.
func UnusedFilesOf(tableID []byte) KeyRange { return prefixRange(unusedFiles(tableID)) }

func unusedFiles(tableID []byte) []byte { return append([]byte{byte(SpaceUnusedFiles)}, tableID...) }

// OrphanFilesKey returns the key of a table's OrphanFiles.
func OrphanFilesKey(tableID []byte) []byte { return append(unusedFiles(tableID), unusedOrphans) }

// OrphanFiles returns the record of the unused files that a maintenance run found for a table. If there is no such record, it returns an empty
// one.
func (v *View) OrphanFiles(tableID []byte) (*OrphanFiles, error) {
	rec := &OrphanFiles{}
	_, _, err := load(v, OrphanFilesKey(tableID), rec)
	return rec, err
}

// ExpiredFilesKey returns the key of an ExpiredFiles.
func ExpiredFilesKey(tableID []byte, expiredMs, revision uint64) []byte {
	key := binary.BigEndian.AppendUint64(append(unusedFiles(tableID), unusedExpired), expiredMs)
	return binary.BigEndian.AppendUint64(key, revision)
}

// ExpiredFilesOf returns the range of a table's ExpiredFiles, the oldest first.
func ExpiredFilesOf(tableID []byte) KeyRange {
	return prefixRange(append(unusedFiles(tableID), unusedExpired))
}

// ExpiredFiles returns a table's ExpiredFiles records, the oldest first. Each record references the files that one snapshot expiry or undo
// removed from the table.
func (v *View) ExpiredFiles(tableID []byte) (all []*ExpiredFiles, err error) {
	for e, err := range All[ExpiredFiles](v, ExpiredFilesOf(tableID)) {
		if err != nil {
			return nil, err
		}
		all = append(all, e.Record)
	}
	return all, nil
}
