package ui_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/ui"
)

const searchPage, searchAPI = "/ui/catalog/search?q=ship", "/management/v1/search"

// slowPage requests a page in virtual time. If the given callback returns true for an API request, the API takes a minute to respond.
func slowPage(t *testing.T, a *api, path string, slow func(*http.Request) bool) *httptest.ResponseRecorder {
	t.Helper()
	page := httptest.NewRecorder()
	synctest.Test(t, func(*testing.T) {
		r := httptest.NewRequest(http.MethodGet, path, nil)
		r.AddCookie(&http.Cookie{Name: "floeberg_key", Value: key})
		ui.New(ui.Options{SignIn: true, NodeID: "n1", Logger: slog.New(slog.DiscardHandler)})(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if slow(r) {
				select {
				case <-time.After(time.Minute):
				case <-r.Context().Done():
					refuse(w, http.StatusServiceUnavailable, "ServiceUnavailableException", "too slow")
					return
				}
			}
			a.ServeHTTP(w, r)
		})).ServeHTTP(page, r)
	})
	return page
}

func TestSlowSearch(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET "+searchAPI] = `{"hits":[{"kind":"table","warehouse":"default","namespace":["fleet"],"name":"ships"}]}`
	page := slowPage(t, a, searchPage, func(r *http.Request) bool { return r.URL.Path == searchAPI })
	wantText(t, page, http.StatusOK, "Loading", "default / fleet", "</html>")
}

func TestSlowHistory(t *testing.T) {
	t.Parallel()
	const table = "/v1/default/namespaces/a/tables/b"
	a := newAPI()
	a.responses["GET "+table] = tableResponse(t, []object{snapshot(1, 0, object{"operation": "overwrite"})}, 1, nil)
	page := slowPage(t, a, tablePage+"&tab=snapshots", func(r *http.Request) bool { return r.URL.Path == table && !r.URL.Query().Has("snapshots") })
	wantText(t, page, http.StatusOK, "Loading", ">overwrite</td>", "</html>")
}

func TestSearchErrors(t *testing.T) {
	t.Parallel()
	a := newAPI()
	wantText(t, visit{path: searchPage, key: key}.of(t, a, ui.Options{SignIn: true}), http.StatusOK, "The results can't be shown: no right", "Try again")
	wantText(t, visit{path: searchPage, key: "fb_expired"}.of(t, a, ui.Options{SignIn: true}), http.StatusSeeOther)
	needsLeader := func(r *http.Request) bool { return r.Header.Get("Floeberg-Consistency") != "stale" }
	wantText(t, slowPage(t, a, searchPage, needsLeader), http.StatusServiceUnavailable, "too slow")
}
