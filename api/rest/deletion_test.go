package rest_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/fsm/state"
)

// fromJava are the headers of Iceberg's Java library, and fromPython those of PyIceberg.
var (
	fromJava   = http.Header{"X-Iceberg-Access-Delegation": {"vended-credentials"}, "X-Client-Version": {"Apache Iceberg 1.12.0 (commit 0)"}}
	fromPython = http.Header{"X-Iceberg-Access-Delegation": {"vended-credentials"}, "X-Client-Version": {"PyIceberg 0.12.0"}}
)

// deletes reports whether the credentials in a response may delete files. They must allow writes.
func (f *fakeStore) deletes(t *testing.T, h http.Handler, a ask) bool {
	t.Helper()
	given := decode[wire.Credentials](t, a.want(t, h, 200)).StorageCredentials
	if len(given) == 0 {
		t.Fatalf("%s %s vends no credentials", a.method, a.path)
	}
	number, err := strconv.Atoi(strings.TrimPrefix(given[0].Config["s3.access-key-id"], "key-"))
	if err != nil {
		t.Fatal(err)
	}
	grant := f.grants()[number-1]
	if !grant.Write {
		t.Errorf("%s %s vends credentials that can't write", a.method, a.path)
	}
	return grant.Delete
}

func (s *site) maintain(t *testing.T, parts string) {
	t.Helper()
	s.Log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: s.Root + "/default", Maintenance: parts})
}

func withMembers(body, members string) string { return strings.Replace(body, "{", "{"+members, 1) }

