package ui

import (
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/authz"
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
	t, err := r.api.TableWithoutHistory(r.Context(), at.name)
	if err != nil {
		return nil, err
	}
	return tabbed(r, at, tableOverview(r, at, t),
		panel{"columns", "Columns", columnsPanel(r, at, &t.Schemas, t.SchemaID)},
		panel{"schemas", "Schema history", schemasPanel(r, at, t)},
		panel{"snapshots", "Snapshots", snapshotsPanel(r, at, t)},
		panel{"history", "History", historyPanel(r, at)},
	)
}

func (c *console) view(r *request) (templ.Component, error) {
	at, err := r.place(2)
	if err != nil {
		return nil, err
	}
	v, err := r.api.View(r.Context(), at.name)
	if err != nil {
		return nil, err
	}
	return tabbed(r, at, viewOverview(r, v),
		panel{"columns", "Columns", columnsPanel(r, at, &v.Schemas, v.SchemaID)},
		panel{"versions", "Versions", versionsPanel(r, at, v)},
	)
}

// panel is the content of a tab. The key is the value of the parameter "tab".
type panel struct {
	key, name string
	content   templ.Component
}

// tabbed returns the page of a table or view with the panel that its address selects. It adds the
// panels that both have.
func tabbed(r *request, at place, overview templ.Component, own ...panel) (templ.Component, error) {
	panels := slices.Concat([]panel{{"", "Overview", overview}}, own,
		[]panel{{"access", "Access", accessPanel(r, at)}, {"changes", "Changes", changesPanel(r, at)}})
	wanted := r.FormValue("tab")
	for _, p := range own {
		if wanted == "" && r.Form.Has(p.key) { // an address of a release without tabs, such as snapshots=25
			wanted = p.key
		}
	}
	shown := slices.IndexFunc(panels, func(p panel) bool { return p.key == wanted })
	if shown < 0 {
		return nil, errNoPage
	}
	var links []tab
	for i, p := range panels {
		if p.key != "changes" || r.may(authz.ActionReadAudit) {
			links = append(links, tab{p.name, r.tabLink(at, p.key), i == shown})
		}
	}
	return tabbedPage(r, at, links, panels[shown].content), nil
}

// tabLink returns the address of a tab of this page's table or view.
func (r *request) tabLink(at place, key string) string {
	link := at.link(kinds[r.kind()].path, at.name)
	if key != "" {
		link += "&tab=" + key
	}
	return link
}

// engineOf returns the program that wrote a snapshot or a view's version, by its summary.
func engineOf(summary map[string]string) string {
	return clipped(strings.TrimSpace(summary["engine-name"] + " " + summary["engine-version"]))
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
