package rest_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// fill adds the given number of tables to the namespace "a". It writes their records directly into the state, with many records in each
// transaction.
func (s *site) fill(tables int) { s.fillNamed("table_", tables) }

func (s *site) fillNamed(prefix string, tables int) {
	s.t.Helper()
	var writes []*command.Write
	for i := range tables {
		writes = append(writes, command.PutValue(state.TableKey("default", []string{"a"}, fmt.Sprintf("%s%06d", prefix, i)), nil))
	}
	for batch := range slices.Chunk(writes, 1000) {
		if _, err := s.Log.Propose(s.t.Context(), &command.Transaction{Writes: batch}); err != nil {
			s.t.Fatal(err)
		}
	}
}

// spoil writes an unreadable key that sorts after all tables of namespace a.
func (s *site) spoil() {
	s.t.Helper()
	s.put(append(state.TableKey("default", []string{"a"}, "zzz"), "junk"...), nil)
}

func TestLongListings(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	const n = 3000
	s.fill(n)
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	for _, encoding := range []string{"identity", "gzip", "zstd", "gzip, identity;q=0"} {
		w := ask{method: "GET", path: tables, header: encoded(encoding)}.want(t, h, 200)
		if w.Header().Get("Content-Length") != "" || w.Header().Get("Floeberg-Index") == "" || w.Header().Get("Content-Type") != "application/json" {
			t.Errorf("%s: %v", encoding, w.Header())
		}
		w.Header().Set("Content-Length", fmt.Sprint(w.Body.Len()))
		var list identifiers
		if err := json.Unmarshal(plain(t, w), &list); err != nil {
			t.Fatal(err)
		}
		if len(list.Identifiers) != n || list.NextPageToken != "" || list.Identifiers[n-1].Name != fmt.Sprintf("table_%06d", n-1) {
			t.Errorf("%s: %d entries, next %q", encoding, len(list.Identifiers), list.NextPageToken)
		}
	}
	first := decode[identifiers](t, ask{method: "GET", path: tables + "?pageToken=&pageSize=2000"}.want(t, h, 200))
	rest := decode[identifiers](t, ask{method: "GET", path: tables + "?pageSize=2000&pageToken=" + first.NextPageToken}.want(t, h, 200))
	if len(first.Identifiers) != 2000 || len(rest.Identifiers) != n-2000 || rest.NextPageToken != "" {
		t.Errorf("pages of %d and %d, next %q", len(first.Identifiers), len(rest.Identifiers), rest.NextPageToken)
	}
}

// A listing that breaks off must not look complete, with any encoding or HTTP version.
func TestListingsThatBreakOff(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	s.spoil()
	ask{method: "GET", path: tables}.wantError(t, h, 503, "ServiceUnavailableException")
	ask{method: "GET", path: tables, header: encoded("gzip")}.wantError(t, h, 503, "ServiceUnavailableException")
	s.fill(3000)
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	overTwo, urlOfTwo := http2(t, h)
	for _, encoding := range []string{"identity", "gzip", "zstd"} {
		for url, c := range map[string]*http.Client{server.URL: server.Client(), urlOfTwo: overTwo} {
			res, err := send(t, c, url, ask{method: "GET", path: tables, header: encoded(encoding)}, nil)
			if err != nil {
				continue // the response broke off before the client read its header
			}
			body, err := io.ReadAll(res.Body)
			_ = res.Body.Close()
			if err == nil {
				t.Errorf("%s %s: %d with %d bytes looks whole", res.Proto, encoding, res.StatusCode, len(body))
			}
		}
	}
	// Pages that end before the unreadable key are not affected.
	ask{method: "GET", path: tables + "?pageToken=&pageSize=2999"}.want(t, h, 200)
}

// The node rechecks the caller's permissions before it sends the first byte of a listing. A refused listing must release its state.View.
// Otherwise the test's cleanup fails when it closes the state.
func TestPermissionsThatGoDuringAListing(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.giveKey("passing", "reader")
	h := s.node("n1", func(o *nodeOptions) {
		o.Catalog = spy{Catalog: o.Catalog, listed: func() { s.revokeKey("passing") }}
	})
	createNamespace(t, h, "a")
	s.fill(3000)
	ask{method: "GET", path: tables, as: "passing"}.wantError(t, h, 401, "NotAuthorizedException")
	ask{method: "GET", path: tables + "?pageToken=junk"}.want(t, h, 400)
	ask{method: "GET", path: "/v1/default/namespaces/none/tables"}.want(t, h, 404)
}
