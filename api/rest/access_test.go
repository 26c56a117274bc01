package rest_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/access"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/audit"
)

// fakeStore is a store that vends credentials. A test can make it fail.
type fakeStore struct {
	warehouse.Store

	mu       sync.Mutex
	lifetime time.Duration
	err      error
	most     int // the most locations in a grant; 0 means no limit
	granted  []storage.Grant
	wait     chan struct{} // if not nil, Issue blocks until this channel is closed
}

func newFakeStore() *fakeStore {
	f := &fakeStore{lifetime: time.Hour}
	f.Store = warehouse.Store{ID: "one", Root: "s3://lake/wh", Issuer: f, Settings: map[string]string{"s3.region": "eu-test-1"}}
	return f
}

func (f *fakeStore) Of(context.Context, string) (*warehouse.Store, error) { return &f.Store, nil }

func (f *fakeStore) Close() error { return nil }

func (f *fakeStore) Lifetime() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.lifetime
}

const filesSecret = "secret-of-the-files"

func (f *fakeStore) Issue(_ context.Context, g storage.Grant) (storage.Issued, error) {
	if f.wait != nil {
		<-f.wait
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.most != 0 && len(g.Locations) > f.most {
		return storage.Issued{}, &storage.UnfitLocationError{Location: g.Locations[len(g.Locations)-1]}
	}
	f.granted = append(f.granted, g)
	if f.err != nil {
		return storage.Issued{}, f.err
	}
	id := fmt.Sprintf("key-%d", len(f.granted))
	return storage.Issued{
		ID: id, Expires: time.Now().Add(f.lifetime),
		Settings: map[string]string{"s3.access-key-id": id, "s3.secret-access-key": filesSecret, "s3.session-token": "t"},
	}, nil
}

func (f *fakeStore) grants() []storage.Grant {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.granted)
}

// gives returns an option that makes a node use the store.
func (f *fakeStore) gives(t testing.TB) func(*nodeOptions) {
	t.Helper()
	files := access.New(f, func() string { return "default" })
	return func(o *nodeOptions) { o.Access = files }
}

type withAccess struct {
	wire.Access
	Metadata struct {
		Location string `json:"location"`
	} `json:"metadata"`
}

var vended = http.Header{"X-Iceberg-Access-Delegation": {"vended-credentials"}}

func TestOutdatedNodeVendsOnlyReadAccess(t *testing.T) {
	t.Parallel()
	for age, wantWrite := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		s, f := newSite(t), newFakeStore()
		h, _, _ := audited(t, s, func(o *nodeOptions) {
			f.gives(t)(o)
			o.CurrentAt = func() time.Time { return time.Now().Add(-age) }
		})
		createNamespace(t, h, "a")
		none := http.Header{"X-Iceberg-Access-Delegation": {"none"}}
		ask{method: "POST", path: tables, as: "writer", header: none, body: createTableBody("t")}.want(t, h, 200)
		for _, path := range []string{table, table + "/credentials"} {
			ask{method: "GET", path: path, as: "writer", header: http.Header{"Floeberg-Consistency": {"stale"}}}.want(t, h, 200)
		}
		if got := f.grants(); len(got) != 1 || got[0].Write != wantWrite {
			t.Errorf("a state that is %v old vends %+v", age, got)
		}
	}
}

