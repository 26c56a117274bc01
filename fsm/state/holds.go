package state

// HoldsMaintenance reports whether maintenance is paused by a restore or a recovery.
func (v *View) HoldsMaintenance(settings *MaintenanceSettings) bool {
	return settings.GetResumed() < v.History.Continued
}

// UsesMaintenance reports whether a pause matters: a warehouse has scheduled maintenance, or a table waits for a run.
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

// HoldsPurges reports whether a purge from before a restore or a recovery waits for an operator's release.
func (v *View) HoldsPurges() (held bool, _ error) {
	settings, _, err := v.HistorySettings()
	if err != nil || settings.GetPurgesReleased() >= v.History.Continued {
		return false, err
	}
	err = v.Scan(SpaceRange(SpaceWaitingPurge), func(_ []byte, value Value) bool {
		// An entry with a value was handed over, and has the revision of that instead of the drop's.
		held = value.Revision <= v.History.Continued || len(value.Data) > 0
		return !held
	})
	return held, err
}
