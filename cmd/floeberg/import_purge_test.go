package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestPurgeOfATrialImportIsHeld(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	trial, moved := l.table("trial"), l.table("moved")
	exists := func(file string) bool { _, err := os.Stat(strings.TrimPrefix(file, "file://")); return err == nil }
	l.want(importResults{"trial": "registered", "moved": "registered"})
	l.says(t, exitDone, "table drop sales.moved --purge --yes", "its purge is on hold")
	l.says(t, exitFailed, "table register sales.moved "+moved.file, "table undrop sales.moved", "--now")
	l.want(importResults{"trial": "present", "moved": "registered"})

	l.says(t, exitDone, "table drop sales.trial --purge --now --yes", "its purge is on hold")
	l.says(t, exitFailed, "table drop sales.trial --purge --now --yes", "imported", "--force")
	l.says(t, exitUsage, "table drop sales.trial --purge --force --yes", "--now")
	l.says(t, exitDone, "history update --release-purges", "no purge")
	_, status, _ := l.command(t, "cluster", "status")
	release := regexp.MustCompile(`table drop sales.trial .* --force`).FindString(status)
	if release == "" || strings.Contains(status, "sales.moved") || !exists(trial.file) || !exists(moved.file) {
		t.Fatalf("files of the source are gone, or the status is wrong: %s", status)
	}
	l.says(t, exitDone, release+" --yes")
	await.True(t, "the released purge", func() bool { return !exists(trial.file) })

	l.run(t, exitDone, append([]string{"import", "--fence", "--exclude", "sales.trial"}, l.from...)...)
	l.says(t, exitDone, "table drop sales.moved --purge --yes")
	await.True(t, "the purge of the fenced table", func() bool { return !exists(moved.file) })
}
