package state

// HoldsMaintenance reports whether maintenance is paused by a restore or a recovery.
func (v *View) HoldsMaintenance(settings *MaintenanceSettings) bool {
	return settings.GetResumed() < v.History.Continued
}

// UsesMaintenance reports whether any warehouse has scheduled maintenance, or any table waits for a run. If not, pausing
// maintenance has no effect.
func (v *View) UsesMaintenance() (bool, error) {
	for e, err := range All[Warehouse](v, SpaceRange(SpaceWarehouse)) {
		if err != nil || e.Record.Maintenance != "" {
			return err == nil, err
		}
	}
	for _, space := range []Space{SpaceMaintenanceDue, SpaceTableChanged} {
		if empty, err := v.Empty(SpaceRange(space)); err != nil || !empty {
			return err == nil, err
		}
	}
	return false, nil
}

// HoldsPurges reports whether purges are paused. Purges are paused after a restore, after a recovery, and after a revert of the machines to
// older disk images. They stay paused until an operator releases them.
func (v *View) HoldsPurges() (bool, error) {
	settings, _, err := v.HistorySettings()
	return settings.GetPurgesReleased() < v.History.Continued, err
}

// IsDrill reports whether this cluster is a restore drill, which is a trial restore of another cluster's backup. A drill must not change any
// warehouse or the backup store.
func (v *View) IsDrill() (bool, error) {
	own, _, err := v.Cluster()
	return own.GetDrill(), err
}