func TestVendedCredentials(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h, log, sink := audited(t, s, f.gives(t))
	createNamespace(t, h, "a")
	made := decode[withAccess](t, ask{method: "POST", path: tables, as: "writer", body: createTableBody("t")}.want(t, h, 200))
	w := ask{method: "GET", path: "/v1/namespaces/a/tables/t", as: "writer"}.want(t, h, 200) // no prefix: the default warehouse
	if got := w.Header().Get("Cache-Control"); got != "no-store" {
		t.Errorf("Cache-Control: %s", got)
	}
	got := decode[withAccess](t, w)
	stored, err := s.Catalog().FindTable(t.Context(), "", catalog.Identifier{Namespace: []string{"a"}, Name: "t"}, catalog.LoadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	config := map[string]string{
		"s3.region": "eu-test-1", "s3.access-key-id": "key-1", "s3.secret-access-key": filesSecret, "s3.session-token": "t",
		"client.refresh-credentials-endpoint": fmt.Sprintf("v1/default/namespaces/a/tables/t/credentials?table-id=%x", stored.ID),
	}
	keys := map[string]string{"s3.access-key-id": "key-1", "s3.secret-access-key": filesSecret, "s3.session-token": "t"}
	want := wire.Access{Config: config, StorageCredentials: []wire.StorageCredential{{Prefix: made.Metadata.Location, Config: keys}}}
	if diff := cmp.Diff(want, got.Access); diff != "" {
		t.Errorf("a load (-want +got)\n%s", diff)
	}
	if diff := cmp.Diff(want, made.Access); diff != "" {
		t.Errorf("a create (-want +got)\n%s", diff)
	}
	// The path for renewing the credentials is relative to the address of the catalog.
	renewed := decode[wire.Credentials](t, ask{method: "GET", path: "/" + config["client.refresh-credentials-endpoint"], as: "writer"}.want(t, h, 200))
	if diff := cmp.Diff(want.StorageCredentials, renewed.StorageCredentials); diff != "" {
		t.Errorf("renewed (-want +got)\n%s", diff)
	}
	// A reader gets different credentials, and a caller without permissions gets none.
	if got := decode[withAccess](t, ask{method: "GET", path: table, as: "reader"}.want(t, h, 200)); got.Config["s3.access-key-id"] != "key-2" {
		t.Errorf("a reader gets %v", got.Config)
	}
	for _, path := range []string{table, table + "/credentials"} {
		ask{method: "GET", path: path, as: "auditor", header: vended}.want(t, h, 404)
	}
	grants := []storage.Grant{
		{Locations: []string{made.Metadata.Location}, Write: true, Session: "service"},
		{Locations: []string{made.Metadata.Location}, Session: "service"},
	}
	if diff := cmp.Diff(grants, f.grants()); diff != "" {
		t.Errorf("granted (-want +got)\n%s", diff)
	}
	// A client can decline credentials.
	none := http.Header{"X-Iceberg-Access-Delegation": {"none"}}
	if got := decode[withAccess](t, ask{method: "GET", path: table, header: none}.want(t, h, 200)); len(got.Config) != 1 || got.StorageCredentials != nil {
		t.Errorf("got %+v", got.Access)
	}

	staged := `{"name":"s","stage-create":true,"schema":` + oneColumn + `}`
	if got := decode[withAccess](t, ask{method: "POST", path: tables, as: "writer", body: staged}.want(t, h, 200)); got.Config["s3.access-key-id"] != "key-3" {
		t.Errorf("a staged table has %v", got.Config)
	}

	onRecord := map[string]int{}
	for _, r := range find(t, log, audit.Query{}, audit.Position{}, 1000) {
		if r.Event != audit.Credentials || r.Resource.Name != "t" {
			continue
		}
		var given struct {
			Access, ID string
			Locations  []string
			Expires    time.Time
		}
		if err := json.Unmarshal(r.Context, &given); err != nil || !slices.Equal(given.Locations, grants[0].Locations) || time.Until(given.Expires) < 50*time.Minute {
			t.Errorf("%s: %v", r.Context, err)
		}
		onRecord[strings.Join([]string{r.Principal, r.Reason, given.Access, given.ID}, " ")]++
	}
	// The writer created the table, loaded it and renewed its credentials.
	if diff := cmp.Diff(map[string]int{"id-reader vended-credentials read key-2": 1, "id-writer vended-credentials write key-1": 3}, onRecord); diff != "" {
		t.Errorf("on record (-want +got)\n%s", diff)
	}
	sink.mu.Lock()
	defer sink.mu.Unlock()
	if strings.Contains(sink.lines.String(), filesSecret) {
		t.Error("the audit log has a secret")
	}
}

// Credentials are cached, but each request checks the permissions.
func TestCachedCredentialsNeedPermissions(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t"), header: http.Header{"X-Iceberg-Access-Delegation": {"none"}}}.want(t, h, 200)

	f.wait = make(chan struct{})
	var loads sync.WaitGroup
	for range 20 {
		loads.Go(func() {
			if w := (ask{method: "GET", path: table, as: "writer"}).of(h); w.Code != 200 {
				t.Errorf("status %d: %s", w.Code, w.Body)
			}
		})
	}
	close(f.wait)
	loads.Wait()
	if n := len(f.grants()); n != 1 {
		t.Errorf("20 loads at once took %d calls to the store", n)
	}

	// Policies can distinguish access to a table's files from loading its metadata.
	s.PutPolicies("default", `forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"CommitTable", resource) when { context.access == "write" };`)
	if got := decode[withAccess](t, ask{method: "GET", path: table, as: "writer"}.want(t, h, 200)); got.Config["s3.access-key-id"] != "key-2" || f.grants()[1].Write {
		t.Errorf("a former writer gets %v", got.Config)
	}
	s.PutPolicies("default", `forbid (principal, action == Floeberg::Action::"LoadTable", resource) when { context.access != "none" };`)
	if got := decode[withAccess](t, ask{method: "GET", path: table, as: "writer"}.want(t, h, 200)); len(got.Config) != 1 {
		t.Errorf("a former reader gets %v", got.Config)
	}
	ask{method: "GET", path: table + "/credentials", as: "writer"}.want(t, h, 403)
	s.revokeKey("writer")
	ask{method: "GET", path: table, as: "writer"}.want(t, h, 401)
	if n := len(f.grants()); n != 2 {
		t.Errorf("%d calls to the store", n)
	}
}

func TestNotModifiedLeavesLongLivedCredentials(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	changed := ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200).Header().Get("ETag")
	again := func(tag string, status int) string {
		t.Helper()
		return ask{method: "GET", path: table, header: http.Header{"If-None-Match": {tag}}}.want(t, h, status).Header().Get("ETag")
	}
	tag := again(changed, 200) // the response to a change has no credentials
	again(tag, 304)
	// The node reuses credentials for a period that depends on their lifetime. A change of the lifetime therefore starts a new period, and the
	// client gets new credentials.
	f.mu.Lock()
	f.lifetime = 20 * time.Minute
	f.mu.Unlock()
	if next := again(tag, 200); next == tag {
		t.Error("new credentials have the old tag")
	}
	if n := len(f.grants()); n != 2 {
		t.Errorf("%d calls to the store", n)
	}
}

