package rest_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

const sourceDirectory = "s3://lake/prod/a/t"

// withLakeClone is like withLake, but the table a.t is a clone.
func withLakeClone(t *testing.T) (*site, func(*nodeOptions), lake) {
	t.Helper()
	s := newSite(t)
	signs, l := withLake(t, s)
	s.put(state.TableKey("lake", []string{"a"}, "t"), encode(t, &state.Table{
		Id: []byte("t" + strings.Repeat("-", 15)), Location: "s3://lake/wh/a/t", Source: &state.CloneSource{
			Id: []byte(strings.Repeat("s", 16)), Table: &state.Claim{Warehouse: "prod", Namespace: []string{"a"}, Name: "t"},
			Directories: []string{sourceDirectory},
		},
	}))
	return s, signs, l
}

func TestCloneSignsOnlyGetsInItsSource(t *testing.T) {
	t.Parallel()
	s, signs, _ := withLakeClone(t)
	h := s.node("n1", signs)
	const bucket, file = "http://store:9000/lake", "http://store:9000/lake/prod/a/t/data/a"
	for _, tc := range []struct {
		method, uri, more string
		status            int
	}{
		{"GET", file, "", 200},
		{"HEAD", file, "", 200},
		{"PUT", signFiles + "data/a", "", 200},
		{"DELETE", signFiles + "data/a", "", 200},
		{"PUT", file, "", 403},
		{"DELETE", file, "", 403},
		{"POST", file + "?uploads", "", 403},
		{"GET", file + "?uploadId=1", "", 403},
		{"GET", bucket + "/prod/a/t/", "", 403},
		{"GET", bucket + "/prod/a/t2/data/a", "", 403},
		{"GET", bucket + "?list-type=2&prefix=prod/a/t/data", "", 403},
		{"POST", bucket + "?delete", `,"body":"<Delete><Object><Key>prod/a/t/data/a</Key></Object></Delete>"`, 403},
	} {
		java := http.Header{"X-Client-Version": {"Apache Iceberg 1.10.0"}}
		ask{method: "POST", path: signing, header: java, body: signBody(tc.method, tc.uri, tc.more)}.want(t, h, tc.status)
	}
}

func TestCloneVendsOnlyLimitedCredentials(t *testing.T) {
	t.Parallel()
	const clone = "/v1/lake/namespaces/a/tables/t"
	s, signs, l := withLakeClone(t)
	f := newFakeStore()
	l.store.Issuer, f.most = f, 2
	h := s.node("n1", signs)
	got := decode[withAccess](t, ask{method: "GET", path: clone, header: http.Header{"User-Agent": {"duckdb"}}}.want(t, h, 200))
	if g := f.grants(); len(g) != 1 || !slices.Equal(g[0].GetOnly, []string{sourceDirectory}) || slices.Contains(g[0].Locations, sourceDirectory) {
		t.Errorf("the grants are %+v", g)
	}
	var prefixes []string
	for _, c := range got.StorageCredentials {
		prefixes = append(prefixes, c.Prefix)
	}
	if !slices.Contains(prefixes, sourceDirectory) {
		t.Errorf("DuckDB gets the prefixes %q", prefixes)
	}

	f.lifetime = 0 // as with --share-credentials
	got = decode[withAccess](t, ask{method: "GET", path: clone, header: vended}.want(t, h, 200))
	if got.Config["s3.secret-access-key"] != "" || got.Config["s3.remote-signing-enabled"] != "true" {
		t.Errorf("with the store's own keys, the settings are %v", got.Config)
	}
	if w := (ask{method: "GET", path: clone + "/credentials"}).of(h); strings.Contains(w.Body.String(), filesSecret) {
		t.Errorf("a refresh gets %s", w.Body)
	}
}
