package rest_test

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/access"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/audit"
)

const (
	signing   = "/v1/lake/namespaces/a/tables/t/sign"
	signFiles = "http://store:9000/lake/wh/a/t/"
)

// lake provides the store of the warehouse "lake". The tests send no requests to this store.
type lake struct{ store *warehouse.Store }

func (l lake) Of(context.Context, string) (*warehouse.Store, error) { return l.store, nil }

// withLake adds the warehouse "lake" to a site. The warehouse is in S3 and has the table a.t.
func withLake(t testing.TB, s *site) (signs func(*nodeOptions), l lake) {
	t.Helper()
	cfg := storage.Config{S3: storage.S3Config{Endpoint: "http://store:9000", Region: "eu-test-1", AccessKeyID: "AKID", SecretAccessKey: "secret", PathStyle: true}}
	l = lake{&warehouse.Store{Root: "s3://lake/wh", Config: cfg}}
	var err error
	if l.store.Settings, err = provider.ClientSettings(l.store.Root, cfg); err != nil {
		t.Fatal(err)
	}
	if l.store.Store, err = provider.Open(l.store.Root, cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.store.Close(); err != nil {
			t.Error(err)
		}
	})
	s.put(state.WarehouseKey("lake"), encode(t, &state.Warehouse{Name: "lake", Root: l.store.Root}))
	s.put(state.NamespaceKey("lake", []string{"a"}), encode(t, &state.Namespace{Path: []string{"a"}, Location: l.store.Root + "/a"}))
	putTable(t, s, "t")
	files := access.New(l, func() string { return "default" })
	return func(o *nodeOptions) {
		o.Access = files
		o.Catalog = s.Catalog(func(o *catalog.Options) {
			o.Stores = func(context.Context, string) (metadata.Store, error) { return l.store, nil }
		})
	}, l
}

// putTable adds a table to the state, as another node would.
func putTable(t testing.TB, s *site, name string) {
	t.Helper()
	location := "s3://lake/wh/a/" + name
	id := []byte((name + strings.Repeat("-", 16))[:16])
	s.put(state.TableKey("lake", []string{"a"}, name), encode(t, &state.Table{Id: id, Location: location}))
	table, err := iceberg.NewTable(iceberg.Env{NowMs: 1, NewUUID: uuid.NewString}, iceberg.CreateSpec{
		Location: location, Schema: []byte(oneColumn), Properties: map[string]string{"write.data.path": "s3://lake/wh/data-of-" + name},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.put(state.HeadKey(id), table.Head())
	for _, part := range table.Parts() {
		s.put(state.PartKey(id, uint8(part.List), part.Ordinal), part.JSON)
	}
	s.put(state.LocationKey(location), encode(t, &state.LocationOwner{Id: id}))
}

func signBody(method, uri string, more ...string) string {
	return `{"region":"eu-test-1","method":"` + method + `","uri":"` + uri + `","headers":{"User-Agent":["x"]}` + strings.Join(more, "") + `}`
}

func TestSigningNeedsTheRightToTheFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h := s.node("n1", signs)
	for _, tc := range []struct {
		as, method, uri string
		status          int
		caching         string
	}{
		{"reader", "GET", signFiles + "data/a", 200, "private"},
		{"reader", "HEAD", signFiles + "data/a", 200, "private"},
		{"reader", "PUT", signFiles + "data/a", 403, ""},
		{"reader", "DELETE", signFiles + "data/a", 403, ""},
		{"reader", "POST", signFiles + "data/a?uploads", 403, ""},
		{"writer", "PUT", signFiles + "data/a", 200, "no-cache"},
		{"writer", "PUT", "http://store:9000/lake/wh/data-of-t/a", 200, "no-cache"},
		{"writer", "PUT", "http://store:9000/lake/wh/data-of-t2/a", 403, ""},
		{"writer", "GET", "http://store:9000/lake/wh/a/t2/data/a", 403, ""},
		{"writer", "GET", "http://elsewhere/lake/wh/a/t/data/a", 403, ""},
		{"auditor", "GET", signFiles + "data/a", 404, ""},
		{"-", "GET", signFiles + "data/a", 401, ""},
	} {
		w := ask{method: "POST", path: signing, as: tc.as, body: signBody(tc.method, tc.uri)}.want(t, h, tc.status)
		if tc.status != 200 {
			continue
		}
		if got := w.Header().Get("Cache-Control"); got != tc.caching {
			t.Errorf("%s: Cache-Control: %s, want %s", tc.method, got, tc.caching)
		}
		got := decode[struct {
			URI     string
			Headers map[string][]string
		}](t, w)
		if got.URI != tc.uri || len(got.Headers["Authorization"]) != 1 || len(got.Headers["X-Amz-Date"]) != 1 || got.Headers["User-Agent"] != nil {
			t.Errorf("%s %s: %+v", tc.method, tc.uri, got)
		}
	}
	ask{method: "POST", path: strings.Replace(signing, "/t/", "/none/", 1), body: signBody("GET", signFiles+"a")}.wantError(t, h, 404, "NoSuchTableException")
	for _, body := range []string{`[]`, `{"uri":1}`, `{"headers":{"a":"b"}}`} {
		ask{method: "POST", path: signing, body: body}.wantError(t, h, 400, "BadRequestException")
	}
	ask{method: "POST", path: signing, body: signBody("GET", signFiles+"a")}.wantError(t, s.node("n2", func(o *nodeOptions) { signs(o); o.Access = nil }), 406, "UnsupportedOperationException")
}

// reads records the consistency of each catalog read that a signing request makes.
type reads struct {
	spy
	mu    sync.Mutex
	asked []ledger.Read
}

func (r *reads) FindTable(ctx context.Context, warehouse string, id catalog.Identifier, opts catalog.LoadOptions) (*catalog.Table, error) {
	r.mu.Lock()
	r.asked = append(r.asked, opts.Read)
	r.mu.Unlock()
	return r.Catalog.FindTable(ctx, warehouse, id, opts)
}

func TestSigningDoesNotAskTheLeaderForEachFile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	seen := &reads{}
	h := s.node("n1", signs, func(o *nodeOptions) { seen.Catalog, o.Catalog = o.Catalog, seen })
	s.giveKey("etl", "writer")
	get := ask{method: "POST", path: signing, as: "etl", body: signBody("GET", signFiles+"a"), header: http.Header{"Floeberg-Consistency": {"stale"}}}
	get.want(t, h, 200)
	if diff := cmp.Diff([]ledger.Read{{Consistency: cluster.Bounded, MaxStaleness: time.Second}}, seen.asked); diff != "" {
		t.Error(diff)
	}
	s.giveKey("etl", "reader")
	ask{method: "POST", path: signing, as: "etl", body: signBody("PUT", signFiles+"a")}.want(t, h, 403)
	s.revokeKey("etl")
	get.want(t, h, 401)
}

