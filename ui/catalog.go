package ui

import (
	"maps"
	"net/url"
	"slices"
	"strconv"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
)

const (
	catalogPath = "/ui/catalog"
	// pageSize is how many names a page lists of each kind.
	pageSize = 100
)

// place is a namespace of a warehouse, or a table or view in it. Its names are in the parameter
// "in" of a page's address, one for each level.
type place struct {
	warehouse string
	name      client.Name
}

// link returns the address of the page about a place below this one.
func (p place) link(path string, name client.Name) string {
	return path + "?" + url.Values{"warehouse": {p.warehouse}, "in": name}.Encode()
}

// place returns the subject of a page. Its name must have a number of levels at least.
func (r *request) place(levels int) (place, error) {
	at := place{name: r.URL.Query()["in"]}
	if len(at.name) < levels {
		return at, errNoPage
	}
	var err error
	at.warehouse, err = r.api.Warehouse(r.Context())
	return at, err
}

// listing is a page of the names of one kind.
type listing struct {
	title, path string
	names       []client.Name
	// next is the address of the next page, or "".
	next string
}

func (r *request) list(at place, kind client.Kind, title, path string) (listing, error) {
	names, token, err := r.api.Page(r.Context(), kind, at.name, r.FormValue(string(kind)), pageSize)
	l := listing{title: title, path: path, names: names}
	if token != "" {
		l.next = at.link(catalogPath, at.name) + "&" + url.Values{string(kind): {token}}.Encode()
	}
	return l, err
}

// part returns the rows of a long list from the offset in a parameter of the page's address. Next is
// the address of the following rows, or "".
func part[T any](r *request, parameter string, rows []T, size int) (shown []T, next string) {
	from, _ := strconv.Atoi(r.FormValue(parameter)) // 0 if it is no number
	rows = rows[min(max(from, 0), len(rows)):]
	if len(rows) <= size {
		return rows, ""
	}
	return rows[:size], r.with(parameter, strconv.Itoa(max(from, 0)+size)) + "#" + parameter
}

func (c *console) catalog(r *request) (templ.Component, error) {
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	namespaces, err := r.list(at, client.KindNamespace, "Namespaces", catalogPath)
	if err != nil || len(at.name) == 0 {
		return catalogPage(r, at, nil, namespaces), err
	}
	tables, err := r.list(at, client.KindTable, "Tables", tablePath)
	if err != nil {
		return nil, err
	}
	views, err := r.list(at, client.KindView, "Views", viewPath)
	if err != nil {
		return nil, err
	}
	properties, err := r.api.Namespace(r.Context(), at.name)
	return catalogPage(r, at, properties, tables, views, namespaces), err
}

// sorted returns the keys of properties or labels in their order.
func sorted(values map[string]string) []string { return slices.Sorted(maps.Keys(values)) }
