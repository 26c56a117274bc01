package rest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
)

// Each kind of store has its own config property that gives Java clients the endpoint for refreshing credentials.
func TestPathToNewCredentials(t *testing.T) {
	t.Parallel()
	for root, setting := range map[string]string{
		"gs://lake/wh": "gcs.oauth2.refresh-credentials-endpoint",
		"abfss://lake@account.dfs.core.windows.net/wh": "adls.refresh-credentials-endpoint",
	} {
		s, f := newSite(t), newFakeStore()
		f.Store.Root = root
		h := s.node("n1", f.gives(t))
		createNamespace(t, h, "a")
		got := decode[withAccess](t, ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200))
		path := got.Config[setting]
		if path == "" || got.Config["client.refresh-credentials-endpoint"] != "" {
			t.Fatalf("%s: got %v", root, got.Config)
		}
		ask{method: "GET", path: "/" + path}.want(t, h, 200)
	}
}

// If a store turns out not to vend credentials, its clients keep using their own credentials.
func TestStoreThatTurnsOutToMakeNoCredentials(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	f.err = fmt.Errorf("%w: %w", storage.ErrNotIssued, storage.ErrDenied)
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)
	if got := decode[withAccess](t, ask{method: "GET", path: table, header: vended}.want(t, h, 200)); len(got.Config) != 1 || got.StorageCredentials != nil {
		t.Errorf("got %+v", got.Access)
	}
	ask{method: "GET", path: table + "/credentials"}.wantError(t, h, 406, "UnsupportedOperationException")
}

// A store may issue credentials that expire much earlier than usual. The node must then request new credentials instead of reusing the cached
// ones.
func TestCredentialsThatEndSoonAreRenewed(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	f.lifetime = time.Nanosecond
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)
	if got := decode[withAccess](t, ask{method: "GET", path: table}.want(t, h, 200)); got.Config["s3.access-key-id"] != "key-2" {
		t.Errorf("got %v", got.Config)
	}
}