func TestNoSignaturesForFilesThatMayBeReadInPart(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h := s.node("n1", signs, handsOut)
	s.PutPolicies("", restrictedPolicies)
	s.giveKey("analyst", "analyst")
	get := ask{method: "POST", path: signing, as: "analyst", body: signBody("GET", signFiles+"a")}
	if e := get.wantError(t, h, 403, "ForbiddenException"); !strings.Contains(e.Error.Message, "read-restrictions") {
		t.Errorf("got %s", e.Error.Message)
	}
	get.header = keeps
	get.want(t, h, 200)
}

// settingsIn returns the settings for file access in a response.
func settingsIn(t testing.TB, raw []byte) (config map[string]string, properties map[string]string) {
	t.Helper()
	var body struct {
		Config  map[string]string `json:"config"`
		Signing *struct{ Properties map[string]string }
	}
	if err := json.Unmarshal([]byte(strings.Replace(string(raw), `"remote-signing-config"`, `"signing"`, 1)), &body); err != nil {
		t.Fatal(err)
	}
	if (body.Signing != nil) != (body.Config["s3.remote-signing-enabled"] == "true") {
		t.Errorf("old and new clients are told different things: %s", raw)
	}
	if body.Signing != nil {
		properties = body.Signing.Properties
	}
	return body.Config, properties
}

