package ui

import (
	"net/url"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// tableStatus returns a table's status. After an error it returns an empty status, so that the caller can still show the rest of the page.
func (r *request) tableStatus(at place) (*management.TableStatus, error) {
	op := management.OpShowEffectiveProperties.In(at.warehouse).Of(at.name).With(url.Values{"status": {"true"}})
	found, err := client.Call(r.Context(), r.api, op)
	if err != nil || found.Status == nil {
		return &management.TableStatus{}, err
	}
	return found.Status, nil
}

// completeTotals fills in the totals that the writer omitted from the summary of a table's current snapshot.
func completeTotals(t *client.Table, status *management.TableStatus) {
	if t.CurrentSnapshot != nil {
		t.CurrentSnapshot.Summary = t.CurrentSnapshot.CompleteSummary(status)
	}
}

// countTotals is completeTotals for a page that needs nothing else of the table's status. After an error, the totals stay unknown.
func (r *request) countTotals(at place, t *client.Table) {
	status, _ := r.tableStatus(at)
	completeTotals(t, status)
}

// restrictionsOf describes the masks and filters on a field.
func restrictionsOf(f *client.Field, status *management.TableStatus) (texts []string) {
	for _, c := range status.Columns {
		switch {
		case c.FieldID != f.ID:
		case c.Mask == "":
			texts = append(texts, "row filter")
		default:
			texts = append(texts, "mask: "+c.Mask)
		}
	}
	return texts
}

// restrictedFields lists the fields that have a mask or filter.
func restrictedFields(fields []client.Field, status *management.TableStatus) string {
	var names []string
	for i := range fields {
		if texts := restrictionsOf(&fields[i], status); texts != nil {
			names = append(names, fields[i].FullName()+" ("+strings.Join(texts, ", ")+")")
		}
	}
	return clipped(strings.Join(names, ", "))
}

func nextMaintenance(status *management.TableStatus) string {
	switch {
	case status.Maintenance != "enabled":
		return status.Maintenance
	case status.NextRunAt == nil:
		return "when changes need it"
	}
	wait := time.Until(*status.NextRunAt)
	if wait < time.Minute {
		return "due now"
	}
	return "in " + strings.TrimSuffix(ageOf(new(wait.Seconds())), " ago")
}
