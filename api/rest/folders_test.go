package rest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCredentialsForSeveralFolders(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	first := decode[withAccess](t, ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)).Metadata.Location
	root := first[:strings.LastIndex(first, "/a/")]
	spelled := strings.Replace(root, "file://", "file:", 1)
	commit := func(update string) {
		ask{method: "POST", path: table, body: `{"requirements":[],"updates":[` + update + `]}`}.want(t, h, 200)
	}
	check := func(agent string, prefixes, reached []string) {
		t.Helper()
		var got []string
		for _, c := range decode[withAccess](t, ask{method: "GET", path: table, header: http.Header{"User-Agent": {agent}}}.want(t, h, 200)).StorageCredentials {
			got = append(got, c.Prefix)
		}
		grants := f.grants()
		if diff := cmp.Diff([][]string{prefixes, reached}, [][]string{got, grants[len(grants)-1].Locations}); diff != "" {
			t.Errorf("%s: prefixes and reached folders (-want +got)\n%s", agent, diff)
		}
	}
	const duckdb, java = "duckdb/v1.5.5(linux_amd64) python/3.11", "Apache-HttpClient/5.6.4"

	commit(`{"action":"set-location","location":"` + spelled + `/moved"},{"action":"set-properties","updates":{"write.data.path":"` + spelled + `/data/"}}`)
	all := []string{root + "/moved", root + "/data", first}
	check(duckdb, append([]string{spelled + "/moved"}, all...), all)
	check(java, []string{"file"}, all)

	// A store limits the length of the access policy in a credential. If not all directories fit, the oldest ones are left out.
	f.most = 3
	commit(`{"action":"set-properties","updates":{"write.data.path":"` + root + `/data2"}}`)
	check(java, []string{"file"}, []string{root + "/moved", root + "/data2", root + "/data"})

	ask{method: "POST", path: tables, body: strings.Replace(createTableBody("u"), "{", `{"location":"`+spelled+`/u",`, 1)}.want(t, h, 200)
	got := decode[withAccess](t, ask{method: "GET", path: tables + "/u"}.want(t, h, 200)).StorageCredentials
	if len(got) != 1 || got[0].Prefix != spelled+"/u" {
		t.Errorf("a table with one folder has %+v", got)
	}
}

func TestDuckDBGetsEachSpellingOfS3(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	signs, _ := withLake(t, s)
	load := ask{method: "GET", path: "/v1/lake/namespaces/a/tables/t", header: http.Header{"User-Agent": {"duckdb/v1.5.5"}}}
	var got []string
	for _, c := range decode[withAccess](t, load.want(t, s.node("n1", signs, f.gives(t)), 200)).StorageCredentials {
		got = append(got, c.Prefix)
	}
	want := strings.Fields("s3://lake/wh/a/t s3a://lake/wh/a/t s3n://lake/wh/a/t s3://lake/wh/data-of-t s3a://lake/wh/data-of-t s3n://lake/wh/data-of-t")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestSharingAFolderNeedsTheRightToBothTables(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	first := decode[withAccess](t, ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)).Metadata.Location
	path := `{"write.data.path":"` + first + `-data"}`
	create := func(name string) string {
		return strings.Replace(createTableBody(name), "{", `{"properties":`+path+`,`, 1)
	}
	ask{method: "POST", path: tables, body: create("salaries")}.want(t, h, 200)
	set := `"requirements":[],"updates":[{"action":"set-properties","updates":` + path + `}]`
	changes := []ask{
		{method: "POST", path: tables, as: "writer", body: create("clicks")},
		{method: "POST", path: table, as: "writer", body: `{` + set + `}`},
		{method: "POST", path: "/v1/default/transactions/commit", as: "writer", body: `{"table-changes":[{"identifier":{"namespace":["a"],"name":"t"},` + set + `}]}`},
	}
	s.PutPolicies("default", `forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"CommitTable", resource == Floeberg::Table::"default/a/salaries");`)
	for _, change := range changes {
		change.wantError(t, h, 403, "ForbiddenException")
	}
	s.PutPolicies("default", "")
	changes[0].want(t, h, 200)
	changes[2].want(t, h, 204)
}
