package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/client"
)

// FuzzOpenedCookie checks that a table reads back from the cookie, and that further text can't exceed the limit or add partial names.
func FuzzOpenedCookie(f *testing.F) {
	f.Add("lake", "orders", "in=a&in=b?in=c?%zz")
	f.Add("a?b", `&;" é`, strings.Repeat("in=a&in=b?", 6))
	f.Fuzz(func(t *testing.T, warehouse, table, more string) {
		r := &request{Request: &http.Request{URL: &url.URL{}, Header: http.Header{}}, permissions: []*permissions{{}}}
		want := place{warehouse, client.Name{"sales", table}}
		cookie := &http.Cookie{Name: openedCookie, Value: r.userDigest() + want.link("", want.name) + "?" + more}
		if (&http.Cookie{Name: openedCookie, Value: more}).Valid() != nil {
			return
		}
		r.AddCookie(cookie)
		got := r.openedTables()
		hasPartialName := slices.ContainsFunc(got, func(p place) bool { return len(p.name) < 2 })
		if len(got) == 0 || len(got) > maxOpened || !got[0].equal(want) || hasPartialName {
			t.Fatalf("got %v from %s", got, cookie)
		}
		r.permissions[0].caller.ID = "another user"
		if got := r.openedTables(); got != nil {
			t.Fatalf("another user sees %v", got)
		}
	})
}
