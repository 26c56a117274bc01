package ui

import (
	"fmt"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/ops/backup"
)

const backupsPath = "/ui/backups"

func (c *console) backups(r *request) (templ.Component, error) { return r.backupList("") }

// backupList returns the page of backups, below the refusal of a form if there is one.
func (r *request) backupList(refusal string) (templ.Component, error) {
	list, err := client.Call(r.Context(), r.api, management.OpListBackups.With(pageQuery(r.FormValue("page"), pageSize)))
	if err != nil {
		return nil, err
	}
	work, err := client.Call(r.Context(), r.api, management.OpListBackupOperations)
	if err != nil {
		return nil, err
	}
	return backupsPage(r, list, work.Operations, refusal), nil
}

// startBackup creates a backup, or verifies the backup whose id is in the form. The list of backups then shows the progress.
func (c *console) startBackup(r *request) (templ.Component, error) {
	op := management.OpCreateBackup
	if id := r.PostFormValue("verify"); id != "" {
		op = management.OpVerifyBackup.At(id)
	}
	if _, err := client.Call(r.Context(), r.api, op); err != nil {
		refusal, err := refused(err)
		if err != nil {
			return nil, err
		}
		return r.backupList(refusal)
	}
	return nil, redirect(backupsPath + "?follow=yes")
}

// latest describes the state of the newest operation of a kind. If id is not empty, only operations on that backup count.
func latest(all []management.BackupOperation, kind backup.Kind, id string) string {
	for _, op := range all {
		switch {
		case op.Kind != kind || id != "" && op.Backup != id:
		case op.Error != nil:
			return "failed: " + *op.Error
		case op.FinishedAt != nil:
			return "done " + since(*op.FinishedAt)
		default:
			return strings.TrimSpace(fmt.Sprintf("%s %s %s", op.Status, op.Phase, bytesOf(new(uint64(op.BytesDone)))))
		}
	}
	return ""
}

func since(t time.Time) string {
	seconds := time.Since(t).Seconds()
	return ageOf(&seconds)
}

// abandonedNote returns a note to show after a backup's id if the backup is abandoned, and "" otherwise. A backup becomes abandoned if all machines
// are reverted to disk images; see docs/backup.md.
func abandonedNote(b *management.Backup) string {
	if b.Abandoned {
		return " abandoned by a revert"
	}
	return ""
}

// restoreCommand returns the command that restores the cluster to which b belongs. The argument target selects the state to restore.
func restoreCommand(b *management.Backup, target string) string {
	return "floeberg backup restore --cluster-id " + b.ClusterID + " " + target
}
