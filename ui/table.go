package ui

import (
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/ops/audit"
)

const (
	tablePath = "/ui/catalog/table"
	viewPath  = "/ui/catalog/view"
)

func (c *console) table(r *request) (templ.Component, error) {
	at, err := r.place(2)
	if err != nil {
		return nil, err
	}
	table, err := r.api.TableWithoutHistory(r.Context(), at.name)
	return tablePage(r, at, table), err
}

func (c *console) view(r *request) (templ.Component, error) {
	at, err := r.place(2)
	if err != nil {
		return nil, err
	}
	view, err := r.api.View(r.Context(), at.name)
	return viewPage(r, at, view), err
}

// outcomesLink returns the address of the audit records about what became of changes to a table.
func outcomesLink(table place) string {
	return auditPath + "?" + url.Values{"warehouse": {table.warehouse}, "resource": {table.name.String()}, "event": {string(audit.Outcome)}}.Encode()
}

// partitioning returns the fields that a table is partitioned by, as engines write them.
func partitioning(t *client.Table) string {
	var out []string
	for _, f := range t.PartitionSpec {
		if f.Transform != "void" {
			out = append(out, transformed(f.Transform, f.Source))
		}
	}
	return orElse(strings.Join(out, ", "), "not partitioned")
}

func sorting(t *client.Table) string {
	var out []string
	for _, f := range t.SortOrder {
		out = append(out, transformed(f.Transform, f.Source)+" "+f.Direction)
	}
	return orElse(strings.Join(out, ", "), "not sorted")
}

// transformed returns a transform of a column: bucket[16] of id is bucket(16, id).
func transformed(transform, source string) string {
	if transform == "identity" {
		return source
	}
	function, argument, _ := strings.Cut(strings.TrimSuffix(transform, "]"), "[")
	if argument != "" {
		source = argument + ", " + source
	}
	return function + "(" + source + ")"
}
