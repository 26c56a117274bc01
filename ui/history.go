package ui

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

const (
	droppedPath = catalogPath + "/dropped"
	eventsPath  = catalogPath + "/changes"
	undoPath    = tablePath + "/undo"
	// shownChanges is the number of changes and of dropped objects on a page.
	shownChanges = 25
)

// warehouseAPI returns a path below the warehouse of a place in the management API.
func warehouseAPI(at place, rest string) string {
	return "/management/v1/warehouses/" + client.Segment(at.warehouse) + rest
}

// tableAPI returns a path below the table at a place in the management API.
func tableAPI(at place, rest string) string {
	namespace, name := at.name.Split()
	return warehouseAPI(at, "/namespaces/"+client.NamespaceSegment(namespace)+"/tables/"+client.Segment(name)+rest)
}

// mayUndrop reports whether to offer the dropped objects of a warehouse or a namespace. No right on a warehouse says that.
func (r *request) mayUndrop(at place) bool {
	if len(at.name) == 0 {
		return r.mayAt(authz.ActionManageWarehouse, at) || r.mayAt(authz.ActionCreateNamespace, at)
	}
	return r.mayAt(authz.ActionLoadDropped, at) || r.mayAt(authz.ActionCreateTable, at)
}

// dropped lists the dropped objects of a kind below a place. A POST brings one back.
func (c *console) dropped(r *request) (templ.Component, error) {
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	kind, refusal := client.Kind(cmp.Or(r.FormValue("kind"), string(client.KindTable))), ""
	if _, ok := kinds[kind]; !ok {
		return nil, errNoPage
	}
	if r.Method == http.MethodPost {
		back := r.PostForm["path"]
		err := r.api.Post(r.Context(), warehouseAPI(at, "/undrop"), management.Undrop{Kind: string(kind), Path: back, ID: r.PostFormValue("id")}, nil)
		if err == nil {
			return nil, redirect(at.link(kinds[kind].path, back) + "&done=undrop")
		}
		if refusal = messageOf(err); statusOf(err) == http.StatusUnauthorized {
			return nil, err
		}
	}
	list := &management.DroppedList{}
	err = r.api.Get(r.Context(), warehouseAPI(at, "/dropped"), url.Values{
		"kind": {string(kind)}, "path": {strings.Join(at.name, serve.Separator)}, "page_size": {strconv.Itoa(shownChanges)}, "page_token": {r.FormValue("page")},
	}, list)
	var links []tab
	for _, k := range []client.Kind{client.KindTable, client.KindView, client.KindNamespace} {
		links = append(links, tab{kinds[k].plural, r.with("kind", string(k), "page", ""), k == kind})
	}
	return droppedPage(r, &subject{place: at, refusal: refusal}, links, list), err
}

// historyAt returns a page of the changes of this page's table.
func (r *request) historyAt(at place) (*management.ChangeList, error) {
	list := &management.ChangeList{}
	return list, r.api.Get(r.Context(), tableAPI(at, "/history"), url.Values{"page_size": {strconv.Itoa(shownChanges)}, "page_token": {r.FormValue("page")}}, list)
}

func undoLink(at place, c *management.Change) string {
	return fmt.Sprintf("%s&to=r%d", at.link(undoPath, at.name), c.Revision)
}

// undo shows the preview of an undo. A POST makes it, if nothing has changed since the preview.
func (c *console) undo(r *request) (templ.Component, error) {
	at, err := r.place(2)
	if err != nil {
		return nil, err
	}
	s, path := &subject{place: at}, warehouseAPI(at, "/undo")
	if r.Method == http.MethodPost {
		req := management.UndoRequest{Path: at.name, To: r.FormValue("to")}
		req.UnchangedSince, _ = strconv.ParseUint(r.PostFormValue("revision"), 10, 64) // the API refuses 0
		var result management.UndoResult
		switch err := r.api.Post(r.Context(), path, req, &result); {
		case statusOf(err) == http.StatusUnauthorized:
			return nil, err
		case err != nil:
			s.refusal = messageOf(err)
		case result.Left > 0:
			s.refusal = "The undo takes several steps, and one was made. This is the rest."
		default:
			return nil, redirect(r.linkAbove(at) + "&done=undo")
		}
	}
	preview := &management.UndoPreview{}
	err = r.api.Get(r.Context(), path, url.Values{"path": {strings.Join(at.name, serve.Separator)}, "to": {r.FormValue("to")}}, preview)
	return undoPage(r, s, preview), err
}

// canUndo reports whether an undo has steps, and all are possible.
func canUndo(p *management.UndoPreview) bool {
	return len(p.Steps) > 0 && !slices.ContainsFunc(p.Steps, func(s management.UndoStep) bool { return s.Problem != nil })
}

// events shows the last changes below a place. The feed is read forwards, so the page looks further back until it has enough.
func (c *console) events(r *request) (templ.Component, error) {
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	q := client.EventQuery{Size: 8 * shownChanges}
	if len(at.name) > 0 {
		q.Names = []client.Name{at.name}
	}
	var last []client.Event
	for age := time.Second; age < 24*time.Hour && len(last) < shownChanges; age *= 8 {
		q.SinceMs = time.Now().Add(-age).UnixMilli()
		found, _, err := r.api.Events(r.Context(), q)
		if statusOf(err) == http.StatusGone || err == nil && len(found) == q.Size && last != nil {
			break // History is shorter, or the page may end before the changes that were found already.
		}
		if err != nil {
			return nil, err
		}
		last = found
	}
	slices.Reverse(last)
	return eventsPage(r, &subject{place: at}, last[:min(len(last), shownChanges)]), nil
}
