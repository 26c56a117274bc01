// Package todo lists the steps that are left to an operator after a recovery or a restore.
package todo

import "github.com/floeberg/floeberg/fsm/state"

// Drill is the only step after a restore drill: it asks the operator to remove the drill cluster.
const Drill = "this cluster is a restore drill: it is read only, deletes no files and writes no backups; afterwards, stop it and delete its data directories"

// CheckAdminKey reminds the operator after each restore that the first admin key is still valid.
const CheckAdminKey = "this cluster's first admin key stays valid, even if the old cluster had revoked or ignored it: check floeberg key list"

// FirstBackup returns a reminder for the operator to note the cluster's new id and create a backup.
func FirstBackup(clusterID string) string {
	return "backups have the new cluster id " + clusterID + ": write it down for --cluster-id; with a backup store, run floeberg backup create"
}

// List returns the operator's remaining steps for a restored or recovered state, one line each. The parameter from is the id of the
// source cluster.
func List(v *state.View, from string) ([]string, error) {
	own, _, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	if own.GetDrill() {
		return []string{Drill}, nil
	}
	settings, _, err := v.MaintenanceSettings()
	if err != nil {
		return nil, err
	}
	held, err := v.HoldsPurges()
	if err != nil {
		return nil, err
	}
	steps := []string{}
	if held || v.HoldsMaintenance(settings) {
		steps = append(steps, "purges and maintenance are on hold: if the old cluster is permanently gone and nobody needs the files of lost commits, run floeberg cluster activate")
	}
	if id := own.GetId(); id != from {
		steps = append(steps,
			"tokens of the old cluster are invalid: restart the clients that don't get a new one with their API key",
			FirstBackup(id))
	}
	return steps, nil
}
