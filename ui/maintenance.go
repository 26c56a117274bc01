package ui

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const (
	maintenancePath = tasksPath + "/maintenance"
	maintainPath    = tablePath + "/maintain"
	// shownRuns limits the rows in the lists of skipped tables, affected tables and storage prefixes.
	shownRuns = 20
)

// maintenancePart is one kind of work in a maintenance run. Before the user starts that work, the console shows the text in the field
// "consequence".
type maintenancePart struct{ name, consequence string }

var maintenanceParts = []maintenancePart{
	{"compact", "Small data files become large ones, without their deleted rows. The rows stay the same."},
	{"manifests", "Small manifests are merged."},
	{"expire", "Snapshots that are older than the table's properties allow, five days by default, are removed permanently. Their files are deleted after a delay."},
	{"orphans", "Files in the table's directory that are unused and older than three days are deleted, if a later run finds them too."},
}

var outcomeTones = map[string]string{"done": "good", "partial": "warn", "skipped": "warn", "failed": "bad"}

func (c *console) maintenance(r *request) (templ.Component, error) {
	status, err := client.Call(r.Context(), r.api, management.OpShowMaintenance)
	return maintenancePage(r, status), err
}

// maintainLink returns the address of the confirmation page for running some parts of maintenance on a table.
func maintainLink(at place, only []string) string {
	return at.link(maintainPath, at.name) + "&" + url.Values{"only": only}.Encode()
}

// maintain shows a confirmation page for running maintenance on a table. A POST starts the run, and the page then follows the run's task.
func (c *console) maintain(r *request) (templ.Component, error) {
	at, err := r.place(2)
	if err != nil {
		return nil, err
	}
	s := &subject{place: at}
	if id := r.FormValue("task"); id != "" {
		task, err := client.Call(r.Context(), r.api, management.OpShowMaintenanceTask.In(at.warehouse).Of(at.name).At(id))
		return runPage(r, s, task), err
	}
	only := r.Form["only"]
	effective, _ := effectiveProperties(r, at) // On error, the page doesn't offer to confirm a retention rule.
	parts, unconfirmed := slices.Clone(maintenanceParts), ""
	if rule := effective.Retention; rule != nil {
		parts = slices.Insert(parts, 0, maintenancePart{"retain", "Old partitions are removed by the table's row retention: " + rule.Summary()})
		if rule.NeedsConfirmation && len(only) == 0 {
			unconfirmed = fmt.Sprintf("%dd by %s", rule.Days, rule.Column)
		}
	}
	if confirmed := r.PostFormValue("expired"); confirmed != "" && confirmed != unconfirmed {
		s.refusal = "Nothing was removed. The row retention has changed since you opened the page."
	} else if r.Method == http.MethodPost {
		run := management.MaintainTable{Only: only, DryRun: r.PostForm.Has("dry")}
		if confirmed != "" {
			run.Only, run.Ignore = []string{"retain"}, []string{"expired-rows"}
		}
		task, err := client.Send(r.Context(), r.api, management.OpMaintainTable.In(at.warehouse).Of(at.name), run)
		if err == nil {
			return nil, redirect(at.link(maintainPath, at.name) + "&task=" + task.ID)
		}
		if s.refusal, err = refused(err); err != nil {
			return nil, err
		}
	}
	parts = slices.DeleteFunc(parts, func(p maintenancePart) bool { return len(only) > 0 && !slices.Contains(only, p.name) })
	return maintainPage(r, s, parts, unconfirmed), nil
}

func tableOf(run *management.MaintenanceRun) string {
	return client.Name(append(slices.Clip(run.Namespace), run.Name)).String()
}

// amountOf returns a number of files with their size.
func amountOf(files, bytes int64) string {
	if files == 0 && bytes > 0 { // the estimate of a dry run
		return "about " + sizeOf(bytes)
	}
	if files == 0 {
		return "–"
	}
	return grouped(uint64(files)) + " (" + bytesOf(new(uint64(bytes))) + ")"
}

// stepOf says what a run does now. A task that has ended keeps its last step and its last error, so its status comes first.
func stepOf(t *management.Task) string {
	switch {
	case t.Status == "cancelled":
		return "The task was cancelled."
	case t.Status == "done" && slices.ContainsFunc(t.Results, func(r management.MaintenanceResult) bool { return r.Outcome == "failed" }):
		return "The task has ended, but a part has failed."
	case t.Status == "done":
		return "The task is done."
	case t.LastError != nil && t.Node == nil:
		return "Waiting for a retry after: " + *t.LastError
	}
	return cmp.Or(t.Step, "The task is "+t.Status+".")
}

// resultColumns returns the columns of a run's results.
func resultColumns(t *management.Task) []string {
	if t.DryRun {
		return []string{"Part", "Outcome", "#Would replace or delete", "#Would write", "Details"}
	}
	return []string{"Part", "Outcome", "#Files before", "#Files after", "Details"}
}
