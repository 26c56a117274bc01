package ui

import (
	"context"
	"errors"
	"fmt"
	"net/http"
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
	droppedPath = catalogPath + "/dropped"
	eventsPath  = catalogPath + "/changes"
	undoPath    = catalogPath + "/undo"
	// shownChanges is the number of changes and of dropped objects on a page.
	shownChanges = 25
)

var droppedColumns = sortable[management.Dropped]{
	texts: map[string]func(*management.Dropped) string{
		"Name": func(d *management.Dropped) string { return client.Name(d.Path).String() },
		"By":   func(d *management.Dropped) string { return d.By.String() },
	},
	numbers: map[string]func(*management.Dropped) int64{
		"Dropped":    func(d *management.Dropped) int64 { return timeOrder(&d.DroppedAt) },
		"Kept until": func(d *management.Dropped) int64 { return timeOrder(&d.Until) },
	},
}

func keepsFiles(d management.Dropped) bool {
	return d.Kind == string(client.KindTable) && d.Purge == "none"
}

// dropped lists the dropped objects of a kind below a place. A POST restores one of them.
func (c *console) dropped(r *request) (templ.Component, error) {
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	kind := client.Kind(orElse(r.FormValue("kind"), string(client.KindTable)))
	if _, ok := kinds[kind]; !ok {
		return nil, errNoPage
	}
	var refusal wayBack
	if r.Method == http.MethodPost {
		back := r.PostForm["path"]
		undrop := management.Undrop{Kind: string(kind), Path: back, ID: r.PostFormValue("id")}
		_, err := client.Send(r.Context(), r.api, management.OpUndrop.In(at.warehouse), undrop)
		if err == nil {
			return nil, redirect(at.link(kinds[kind].path, back) + "&done=undrop")
		}
		if statusOf(err) == http.StatusUnauthorized {
			return nil, err
		}
		refusal = restoreRefusal(place{at.warehouse, back}, err)
	}
	list := &management.DroppedList{}
	list.Dropped, list.NextPageToken, err = droppedColumns.page(r, r.FormValue("page"), shownChanges, func(ctx context.Context, token string, size int) ([]management.Dropped, string, error) {
		query := pageQuery(token, size)
		query.Set("kind", string(kind))
		query.Set("path", strings.Join(at.name, wire.Separator))
		page, err := client.Call(ctx, r.api, management.OpListDropped.In(at.warehouse).With(query))
		if err != nil {
			return nil, "", err
		}
		return page.Dropped, page.NextPageToken, nil
	})
	var links []tab
	for _, k := range []client.Kind{client.KindTable, client.KindView, client.KindNamespace} {
		links = append(links, tab{kinds[k].plural, r.with("kind", string(k), "page", ""), k == kind})
	}
	return droppedPage(r, &subject{place: at, refusal: refusal.text}, refusal, kind, links, list), err
}

// restoreRefusal explains why an object was not restored, with the next step in the console. The API's own messages name commands.
func restoreRefusal(object place, err error) wayBack {
	refusal, isRefusal := errors.AsType[*client.Error](err)
	if !isRefusal {
		return wayBack{text: messageOf(err)}
	}
	const prefix = "Nothing was restored: "
	switch refusal.Type {
	case "AlreadyExistsException":
		return wayBack{text: fmt.Sprintf(prefix+"the name %s is taken. Rename or drop the object that has it now, then press Restore again.", object.name)}
	case "NoSuchNamespaceException":
		namespace := object.parent().name
		text := fmt.Sprintf(prefix+"the namespace %s does not exist. Restore or create it first.", namespace)
		return wayBack{text, "Show the dropped namespaces", object.link(droppedPath, nil) + "&kind=" + string(client.KindNamespace)}
	case "NotFoundException":
		return wayBack{text: fmt.Sprintf(prefix+"%s is no longer in this list. It was restored or purged, or its time has ended.", object.name)}
	}
	return wayBack{text: refusal.Message}
}

// changeRow is a change with an undo link. The undo restores the state before the change. The field undo is "" if no undo is offered.
type changeRow struct {
	management.Change
	undo string
}

// changePage holds one page of the history of a place.
type changePage struct {
	rows          []changeRow
	next          string
	mayUndo       bool
	severalTables bool
}

// The API returns a short page if it skips many changes that the user may not see. The console then makes more requests to fill its own page. It
// makes up to maxShortPages requests, or up to maxEmptyPages as long as it has found no change at all.
const maxShortPages, maxEmptyPages = 5, 25

// changesOperation is an operation that lists changes.
type changesOperation = management.Operation[management.None, management.ChangeList]

// readChanges returns a page of changes. If the API returns short pages, it joins several of them.
func (r *request) readChanges(op changesOperation, query url.Values, token string, size int) (list management.ChangeList, _ error) {
	list.NextPageToken = token
	for requests := 1; requests <= maxEmptyPages; requests++ {
		query.Set("page_size", strconv.Itoa(size-len(list.Changes)))
		query.Set("page_token", list.NextPageToken)
		page, err := client.Call(r.Context(), r.api, op.With(query))
		if err != nil {
			return list, err
		}
		list.Changes, list.NextPageToken = append(list.Changes, page.Changes...), page.NextPageToken
		enough := len(list.Changes) >= size || (len(list.Changes) > 0 && requests >= maxShortPages)
		if enough || list.NextPageToken == "" {
			break
		}
	}
	return list, nil
}

