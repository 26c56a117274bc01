package ui

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

const (
	// openedCookie stores the tables that the user opened last, together with a digest of the user's id. With a cookie, the nodes need not keep this
	// state.
	openedCookie              = "floeberg_opened"
	maxOpened, maxOpenedBytes = 4, 1000
	openedSeconds             = 30 * 24 * 60 * 60
)

func (r *request) userDigest() string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(r.permissionsAt(r.here()).caller.ID)))
}

// openedTables returns the tables that this user opened in this browser, the newest first.
func (r *request) openedTables() (tables []place) {
	cookie, err := r.Cookie(openedCookie)
	if err != nil {
		return nil
	}
	entries := strings.Split(cookie.Value, "?")
	if entries[0] != r.userDigest() {
		return nil
	}
	for _, entry := range entries[1:min(len(entries), 1+maxOpened)] {
		if query, err := url.ParseQuery(entry); err == nil && len(query["in"]) > 1 {
			tables = append(tables, place{query.Get("warehouse"), query["in"]})
		}
	}
	return tables
}

func (r *request) rememberOpened(at place) {
	tables, value := append([]place{at}, slices.DeleteFunc(r.openedTables(), at.equal)...), r.userDigest()
	for _, table := range tables[:min(len(tables), maxOpened)] {
		if entry := table.link("", table.name); len(value)+len(entry) <= maxOpenedBytes {
			value += entry
		}
	}
	cookie := newCookie(r.Request, openedCookie, value, homePath)
	cookie.MaxAge = openedSeconds
	r.header.Add("Set-Cookie", cookie.String())
}

// forgetOpened deletes the cookie, so that the next user of the browser can't see the table names.
func forgetOpened(w http.ResponseWriter, r *http.Request) {
	if _, err := r.Cookie(openedCookie); err == nil {
		cookie := newCookie(r, openedCookie, "", homePath)
		cookie.MaxAge = -1
		http.SetCookie(w, cookie)
	}
}

func (p place) equal(other place) bool {
	return p.warehouse == other.warehouse && slices.Equal(p.name, other.name)
}
