package ui

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

const (
	accessTab = "access"
	// shownHolders limits the rows on a page of the Access tab. Each row lists the policies or groups that give the access, and shownOrigins limits
	// the length of that list.
	shownHolders, shownOrigins = 32, 4
)

// use is something that can be done to a table or view, with the permission that it needs.
type use struct {
	name   string
	action authz.Action
}

func usesOf(kind client.Kind) []use {
	k, write := kinds[kind], authz.ActionCommitTable
	if kind == client.KindView {
		write = authz.ActionReplaceView
	}
	return []use{{"read", k.load}, {"write", write}, {"label", k.label}, {"rename", k.rename}, {"drop", k.drop}, {"grant", authz.ActionManageGrants}}
}

// accessLink returns the URL of a place's Access tab.
func accessLink(at place, kind client.Kind) string {
	return at.link(kinds[kind].path, at.name) + "&tab=" + accessTab
}

// accessQuery returns the API query that lists one page of a place's grants or holders.
func (r *request) accessQuery(at place, rows int) url.Values {
	query := pathQuery(at)
	query.Set("page_token", r.FormValue("page"))
	query.Set("page_size", strconv.Itoa(rows))
	if len(at.name) > 0 {
		query.Set("kind", string(r.kind()))
	}
	return query
}

// holdersAt returns the principals and groups that have access to a place. It returns only as many as fit on a page.
func (r *request) holdersAt(at place) (*management.AccessList, error) {
	for rows := shownHolders; ; rows /= 2 {
		query := r.accessQuery(at, rows)
		query.Set("name", r.FormValue("name"))
		list, err := client.Call(r.Context(), r.api, management.OpListAccess.In(at.warehouse).With(query))
		if err != nil {
			return nil, err
		}
		size := 0
		for _, h := range list.Holders {
			size += 250 + htmlSize(h.Holder.ID, h.Holder.KeyName) + 180*(min(len(h.Groups), shownOrigins)+min(len(h.Policies), shownOrigins)) + grantsSize(h.Grants)
		}
		if size <= roomForRows || rows == 1 {
			return list, nil
		}
	}
}

// grantsAt returns the grants on a place, on its ancestors and on its descendants. It returns only as many as fit on a page.
func (r *request) grantsAt(at place) (*management.GrantList, error) {
	for rows := shownHolders; ; rows /= 2 {
		list, err := client.Call(r.Context(), r.api, management.OpListGrants.In(at.warehouse).With(r.accessQuery(at, rows)))
		if err != nil || 250*len(list.Grants)+grantsSize(list.Grants) <= roomForRows || rows == 1 {
			return list, err
		}
	}
}

// grantsSize estimates the HTML size of grants in bytes, including their links and buttons.
func grantsSize(grants []management.Grant) (size int) {
	for _, g := range grants {
		size += 250 + 3*len(url.QueryEscape(g.Holder.ID+g.Holder.KeyName+client.Name(g.On.Path).String()))
	}
	return size
}

// showsGrants reports whether the page of a warehouse or namespace lists the grants, instead of the principals and groups that have access.
func (r *request) showsGrants() bool {
	return r.kind() == client.KindNamespace && r.FormValue("list") == "grants"
}

func (r *request) accessLists(at place) []tab {
	link := accessLink(at, client.KindNamespace)
	return []tab{{"Levels", link, !r.showsGrants()}, {"All grants in it", link + "&list=grants", r.showsGrants()}}
}

// placeOf returns the place that a grant applies to, and its kind. A warehouse counts as a namespace.
func placeOf(on management.GrantPlace) (place, client.Kind) {
	if len(on.Path) == 0 {
		return place{warehouse: on.Warehouse}, client.KindNamespace
	}
	return place{on.Warehouse, on.Path}, client.Kind(on.Kind)
}

// placeText returns the kind and the name of a place.
func placeText(at place, kind client.Kind) string {
	if len(at.name) == 0 {
		return "warehouse " + at.warehouse
	}
	return string(kind) + " " + at.name.String()
}

// mayOpenKind reports whether the user may open the page of a warehouse, namespace, table or view.
func (r *request) mayOpenKind(at place, kind client.Kind) bool {
	if kind == client.KindNamespace {
		return r.mayOpen(at)
	}
	return r.mayAt(kinds[kind].load, at)
}

var levelTones = map[string]string{string(authz.LevelRead): "info", string(authz.LevelWrite): "good", string(authz.LevelOwn): "warn"}

// forbidsFirst sorts forbid policies first, because a row may not have room for all policies.
func forbidsFirst(refs []management.PolicyRef) []management.PolicyRef {
	return slices.SortedStableFunc(slices.Values(refs), func(a, b management.PolicyRef) int { return strings.Compare(a.Effect, b.Effect) })
}
