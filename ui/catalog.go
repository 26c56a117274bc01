package ui

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/authz"
)

const (
	catalogPath = "/ui/catalog"
	// pageSize is how many namespaces, tables or views a page lists.
	pageSize = 50
)

// place identifies a warehouse, or a namespace, table or view in it. A page's URL repeats the parameter "in" once for each level of the name.
type place struct {
	warehouse string
	name      client.Name
}

// link returns the URL of the console page at the given path, for the named object in p's warehouse.
func (p place) link(path string, name client.Name) string {
	return path + "?" + url.Values{"warehouse": {p.warehouse}, "in": name}.Encode()
}

// place returns the place that the page's URL names. If the place's name has fewer than the given number of levels, place returns errNoPage.
func (r *request) place(levels int) (place, error) {
	at := place{name: r.URL.Query()["in"]}
	if len(at.name) < levels {
		return at, errNoPage
	}
	var err error
	at.warehouse, err = r.api.Warehouse(r.Context())
	return at, err
}

// part returns one page of a long list, starting at the offset in the given URL parameter. The result next is the URL of the following page, or "".
func part[T any](r *request, parameter string, rows []T, size int) (shown []T, next string) {
	from, _ := strconv.Atoi(r.FormValue(parameter)) // 0 if it is no number
	rows = rows[min(max(from, 0), len(rows)):]
	if len(rows) <= size {
		return rows, ""
	}
	return rows[:size], r.with(parameter, strconv.Itoa(max(from, 0)+size)) + "#" + parameter
}

// listing is a page of the namespaces, tables or views in a place.
type listing struct {
	kind    client.Kind
	entries []management.Overview
	// next is the token of the next page, or "".
	next string
}

// entryColumns returns the columns by which a listing can be sorted.
func entryColumns(kind client.Kind) sortable[management.Overview] {
	type entry = management.Overview
	// A table without a snapshot sorts as if its count were 0. An unknown or hidden count sorts below 0.
	count := func(of func(*client.Summary) client.Count) func(*entry) int64 {
		return func(e *entry) int64 {
			n := of(client.SummaryOf(e.Counts))
			isUnknown := !n.Known && e.Counts != nil
			if e.Filtered || isUnknown {
				return -1
			}
			return int64(n.N)
		}
	}
	size := func(s *client.Summary) client.Count { return s.TotalSize }
	return sortable[entry]{
		texts: map[string]func(*entry) string{
			kinds[kind].columns[0]: func(e *entry) string { return e.Name },
			"Labels": func(e *entry) (text string) {
				for _, name := range sorted(e.Labels) {
					text += labelText(name, e.Labels[name]) + "\n"
				}
				return text
			},
		},
		numbers: map[string]func(*entry) int64{
			"Rows": count(estimatedRows), "Size": count(size), "Changed": func(e *entry) int64 { return timeOrder(e.UpdatedAt) },
		},
		description: func(e *entry) string { return e.Comment },
	}
}

// firstPage returns the parameters that lead to the first page of a listing.
func (l *listing) firstPage() []string { return []string{"tab", string(l.kind), string(l.kind), ""} }

// list returns the page of a listing that the address selects.
func (r *request) list(at place, kind client.Kind) (l *listing, err error) {
	read := func(ctx context.Context, token string, size int) (entries []management.Overview, next string, err error) {
		query := pageQuery(token, size)
		op := management.OpListTables.In(at.warehouse).Of(at.name)
		switch kind {
		case client.KindView:
			op = management.OpListViews.In(at.warehouse).Of(at.name)
		case client.KindNamespace:
			op = management.OpListNamespaces.In(at.warehouse)
			query.Set("parent", strings.Join(at.name, wire.Separator))
		}
		page, err := client.Call(ctx, r.api, op.With(query))
		if err != nil {
			return nil, "", err
		}
		return page.Entries, page.NextPageToken, nil
	}
	l = &listing{kind: kind}
	if token := r.FormValue(string(kind)); r.FormValue("tab") == string(kind) {
		l.entries, l.next, err = entryColumns(kind).page(r, token, pageSize, read)
	} else {
		l.entries, l.next, err = read(r.Context(), token, pageSize)
	}
	return l, err
}

// catalog shows a warehouse or a namespace, with a tab for each kind of its content.
func (c *console) catalog(r *request) (templ.Component, error) {
	if err := r.findWarehouse(); err != nil {
		return nil, err
	}
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	contents := []client.Kind{client.KindNamespace}
	var properties map[string]string
	if len(at.name) > 0 {
		contents = []client.Kind{client.KindTable, client.KindView, client.KindNamespace}
		if properties, err = r.api.Namespace(r.Context(), at.name); err != nil {
			return nil, err
		}
	}
	var lists []*listing
	for _, kind := range contents {
		if !r.mayAt(kinds[kind].list, at) {
			continue
		}
		l, err := r.list(at, kind)
		if err != nil {
			return nil, err
		}
		lists = append(lists, l)
	}
	return catalogPage(r, at, properties, lists, r.shownList(lists)), nil
}

// findWarehouse returns a redirect to another warehouse if the URL names no warehouse and the user may not use the default warehouse.
func (r *request) findWarehouse() error {
	if r.here().warehouse != "" || r.mayAt(authz.ActionGetConfig, place{}) || r.openWarehouse() == "" {
		return nil
	}
	return redirect(r.with("warehouse", r.openWarehouse()))
}

// shownList returns the listing that the URL selects, or else the first listing that has entries. It returns nil for the tabs Properties and Access.
func (r *request) shownList(lists []*listing) *listing {
	wanted := r.FormValue("tab")
	for _, l := range lists {
		if wanted == string(l.kind) || r.Form.Has(string(l.kind)) {
			return l
		}
	}
	if wanted == propertiesTab || wanted == accessTab || len(lists) == 0 {
		return nil
	}
	return lists[max(0, slices.IndexFunc(lists, func(l *listing) bool { return len(l.entries) > 0 }))]
}

const propertiesTab = "properties"

func (r *request) namespaceTabs(at place, lists []*listing, shown *listing) (all []tab) {
	link := at.link(catalogPath, at.name) + "&tab="
	for _, l := range lists {
		count := strconv.Itoa(len(l.entries))
		if l.next != "" || r.FormValue(string(l.kind)) != "" {
			count = strconv.Itoa(pageSize) + "+"
		}
		all = append(all, tab{kinds[l.kind].plural + " (" + count + ")", link + string(l.kind), l == shown})
	}
	access := shown == nil && r.FormValue("tab") == accessTab
	if len(at.name) > 0 {
		all = append(all, tab{"Properties", link + propertiesTab, shown == nil && !access})
	}
	return append(all, tab{"Access", link + accessTab, access})
}

// child returns the place with the given name directly below this place.
func (p place) child(name string) place {
	return place{p.warehouse, append(slices.Clip(p.name), name)}
}

// parent returns the namespace or warehouse that contains a place.
func (p place) parent() place { return place{p.warehouse, p.name[:len(p.name)-1]} }

// sorted returns the keys of properties or labels in sorted order.
func sorted[V any](values map[string]V) []string { return slices.Sorted(maps.Keys(values)) }