func TestWithoutCredentials(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	f.err = fmt.Errorf("no vended credentials: %w: denied", storage.ErrDenied)
	// The table is created even without credentials. The next load reports the problem.
	if got := decode[withAccess](t, ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)); len(got.Config) != 1 {
		t.Errorf("got %v", got.Config)
	}
	for _, a := range []ask{{method: "GET", path: table}, {method: "POST", path: tables, body: `{"name":"s","stage-create":true,"schema":` + oneColumn + `}`}} {
		if got := a.wantError(t, h, 503, "ServiceUnavailableException"); !strings.Contains(got.Error.Message, "no vended credentials") {
			t.Errorf("%s: %s", a.method, got.Error.Message)
		}
	}
	// If the store vends no credentials, its clients continue to use their own credentials.
	f.Store.Issuer = nil
	if got := decode[withAccess](t, ask{method: "GET", path: table, header: vended}.want(t, h, 200)); len(got.Config) != 1 || got.StorageCredentials != nil {
		t.Errorf("got %+v", got.Access)
	}
	got := ask{method: "GET", path: table + "/credentials"}.wantError(t, h, 406, "UnsupportedOperationException").Error.Message
	for _, way := range []string{"--s3-sts-role", "remote-signing", "share_credentials"} {
		if !strings.Contains(got, way) {
			t.Errorf("%q does not name %s", got, way)
		}
	}
}

func TestNoCredentialsForRestrictedTables(t *testing.T) {
	t.Parallel()
	s, _ := restrictedSite(t)
	f := newFakeStore()
	h := s.node("n2", f.gives(t), func(o *nodeOptions) { o.ReadRestrictions = true })
	for _, path := range []string{table, table + "/credentials"} {
		a := ask{method: "GET", path: path, as: "analyst", header: vended}
		a.wantError(t, h, 403, "ForbiddenException")
		if n := len(f.grants()); n != 0 {
			t.Fatalf("%s: credentials were made", path)
		}
	}
	both := http.Header{"X-Iceberg-Client-Capabilities": {"read-restrictions"}}
	if got := decode[withAccess](t, ask{method: "GET", path: table, as: "analyst", header: both}.want(t, h, 200)); got.Config["s3.access-key-id"] == "" {
		t.Errorf("got %v", got.Config)
	}
}

// BenchmarkLoadWithCredentials compares loads with credentials from the cache to loads without. It alternates the two
// kinds and compares their medians, to reduce the effect of other load on the machine.
func BenchmarkLoadWithCredentials(b *testing.B) {
	s, f := newSite(b), newFakeStore()
	h := s.node("n1", f.gives(b))
	createNamespace(b, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(b, h, 200)
	for _, snapshots := range []int{1, 100} {
		grow(b, h, snapshots)
		b.Run(fmt.Sprintf("snapshots=%d", snapshots), func(b *testing.B) {
			var took [2][]time.Duration
			for b.Loop() {
				for i, way := range []string{"none", "vended-credentials"} {
					begun := time.Now()
					load(h, table, "gzip", "", "X-Iceberg-Access-Delegation", way)
					took[i] = append(took[i], time.Since(begun))
				}
			}
			median := func(all []time.Duration) float64 {
				slices.Sort(all)
				return float64(all[len(all)/2])
			}
			b.ReportMetric(median(took[1])/median(took[0]), "times-a-load-without")
		})
	}
}
