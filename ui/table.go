package ui

import (
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/authz"
)

const (
	tablePath = "/ui/catalog/table"
	viewPath  = "/ui/catalog/view"
	// hidden is shown in place of a value that a mask or filter hides.
	hidden = "hidden"
)

func (c *console) table(r *request) (templ.Component, error) {
	at, err := r.place(2)
	if err != nil {
		return nil, err
	}
	t, err := r.loadTable(at)
	if err != nil {
		return nil, err
	}
	r.rememberOpened(at)
	return tabbed(r, at,
		[]panel{
			{"", "Overview", tableOverview(r, at, t)},
			{"columns", "Columns", columnsPanel(r, at, &t.Schemas, t.SchemaID)},
			{"preview", "Preview", previewPanel(r, at)},
			{"details", "Details", tableDetails(r, at, t)},
		},
		[]panel{{"history", "Changes", historyPanel(r, at)}, {"snapshots", "Snapshots", snapshotsPanel(r, at, t)}, {"schemas", "Schemas", schemasPanel(r, at, t)}},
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
	return tabbed(r, at,
		[]panel{{"", "Overview", viewOverview(r, at, v)}, {"columns", "Columns", columnsPanel(r, at, &v.Schemas, v.SchemaID)}},
		[]panel{{"versions", "Versions", versionsPanel(r, at, v)}},
	)
}

// panel is the content of a tab. The key is the value of the parameter "tab".
type panel struct {
	key, name string
	content   templ.Component
}

// tabbed returns the page of a table or view, and shows the panel that the URL selects. Each panel in the first list gets its own tab. The
// panels in the second list are grouped under the History tab. tabbed itself adds the panels for audit records and access.
func tabbed(r *request, at place, present, past []panel) (templ.Component, error) {
	wanted := r.FormValue("tab")
	if wanted == "changes" || r.may(authz.ActionReadAudit) {
		past = append(past, panel{"changes", "Audit records", changesPanel(r, at)})
	}
	parts, content := r.tabsOf(at, past, wanted)
	history := panel{past[0].key, "History", partedPanel(parts, content)}
	if content != nil {
		wanted = history.key
	}
	links, content := r.tabsOf(at, append(present, history, panel{accessTab, "Access", accessPanel(r, at)}), wanted)
	if content == nil {
		return nil, errNoPage
	}
	return tabbedPage(r, at, links, content), nil
}

// tabsOf returns a link for each panel, and the content of the panel with the given key. The content is nil if no key matches.
func (r *request) tabsOf(at place, panels []panel, key string) (links []tab, content templ.Component) {
	for _, p := range panels {
		if links = append(links, tab{p.name, r.tabLink(at, p.key), p.key == key}); p.key == key {
			content = p.content
		}
	}
	return links, content
}

// tabLink returns the address of a tab of this page's table or view.
func (r *request) tabLink(at place, key string) string {
	link := at.link(kinds[r.kind()].path, at.name)
	if key != "" {
		link += "&tab=" + key
	}
	return link
}

// engineOf returns the engine that wrote a snapshot or a view's version, by its summary.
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

// transformed formats a column's transform as a function call. For example, bucket[16] of id becomes bucket(16, id).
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
