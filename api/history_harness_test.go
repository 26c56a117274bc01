package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const ownPath = "/management/v1/warehouses/default"

// lake is a node that keeps history, with a clock that tests can advance. Its warehouse "default" has the namespace "n".
type lake struct {
	*tenants
	t       *testing.T
	catalog *catalog.Catalog
	ahead   atomic.Int64
}

func newLake(t *testing.T, adjust ...func(*serve.Options)) *lake {
	t.Helper()
	l := &lake{tenants: newTenants(t, adjust...), t: t}
	l.catalog = l.Catalog()
	l.Log.Clock = func() uint64 { return uint64(time.Now().UnixMilli() + l.ahead.Load()) }
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": []string{"n"}})
	return l
}

func (l *lake) send(as, method, path string, body any) *httptest.ResponseRecorder {
	text, ok := body.(string)
	if !ok && body != nil {
		raw, _ := json.Marshal(body)
		text = string(raw)
	}
	return l.ask(as, method, path, text).Of(l)
}

// doAs sends a request with the named key, and fails the test unless it gets the given status.
func (l *lake) doAs(as string, status int, method, path string, body any) *httptest.ResponseRecorder {
	l.t.Helper()
	w := l.send(as, method, path, body)
	if w.Code != status {
		l.t.Fatalf("%s %s %v: %d instead of %d: %s", method, path, body, w.Code, status, w.Body)
	}
	return w
}

func (l *lake) do(status int, method, path string, body any) *httptest.ResponseRecorder {
	l.t.Helper()
	return l.doAs("admin", status, method, path, body)
}

// refused sends a request that must get the given status, and a message that contains text.
func (l *lake) refused(status int, text, method, path string, body any) {
	l.t.Helper()
	if w := l.do(status, method, path, body); !strings.Contains(w.Body.String(), text) {
		l.t.Fatalf("%s %s: no %q in %s", method, path, text, w.Body)
	}
}

func levels(name string) []string { return strings.Split(name, ".") }

// pathOf returns the path of a table or a view such as n.t in a warehouse.
func pathOf(warehouse, kind, name string) string {
	id := catalog.Path(levels(name)).Identifier()
	return "/v1/" + warehouse + "/namespaces/" + strings.Join(id.Namespace, "%1F") + "/" + kind + "s/" + id.Name
}

func tableAt(name string) string { return pathOf("default", "table", name) }

func (l *lake) create(name, location string) *client.Table {
	l.t.Helper()
	id := catalog.Path(levels(name)).Identifier()
	body := client.Object{"name": id.Name, "schema": json.RawMessage(column)}
	if location != "" {
		body["location"] = l.Root + "/default/" + location
	}
	return l.tableIn(l.do(200, "POST", strings.TrimSuffix(tableAt(name), "/"+id.Name), body))
}

func (l *lake) tableIn(w *httptest.ResponseRecorder) *client.Table {
	l.t.Helper()
	return new(apitest.Decode[client.Table](l.t, w))
}

func (l *lake) load(name string) *client.Table {
	l.t.Helper()
	return l.tableIn(l.do(200, "GET", tableAt(name), nil))
}

func commitOf(updates ...client.Object) client.Object {
	client.WriteManifestLists(updates)
	return client.Object{"requirements": []client.Object{}, "updates": updates}
}

// append adds a snapshot whose manifest list exists, and returns its id.
func (l *lake) append(name, branch string) int64 {
	l.t.Helper()
	id := client.NewSnapshotID()
	_, updates := l.load(name).Append(branch, id)
	if err := l.Store.Put(l.t.Context(), updates[0]["snapshot"].(client.Object)["manifest-list"].(string), []byte("list")); err != nil {
		l.t.Fatal(err)
	}
	l.do(200, "POST", tableAt(name), commitOf(updates...))
	return id
}

func renaming(from, to string) client.Object {
	identifier := func(name string) client.Object {
		id := catalog.Path(levels(name)).Identifier()
		return client.Object{"namespace": id.Namespace, "name": id.Name}
	}
	return client.Object{"source": identifier(from), "destination": identifier(to)}
}

func (l *lake) rename(from, to string) {
	l.t.Helper()
	body, err := json.Marshal(renaming(from, to))
	if err != nil {
		l.t.Fatal(err)
	}
	ask := l.ask("admin", "POST", "/v1/default/tables/rename", string(body))
	ask.Header = http.Header{management.LiftRestrictionsHeader: {"true"}} // as the CLI does
	ask.Want(l.t, l, 204)
}

func labelsAt(name string) string {
	id := catalog.Path(levels(name)).Identifier()
	return "/management/v1/labels?" + url.Values{"namespace": {strings.Join(id.Namespace, wire.Separator)}, "table": {id.Name}}.Encode()
}

func (l *lake) label(name, label string) {
	l.t.Helper()
	l.do(204, "PATCH", labelsAt(name), client.Object{"labels": client.Object{label: ""}})
}

func (l *lake) history() management.History {
	l.t.Helper()
	return apitest.Decode[management.History](l.t, l.do(200, "GET", "/management/v1/history", nil))
}

// now returns the newest revision as a point in time.
func (l *lake) now() string { return fmt.Sprint("r", l.history().NewestRevision) }

func (l *lake) dropped(as string) []management.Dropped {
	l.t.Helper()
	return apitest.Decode[management.DroppedList](l.t, l.doAs(as, 200, "GET", ownPath+"/dropped", nil)).Dropped
}

func undropOf(name string) *management.Undrop {
	return &management.Undrop{Kind: "table", Path: levels(name)}
}

func (l *lake) preview(as, name, to, by string) management.UndoPreview {
	l.t.Helper()
	query := url.Values{"path": {strings.Join(levels(name), wire.Separator)}, "to": {to}, "by": {by}}
	return apitest.Decode[management.UndoPreview](l.t, l.doAs(as, 200, "GET", ownPath+"/undo?"+query.Encode(), nil))
}

// undoOf returns a request that applies an undo. The request acts as if the caller had just previewed the undo at the newest revision.
func (l *lake) undoOf(name, to string) *management.UndoRequest {
	return &management.UndoRequest{Path: levels(name), To: to, UnchangedSince: l.history().NewestRevision}
}

// feed returns the events of all pages of a query, and the last continuation token.
func (l *lake) feed(as, prefix string, query client.Object) (all []wire.Event, token string) {
	l.t.Helper()
	for {
		w := l.doAs(as, 200, "POST", "/v1/"+prefix+"/events", query)
		var page wire.Events
		numbers := json.NewDecoder(w.Body)
		numbers.UseNumber()
		if err := numbers.Decode(&page); err != nil {
			l.t.Fatal(err)
		}
		if all = append(all, page.Events...); len(page.Events) == 0 {
			return all, page.Token
		}
		query = client.Object{"continuation-token": page.Token, "page-size": query["page-size"]}
	}
}

func typesOf(events []wire.Event) (types []string) {
	for _, e := range events {
		types = append(types, fmt.Sprint(e.Operation["operation-type"]))
	}
	return types
}

// pass advances the clock, and trims the history as the leader would.
func (l *lake) pass(d time.Duration) {
	l.t.Helper()
	l.ahead.Add(d.Milliseconds())
	if err := l.catalog.History.Trim(l.t.Context()); err != nil {
		l.t.Fatal(err)
	}
}

func (l *lake) purges() int {
	l.t.Helper()
	return len(apitest.Decode[management.TaskList](l.t, l.do(http.StatusOK, "GET", "/management/v1/tasks", nil)).Tasks)
}
