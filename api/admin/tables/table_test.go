package tables_test

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// damage corrupts a table's metadata directly in the state, bypassing the catalog.
func damage(t testing.TB, s *apitest.Site, name string) {
	t.Helper()
	v, err := s.Log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	rec, _, ok, err := v.Table("default", []string{"a", "b.c"}, name)
	if err != nil || !ok {
		t.Fatalf("%v, %v", ok, err)
	}
	var at, changed []byte
	err = v.Scan(state.PartsOf(rec.Id), func(key []byte, part state.Value) bool {
		if bytes.Contains(part.Data, []byte("nansen")) {
			at, changed = bytes.Clone(key), bytes.Replace(part.Data, []byte("nansen"), []byte("nobody"), 1)
		}
		return true
	})
	if err != nil || at == nil {
		t.Fatalf("nothing to damage: %v", err)
	}
	s.Log.PutBytes(t, at, changed)
}

func TestVerifyAndRebuild(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	location := admintest.MakeTable(t, h, "t")
	verify := apitest.Ask{Method: "GET", Path: admintest.TablesPath + "/t/verify"}
	rebuild := apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/rebuild", Header: http.Header{"Idempotency-Key": {uuid.NewString()}}}

	sound := management.Verification{MetadataLocation: location, Matches: true, Differences: []management.Difference{}}
	w := verify.Want(t, h, 200)
	if diff := cmp.Diff(sound, apitest.Decode[management.Verification](t, w)); diff != "" {
		t.Error(diff)
	}
	if w.Header().Get("Floeberg-Index") == "" || !strings.Contains(w.Body.String(), `"differences":[]`) {
		t.Errorf("%v %s", w.Header(), w.Body)
	}

	damage(t, s, "t")
	// Use another node, which has not cached the table.
	other := admintest.Node(s, "n2")
	differs := management.Verification{
		MetadataLocation: location,
		Differences:      []management.Difference{{Path: "/properties/owner", Catalog: `"nobody"`, File: `"nansen"`}},
	}
	for _, n := range []http.Handler{h, other} {
		if diff := cmp.Diff(differs, apitest.Decode[management.Verification](t, verify.Want(t, n, 200))); diff != "" {
			t.Error(diff)
		}
	}
	if diff := cmp.Diff(differs, apitest.Decode[management.Verification](t, rebuild.Want(t, other, 200))); diff != "" {
		t.Errorf("what was wrong before: %s", diff)
	}
	for _, n := range []http.Handler{h, other} {
		if diff := cmp.Diff(sound, apitest.Decode[management.Verification](t, verify.Want(t, n, 200))); diff != "" {
			t.Errorf("after the rebuild: %s", diff)
		}
	}
	// Repeating the rebuild changes nothing, on any node.
	before := s.Log.Index()
	rebuild.Want(t, h, 200)
	if after := s.Log.Index(); after != before {
		t.Errorf("a repeat was carried out again: log index %d, then %d", before, after)
	}
	rebuild.Path = admintest.TablesPath + "/u/rebuild"
	rebuild.WantError(t, h, 422, "UnprocessableEntityException")
}

func TestVerifyWithoutAFile(t *testing.T) {
	t.Parallel()
	_, h := admintest.NewNode(t)
	location := admintest.MakeTable(t, h, "t")
	if err := os.Remove(strings.TrimPrefix(location, "file://")); err != nil {
		t.Fatal(err)
	}
	got := apitest.Decode[management.Verification](t, apitest.Ask{Method: "GET", Path: admintest.TablesPath + "/t/verify"}.Want(t, h, 200))
	if got.Matches || got.Problem == nil || !strings.Contains(*got.Problem, location) {
		t.Errorf("got %+v", got)
	}
	apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/rebuild"}.WantError(t, h, 404, "NotFoundException")
}

func TestVerifyAndRebuildRefuse(t *testing.T) {
	t.Parallel()
	_, h := admintest.NewNode(t)
	admintest.MakeTable(t, h, "t")
	for _, tc := range []struct {
		path      string
		status    int
		errorType string
	}{
		{admintest.TablesPath + "/nothing", 404, "NoSuchTableException"},
		{admintest.WarehousesPath + "/default/namespaces/nothing/tables/t", 404, "NoSuchTableException"},
		{admintest.WarehousesPath + "/nowhere/namespaces/a/tables/t", 404, "NoSuchWarehouseException"},
		{admintest.WarehousesPath + "/default/namespaces/a%1F%1Fb/tables/t", 400, "IllegalArgumentException"},
		{admintest.WarehousesPath + "/default/namespaces/a%01/tables/t", 400, "IllegalArgumentException"},
		{admintest.WarehousesPath + "//namespaces/a/tables/t", 404, "NoSuchEndpointException"},
	} {
		apitest.Ask{Method: "GET", Path: tc.path + "/verify"}.WantError(t, h, tc.status, tc.errorType)
		apitest.Ask{Method: "POST", Path: tc.path + "/rebuild"}.WantError(t, h, tc.status, tc.errorType)
	}
	apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/verify"}.WantError(t, h, 405, "MethodNotAllowedException")
	apitest.Ask{Method: "GET", Path: admintest.TablesPath + "/t/rebuild"}.WantError(t, h, 405, "MethodNotAllowedException")
	junk := apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/rebuild", Header: http.Header{"Idempotency-Key": {"junk"}}}
	junk.WantError(t, h, 400, "BadRequestException")
}

// Verifications that wait for a slow store don't use the request slots of reads.
func TestVerificationsAreNoReads(t *testing.T) {
	t.Parallel()
	s := apitest.NewSite(t)
	plain := admintest.Node(s, "n0")
	admintest.MakeTable(t, plain, "t")
	release, waiting := make(chan struct{}), atomic.Int64{}
	h := slowNode(s, "n1", 2, func() { waiting.Add(1); <-release })
	verify := apitest.Ask{Method: "GET", Path: admintest.TablesPath + "/t/verify"}
	done := make(chan *httptest.ResponseRecorder, 2)
	for range 2 {
		go func() { done <- verify.Of(h) }()
	}
	await.True(t, "two verifications to wait for the store", func() bool { return waiting.Load() == 2 })
	apitest.Ask{Method: "GET", Path: admintest.ClientTables + "/t"}.Want(t, h, 200)
	verify.WantError(t, h, 503, "SlowDownException")
	close(release)
	for range 2 {
		if w := <-done; w.Code != 200 {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	}
}

// slowNode returns a node with the given number of request slots. It calls wait before each read of the object store.
func slowNode(s *apitest.Site, id string, places int, wait func()) http.Handler {
	s.T.Helper()
	opts := s.Options(id)
	opts.MaxRequests = places
	return admintest.Handler(s, opts, s.Catalog(func(o *catalog.Options) { o.Stores = slowStore{s.Store, wait}.of }), policy.Options{})
}

type slowStore struct {
	metadata.Store
	wait func()
}

func (s slowStore) of(context.Context, string) (metadata.Store, error) { return s, nil }

func (s slowStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	s.wait()
	return s.Store.Get(ctx, location, maxBytes)
}