// changesOf returns one page of the changes that an API operation lists. If mayUndo is set, the rows include undo links.
func (r *request) changesOf(at place, op changesOperation, query url.Values, mayUndo bool) (*changePage, error) {
	var older management.ChangeList
	if mayUndo {
		query.Set("check_undo", "true")
	}
	list, err := r.readWholeBuilds(op, query, r.FormValue("page"), shownChanges)
	if err == nil && mayUndo && list.NextPageToken != "" { // The first rename of a table swap may be on the next page.
		query.Del("check_undo")
		older, err = r.readChanges(op, query, list.NextPageToken, shownChanges)
	}
	if err != nil {
		return nil, err
	}
	offered := map[uint64]bool{}
	for _, offer := range management.UndoOffers(slices.Concat(list.Changes, older.Changes), at.name) {
		offered[offer.Before] = mayUndo
	}
	page := &changePage{next: list.NextPageToken, mayUndo: mayUndo}
	groups := management.GroupChanges(list.Changes)
	for i, c := range groups[:min(len(groups), 2*shownChanges)] { // The API does not split a large transaction.
		row := changeRow{Change: c.Change}
		if first := firstUndoneStep(groups[i:], offered); first != 0 && !isIrreversible(&c) {
			row.undo = fmt.Sprintf("%s&to=r%d", at.link(kinds[r.kind()].path+"/undo", at.name), first-1)
			offered[first] = false
		}
		page.rows = append(page.rows, row)
		page.severalTables = page.severalTables || !slices.Equal(c.Today, at.name)
	}
	return page, nil
}

// historyAt returns one page of a table's changes, including those of earlier tables with the same name.
func (r *request) historyAt(at place) (*changePage, error) {
	return r.changesOf(at, management.OpTableHistory.In(at.warehouse).Of(at.name), url.Values{}, r.mayChange(authz.ActionCommitTable, at))
}

// mayUndoAt reports whether to offer an undo for a name. The name may also belong to a namespace, or be unused today.
func (r *request) mayUndoAt(at place) bool {
	return len(at.name) > 0 && (r.mayChange(authz.ActionCreateTable, at) || r.mayChange(authz.ActionCommitTable, at))
}

func pathQuery(at place) url.Values {
	return url.Values{"path": {strings.Join(at.name, wire.Separator)}}
}

// events shows the last changes at and below a place.
func (c *console) events(r *request) (templ.Component, error) {
	at, err := r.place(0)
	if err != nil {
		return nil, err
	}
	page, err := r.changesOf(at, management.OpListChanges.In(at.warehouse), pathQuery(at), r.mayUndoAt(at))
	return eventsPage(r, &subject{place: at}, page), err
}

// wayBack explains what happened to a missing object. It holds the explanation, and a link to a page that helps to find or restore the object.
type wayBack struct{ text, label, link string }

// wayBackAfter explains a "not found" error by describing how the page's object was renamed or dropped. If err is another kind of error,
// wayBackAfter returns nil. It also returns nil if it finds no rename or drop that the user may see.
func (r *request) wayBackAfter(err error) *wayBack {
	kind := client.MissingKind(err)
	if kind == "" {
		return nil
	}
	at, err := r.place(1)
	if err != nil {
		return nil
	}
	if kind != client.KindNamespace {
		if back := r.wayBackAfterRename(at, kind); back != nil {
			return back
		}
	}
	// The first page is enough, because the API lists the drops of this exact name before the drops of objects nested in it.
	query := pathQuery(at)
	query.Set("kind", string(kind))
	query.Set("page_size", strconv.Itoa(shownChanges))
	list, err := client.Call(r.Context(), r.api, management.OpListDropped.In(at.warehouse).With(query))
	if err != nil {
		return nil // the page shows the original error
	}
	d := management.NewestDropped(list.Dropped, at.name)
	if d == nil {
		return nil
	}
	text := fmt.Sprintf("%s dropped it at %s. It can come back until %s.", d.By, timeOf(d.DroppedAt), timeOf(d.Until))
	return &wayBack{text, "Show what was dropped", at.link(droppedPath, at.name) + "&kind=" + string(kind)}
}

// wayBackAfterRename describes the last change of a name if that change was a rename. Otherwise it returns nil.
func (r *request) wayBackAfterRename(at place, kind client.Kind) *wayBack {
	query := pathQuery(at)
	query.Set("page_size", "1")
	last, err := client.Call(r.Context(), r.api, management.OpListChanges.In(at.warehouse).With(query))
	if err != nil {
		return nil // the page shows the original error
	}
	for _, c := range last.Changes {
		if c.Kind == string(kind) && slices.Equal(c.From, at.name) {
			text := fmt.Sprintf("%s renamed it to %s at %s.", c.By, client.Name(c.Path), timeOf(c.Time))
			return &wayBack{text, "Show its changes", at.link(eventsPath, at.name)}
		}
	}
	return nil
}