func TestSigningForAStagedTable(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, l := withLake(t, s)
	h := s.node("n1", signs)
	create := ask{method: "POST", path: "/v1/lake/namespaces/a/tables", as: "writer", body: strings.Replace(createTableBody("new + one"), "{", `{"stage-create":true,`, 1)}
	if config, _ := settingsIn(t, create.want(t, h, 200).Body.Bytes()); config["s3.signer.endpoint"] != "" || config["s3.remote-signing-enabled"] != "" {
		t.Errorf("a client that has not asked is told to sign: %v", config)
	}
	create.header = http.Header{"X-Iceberg-Access-Delegation": {"remote-signing"}}
	config, properties := settingsIn(t, create.want(t, h, 200).Body.Bytes())
	// A client may ignore the signer and use its own storage keys. The response must not overwrite these keys, not even with empty values.
	for _, name := range []string{"s3.access-key-id", "s3.secret-access-key", "s3.session-token"} {
		if value, ok := config[name]; ok {
			t.Errorf("%s is %q, and would replace the client's own", name, value)
		}
	}
	place := properties["location"]
	if !strings.HasPrefix(place, l.store.Root+"/a/") {
		t.Fatalf("staged at %q: %v", place, config)
	}
	file := "http://store:9000/" + strings.TrimPrefix(place, "s3://") + "/data/a"
	endpoint := "/" + config["s3.signer.endpoint"]
	bare, _, _ := strings.Cut(endpoint, "?")
	sent := func(place string) string { return `,"properties":{"location":"` + place + `"}` }
	ask{method: "POST", path: endpoint, as: "writer", body: signBody("PUT", file)}.want(t, h, 200)
	ask{method: "POST", path: bare, as: "writer", body: signBody("PUT", file, sent(place))}.want(t, h, 200)
	ask{method: "POST", path: bare, as: "writer", body: signBody("PUT", file)}.wantError(t, h, 404, "NoSuchTableException")
	ask{method: "POST", path: endpoint, as: "reader", body: signBody("PUT", file)}.want(t, h, 403)
	ask{method: "POST", path: endpoint, as: "reader", body: signBody("GET", file)}.want(t, h, 403)
	ask{method: "POST", path: endpoint, as: "writer", body: signBody("PUT", signFiles+"a")}.want(t, h, 403)
	// Signing for an unused table name gives no access to the locations of other tables.
	for _, taken := range []string{"s3://lake/wh/a/t", "s3://lake/wh/a/t/data", "s3://lake/wh/a", "s3://lake/wh", "s3://other/x"} {
		w := ask{method: "POST", path: bare, as: "writer", body: signBody("GET", signFiles+"a", sent(taken))}.of(h)
		if w.Code != 403 && w.Code != 409 {
			t.Errorf("%s: %d %s", taken, w.Code, w.Body)
		}
	}
	// The client sends the staged table's other directories back to the signer, as it does with the location.
	create.body = strings.Replace(create.body, "{", `{"properties":{"write.data.path":"s3a://lake/wh/new-data"},`, 1)
	config, properties = settingsIn(t, create.want(t, h, 200).Body.Bytes())
	const data = "http://store:9000/lake/wh/new-data/a"
	all, err := json.Marshal(properties)
	if err != nil {
		t.Fatal(err)
	}
	ask{method: "POST", path: "/" + config["s3.signer.endpoint"], as: "writer", body: signBody("PUT", data)}.want(t, h, 200)
	ask{method: "POST", path: bare, as: "writer", body: signBody("PUT", data, `,"properties":`+string(all))}.want(t, h, 200)
	ask{method: "POST", path: endpoint + "&folders=s3://lake/wh/a/t", as: "writer", body: signBody("GET", signFiles+"a")}.want(t, h, 403)
	// For an existing table, the signer uses the stored location and ignores the one in the request.
	ask{method: "POST", path: signing, as: "writer", body: signBody("PUT", file, sent(place))}.want(t, h, 403)
}

func TestOneRecordForManySignatures(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h, log, _ := audited(t, s, signs)
	for _, method := range []string{"GET", "PUT", "GET", "PUT", "HEAD"} {
		ask{method: "POST", path: signing, as: "writer", body: signBody(method, signFiles+"a")}.want(t, h, 200)
	}
	ask{method: "POST", path: signing, as: "reader", body: signBody("GET", signFiles+"a")}.want(t, h, 200)
	got := map[string]int{}
	for _, r := range find(t, log, audit.Query{}, audit.Position{}, 100) {
		if r.Event != audit.Begin {
			got[strings.Join([]string{string(r.Event), r.Principal, r.Reason, string(r.Context)}, " ")]++
		}
	}
	want := map[string]int{
		`credentials id-writer remote-signing {"access":"read","locations":["s3://lake/wh/a/t"]}`:  1,
		`credentials id-writer remote-signing {"access":"write","locations":["s3://lake/wh/a/t"]}`: 1,
		`credentials id-reader remote-signing {"access":"read","locations":["s3://lake/wh/a/t"]}`:  1,
	}
	if diff := cmp.Diff(want, maps.Clone(got)); diff != "" {
		t.Error(diff)
	}
}

func BenchmarkSigning(b *testing.B) {
	s := newSite(b)
	signs, _ := withLake(b, s)
	h := s.node("n1", signs)
	a := ask{method: "POST", path: signing, as: "writer", body: signBody("PUT", signFiles+"data/a")}
	for b.Loop() {
		if w := a.of(h); w.Code != 200 {
			b.Fatal(w.Body)
		}
	}
}