func TestOnlyCredentialsForJavaDelete(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ parts, table string }{
		"no maintenance":              {},
		"maintenance without orphans": {parts: "compact,expire"},
		"all maintenance":             {parts: "all"},
		"the table opts out":          {parts: "all", table: `"floeberg.maintenance":"off"`},
		"gc is off":                   {table: `"gc.enabled":"false"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, f := newSite(t), newFakeStore()
			h, other := s.node("n1", f.gives(t)), s.node("n2", f.gives(t))
			s.maintain(t, tc.parts)
			createNamespace(t, h, "a")
			create := func(name string) string { return withMembers(createTableBody(name), `"properties":{`+tc.table+`},`) }
			stage := ask{method: "POST", path: tables, body: withMembers(create("staged"), `"stage-create":true,`)}
			renewal := decode[withAccess](t, stage.want(t, h, 200)).Config["client.refresh-credentials-endpoint"]
			if f.deletes(t, h, ask{method: "POST", path: tables, body: create("t"), header: fromPython}) {
				t.Error("the credentials of a create delete")
			}
			repeated := stage
			repeated.header = http.Header{"Idempotency-Key": {"0198b3a2-7c1f-7bb7-a3c0-5b1d2d9a4c11"}}
			repeated.want(t, h, 200)
			if f.deletes(t, other, repeated) {
				t.Error("the credentials of a repeated staged create delete")
			}
			for _, a := range []ask{
				stage,
				{method: "GET", path: "/" + renewal},
				{method: "GET", path: table},
				{method: "GET", path: table + "/credentials"},
				{method: "POST", path: planPath, body: `{}`},
			} {
				// Both clients have the same key and ask the same node, so they share its cache of credentials.
				a.header = fromJava
				if !f.deletes(t, other, a) {
					t.Errorf("%s %s: Java's credentials can't delete", a.method, a.path)
				}
				a.header = fromPython
				if f.deletes(t, other, a) {
					t.Errorf("%s %s: PyIceberg's credentials delete", a.method, a.path)
				}
			}
		})
	}
}

// tableRecord returns the record of the table a.t.
func (s *site) tableRecord(t *testing.T, warehouse string) *state.Table {
	t.Helper()
	v, err := s.Log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	rec, _, _, err := v.Table(warehouse, []string{"a"}, "t")
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

// markUnfenced makes the table a.t an import whose old catalog still accepts commits. The returned function adopts the table.
func (s *site) markUnfenced(t *testing.T, warehouse string) (adopt func()) {
	t.Helper()
	rec := s.tableRecord(t, warehouse)
	rec.Origin, rec.Imported, rec.Unfenced = state.TableOrigin_TABLE_ORIGIN_REGISTERED, new(true), true
	s.Log.Put(t, state.TableKey(warehouse, []string{"a"}, "t"), rec)
	return func() { s.Log.Put(t, state.MaintenanceKey(rec.Id), &state.TableMaintenance{Adopted: true}) }
}

func TestNoCredentialsDeleteWhileAnImportTakesNoCommit(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	f.lifetime = 0 // The ETag then does not change with the time.
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	if !f.deletes(t, h, ask{method: "POST", path: register, body: registerBody("t", s.write(t, "reg", "t")), header: fromJava}) {
		t.Error("Java can't delete its temporary files in a registered table, which takes commits")
	}
	adopt := s.markUnfenced(t, "default")
	load := ask{method: "GET", path: table, header: fromJava}
	for _, a := range []ask{load, {method: "GET", path: table + "/credentials"}, {method: "POST", path: planPath, body: `{}`}} {
		a.header = fromJava
		if f.deletes(t, h, a) {
			t.Errorf("%s %s: the credentials delete files of the old catalog", a.method, a.path)
		}
	}
	again := ask{method: "GET", path: table, header: fromJava.Clone()}
	again.header.Set("If-None-Match", load.want(t, h, 200).Header().Get("ETag"))
	again.want(t, h, 304)
	adopt() // This changes neither the table nor the warehouse.
	if !f.deletes(t, h, again) {
		t.Error("the credentials of an adopted table can't delete")
	}
}

func TestOnlySignaturesForJavaDelete(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h := s.node("n1", signs)
	const batch = `,"body":"<Delete><Object><Key>wh/a/t/data/a</Key></Object></Delete>"`
	want := func(client http.Header, refusal string) {
		t.Helper()
		for _, body := range []string{
			signBody("DELETE", signFiles+"data/a"),
			signBody("DELETE", signFiles+"data/a?x-id=DeleteObject"),
			signBody("DELETE", signFiles+"data/a?uploadId="),
			signBody("POST", "http://store:9000/lake?delete", batch),
		} {
			deletion := ask{method: "POST", path: signing, body: body, header: client}
			if refusal == "" {
				deletion.want(t, h, 200)
			} else if got := deletion.wantError(t, h, 403, "ForbiddenException").Error.Message; !strings.Contains(got, refusal) {
				t.Errorf("%q does not say %q", got, refusal)
			}
		}
		for _, body := range []string{signBody("PUT", signFiles+"data/a"), signBody("DELETE", signFiles+"data/a?uploadId=u")} {
			ask{method: "POST", path: signing, body: body, header: client}.want(t, h, 200)
		}
	}
	want(fromJava, "")
	want(fromPython, "Java library")
	adopt := s.markUnfenced(t, "lake")
	want(fromJava, "its old catalog")
	adopt()
	want(fromJava, "")
	want(fromPython, "Java library")
}

func TestOnlySignaturesForJavaDeleteInAStagedTable(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h := s.node("n1", signs)
	stage := ask{
		method: "POST", path: "/v1/lake/namespaces/a/tables", header: http.Header{"X-Iceberg-Access-Delegation": {"remote-signing"}},
		body: withMembers(createTableBody("new"), `"stage-create":true,`),
	}
	config, properties := settingsIn(t, stage.want(t, h, 200).Body.Bytes())
	file := "http://store:9000/" + strings.TrimPrefix(properties["location"], "s3://") + "/data/a"
	for status, client := range map[int]http.Header{200: fromJava, 403: fromPython} {
		ask{method: "POST", path: "/" + config["s3.signer.endpoint"], body: signBody("DELETE", file), header: client}.want(t, h, status)
	}
}
