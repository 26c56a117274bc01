package rest_test

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// planned is a response with the files of a scan.
type planned struct {
	Status      string                   `json:"status"`
	PlanID      string                   `json:"plan-id"`
	Credentials []wire.StorageCredential `json:"storage-credentials"`
	PlanTasks   []string                 `json:"plan-tasks"`
	Tasks       []plannedTask            `json:"file-scan-tasks"`
	Deletes     []plannedFile            `json:"delete-files"`
}

type plannedTask struct {
	File     plannedFile     `json:"data-file"`
	Deletes  []int           `json:"delete-file-references"`
	Residual json.RawMessage `json:"residual-filter"`
}

type plannedFile struct {
	Path      string `json:"file-path"`
	Content   string `json:"content"`
	Partition []any  `json:"partition"`
	Records   int    `json:"record-count"`
	Lower     struct {
		Keys   []int    `json:"keys"`
		Values []string `json:"values"`
	} `json:"lower-bounds"`
}

// names returns the last part of each data file's path, sorted.
func (p *planned) names() []string {
	var out []string
	for _, t := range p.Tasks {
		out = append(out, t.File.Path[strings.LastIndex(t.File.Path, "/")+1:])
	}
	slices.Sort(out)
	return out
}

const planPath = table + "/plan"

// createPeople creates a table of people, partitioned by region.
func createPeople(t testing.TB, h http.Handler, name string) (location string) {
	t.Helper()
	body := `{"name":"` + name + `","schema":` + peopleSchema + `,"partition-spec":{"spec-id":0,"fields":[{"source-id":3,"field-id":1000,"name":"region","transform":"identity"}]}}`
	return decode[withAccess](t, ask{method: "POST", path: tables, body: body}.want(t, h, 200)).Metadata.Location
}

// peopleSite returns a site with a node and the table a.t.
func peopleSite(t testing.TB) (s *site, h http.Handler, location string) {
	t.Helper()
	s = newSite(t)
	h = s.node("n1")
	createNamespace(t, h, "a")
	return s, h, createPeople(t, h, "t")
}

func (s *site) putFile(location string, body []byte) string {
	s.t.Helper()
	if err := s.Store.Put(s.t.Context(), location, body); err != nil {
		s.t.Fatal(err)
	}
	return location
}

// manifestOf writes a manifest that lists the given number of data files for a region. For the region EU, the files are named EU-0, EU-1 and
// so on.
func (s *site) manifestOf(location, region string, files int) manifesttest.Listed {
	s.t.Helper()
	entries := make([]manifesttest.DataFile, files)
	for i := range entries {
		entries[i] = manifesttest.DataFile{
			Status: 1, Path: fmt.Sprintf("%s/data/%s-%d", location, region, i), Format: "PARQUET", Partition: []any{region}, Records: 10, Size: 1000,
			Lower: map[int][]byte{1: binary.LittleEndian.AppendUint64(nil, uint64(10*i)), 2: []byte("123")},
			Upper: map[int][]byte{1: binary.LittleEndian.AppendUint64(nil, uint64(10*i+9)), 2: []byte("456")},
		}
	}
	body := manifesttest.Files(2, []manifesttest.PartitionField{{ID: 1000, Name: "region", Type: `"string"`}}, entries)
	bound := []byte(region)
	return manifesttest.Listed{
		Path: s.putFile(location+"/metadata/"+uuid.NewString()+".avro", body), Length: int64(len(body)), Sequence: 1, Snapshot: 1,
		Added: int64(files), Partitions: []manifesttest.Summary{{Lower: bound, Upper: bound}},
	}
}

// deletesOf writes a manifest with a file of position deletes for a region.
func (s *site) deletesOf(location, region string) manifesttest.Listed {
	s.t.Helper()
	body := manifesttest.Files(2, []manifesttest.PartitionField{{ID: 1000, Name: "region", Type: `"string"`}}, []manifesttest.DataFile{
		{Status: 1, Content: 1, Path: location + "/data/" + region + "-deletes", Format: "PARQUET", Partition: []any{region}, Records: 1, Size: 100},
	})
	return manifesttest.Listed{
		Path: s.putFile(location+"/metadata/"+uuid.NewString()+".avro", body), Length: int64(len(body)), Deletes: true, Sequence: 1, Snapshot: 1, Added: 1,
	}
}

// commitSnapshot commits a snapshot with the given manifests, and makes it the table's current snapshot.
func (s *site) commitSnapshot(h http.Handler, path, location string, id int, manifests ...manifesttest.Listed) {
	s.t.Helper()
	list := s.putFile(fmt.Sprintf("%s/metadata/snap-%d-%s.avro", location, id, uuid.NewString()), manifesttest.Listing(manifests))
	ask{method: "POST", path: path, body: fmt.Sprintf(`{"requirements":[],"updates":[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"sequence-number":%d,"timestamp-ms":%d,
		"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}},{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}]}`,
		id, id, time.Now().UnixMilli(), list, id)}.want(s.t, h, 200)
}

func TestPlanOfAnEmptyTable(t *testing.T) {
	t.Parallel()
	h := newSite(t).node("n1")
	createNamespace(t, h, "a")
	createPeople(t, h, "t")
	got := decode[planned](t, ask{method: "POST", path: planPath, body: `{}`}.want(t, h, 200))
	if got.Status != "completed" || got.PlanID == "" || len(got.Tasks) > 0 || len(got.PlanTasks) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestPlan(t *testing.T) {
	t.Parallel()
	s, h, location := peopleSite(t)
	s.commitSnapshot(h, table, location, 1, s.manifestOf(location, "EU", 3), s.manifestOf(location, "US", 2), s.deletesOf(location, "US"))
	for filter, want := range map[string][]string{
		`true`: {"EU-0", "EU-1", "EU-2", "US-0", "US-1"},
		`{"type":"eq","term":"region","value":"EU"}`: {"EU-0", "EU-1", "EU-2"},
		`{"type":"gt","term":"id","value":15}`:       {"EU-1", "EU-2", "US-1"},
		`{"type":"eq","term":"region","value":"X"}`:  nil,
		// This filter is too long to be encoded in a plan id.
		`{"type":"and","left":{"type":"eq","term":"region","value":"US"},"right":{"type":"not-in","term":"ssn","values":["` + strings.Repeat("x", 3000) + `"]}}`: {"US-0", "US-1"},
	} {
		got := decode[planned](t, ask{method: "POST", path: planPath, as: "reader", body: `{"filter":` + filter + `,"stats-fields":["id"],"select":["id"],"min-rows-requested":1}`}.want(t, h, 200))
		if diff := cmp.Diff(want, got.names()); diff != "" || len(got.PlanTasks) > 0 {
			t.Errorf("%.100s: (-want +got)\n%s", filter, diff)
		}
		for _, task := range got.Tasks {
			f, deleted := task.File, strings.Contains(task.File.Path, "US-")
			if deleted != (len(task.Deletes) == 1) || deleted && !strings.HasSuffix(got.Deletes[task.Deletes[0]].Path, "US-deletes") {
				t.Errorf("%s has the deletes %v of %+v", f.Path, task.Deletes, got.Deletes)
			}
			if f.Content != "data" || f.Records != 10 || len(f.Partition) != 1 || !slices.Equal(f.Lower.Keys, []int{1}) || task.Residual == nil {
				t.Errorf("got %+v", task)
			}
		}
		// Another node rebuilds the plan from its id. If the filter did not fit into the id, that node returns more
		// files, and the client filters them.
		again := decode[planned](t, ask{method: "GET", path: planPath + "/" + got.PlanID, as: "reader"}.want(t, s.node("n2"), 200))
		if len(got.PlanID) > 3000 {
			t.Errorf("a plan id of %d bytes", len(got.PlanID))
		}
		if len(filter) > 2000 {
			if len(again.Tasks) != 5 || again.Tasks[0].Residual != nil {
				t.Errorf("without its filter, the plan is %+v", again)
			}
		} else if diff := cmp.Diff(want, again.names()); diff != "" {
			t.Errorf("%s again: (-want +got)\n%s", filter, diff)
		}
		// Java clients get no residual filter, only the constant true. When an engine rewrites a file, Iceberg's Java library leaves out the parts
		// that the residual filter excludes. The rows in those parts would be lost.
		java := http.Header{"X-Client-Version": {"Apache Iceberg 1.12.0 (commit 212aa894e919ff9fdf89160da4aadcbe6858ac01)"}}
		for _, task := range decode[planned](t, ask{method: "POST", path: planPath, body: `{"filter":` + filter + `}`, header: java}.want(t, h, 200)).Tasks {
			if string(task.Residual) != "true" {
				t.Errorf("%.100s: Java gets the residual filter %.100s", filter, task.Residual)
			}
		}
		ask{method: "DELETE", path: planPath + "/" + got.PlanID, as: "reader"}.want(t, h, 204)
	}
}

// A large scan is planned by several requests. Any node can serve them, even after the table has changed.
func TestPlanInParts(t *testing.T) {
	t.Parallel()
	s, h, location := peopleSite(t)
	var manifests []manifesttest.Listed
	want := map[string]bool{}
	for i := range 30 {
		region := fmt.Sprintf("R%d", i)
		manifests = append(manifests, s.manifestOf(location, region, 400))
		for j := range 400 {
			want[fmt.Sprintf("%s-%d", region, j)] = true
		}
	}
	s.commitSnapshot(h, table, location, 1, manifests...)
	first := decode[planned](t, ask{method: "POST", path: planPath, body: `{}`}.want(t, h, 200))
	if len(first.PlanTasks) == 0 || len(first.Tasks) > 6000 {
		t.Fatalf("the first answer has %d files and %d tasks", len(first.Tasks), len(first.PlanTasks))
	}
	s.commitSnapshot(h, table, location, 2, s.manifestOf(location, "new", 1))
	other := s.node("n2")
	got, tasks := first.names(), first.PlanTasks
	for ; len(tasks) > 0; tasks = tasks[1:] {
		body, err := json.Marshal(map[string]string{"plan-task": tasks[0]})
		if err != nil {
			t.Fatal(err)
		}
		next := decode[planned](t, ask{method: "POST", path: table + "/tasks", body: string(body)}.want(t, other, 200))
		got, tasks = append(got, next.names()...), append(tasks, next.PlanTasks...)
	}
	for _, name := range got {
		if !want[name] {
			t.Errorf("%s is there twice, or should not be there", name)
		}
		delete(want, name)
	}
	if len(want) > 0 {
		t.Errorf("%d files are missing", len(want))
	}

	ask{method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"remove-snapshots","snapshot-ids":[1]}]}`}.want(t, h, 200)
	expired := ask{method: "POST", path: table + "/tasks", body: `{"plan-task":"` + first.PlanTasks[0] + `"}`}.wantError(t, h, 404, "NoSuchPlanTaskException")
	if !strings.Contains(expired.Error.Message, "Cannot find snapshot with ID 1") {
		t.Error(expired.Error.Message)
	}
	ask{method: "GET", path: planPath + "/" + first.PlanID}.wantError(t, h, 404, "NoSuchPlanIdException")
}

// lagging simulates the catalog of a node that is behind. FindTable returns an outdated table, unless the read is linearizable.
type lagging struct {
	rest.Catalog
	behind *catalog.Table
}

func (l lagging) FindTable(ctx context.Context, warehouse string, id catalog.Identifier, opts catalog.LoadOptions) (*catalog.Table, error) {
	if opts.Read.Consistency != cluster.Linearizable {
		return l.behind, nil
	}
	return l.Catalog.FindTable(ctx, warehouse, id, opts)
}

// A node that is behind catches up to plan a snapshot that the client knows from another node.
func TestPlanOfASnapshotThatANodeLacks(t *testing.T) {
	t.Parallel()
	s, h, location := peopleSite(t)
	all := s.Catalog()
	behind, err := all.FindTable(t.Context(), "default", catalog.Identifier{Namespace: catalog.Namespace{"a"}, Name: "t"}, catalog.LoadOptions{Decode: true})
	if err != nil {
		t.Fatal(err)
	}
	s.commitSnapshot(h, table, location, 1, s.manifestOf(location, "EU", 1))
	other := s.node("n2", func(o *nodeOptions) { o.restOptions.Catalog = lagging{all, behind} })
	for body, want := range map[string]int{`{}`: 0, `{"snapshot-id":1}`: 1} {
		got := decode[planned](t, ask{method: "POST", path: planPath, body: body, header: http.Header{"Floeberg-Consistency": {"stale"}}}.want(t, other, 200))
		if len(got.Tasks) != want {
			t.Errorf("%s: %d files, want %d", body, len(got.Tasks), want)
		}
	}
}

// A plan reveals only what the caller could also learn by loading the table and reading its files.
func TestPlansKeepToThePolicies(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1", handsOut)
	createNamespace(t, h, "a")
	location := createPeople(t, h, "t")
	s.commitSnapshot(h, table, location, 1, s.manifestOf(location, "EU", 2), s.manifestOf(location, "US", 2))
	s.PutPolicies("", restrictedPolicies+`permit (principal in Floeberg::Group::"browser", action in Floeberg::Action::"Read", resource) when { context.access == "none" };`)
	for _, who := range []string{"analyst", "support", "browser"} {
		s.giveKey(who, who)
	}
	all, eu := []string{"EU-0", "EU-1", "US-0", "US-1"}, []string{"EU-0", "EU-1"}
	const bySSN = `{"filter":{"type":"eq","term":"ssn","value":"789"},"stats-fields":["id","ssn"]}`
	for _, tc := range []struct {
		who, body string
		want      []string
		stats     []int
	}{
		{"writer", `{"stats-fields":["id","ssn"]}`, all, []int{1, 2}},
		{"writer", bySSN, nil, nil},
		{"analyst", `{"stats-fields":["id","ssn"]}`, eu, []int{1, 2}},
		{"support", bySSN, all, []int{1}}, // the plan must not reveal whether the SSN exists
	} {
		got := decode[planned](t, ask{method: "POST", path: planPath, as: tc.who, body: tc.body, header: keeps}.want(t, h, 200))
		if diff := cmp.Diff(tc.want, got.names()); diff != "" {
			t.Errorf("%s %s: (-want +got)\n%s", tc.who, tc.body, diff)
		}
		for _, task := range got.Tasks {
			if !slices.Equal(task.File.Lower.Keys, tc.stats) {
				t.Errorf("%s gets statistics of %v", tc.who, task.File.Lower.Keys)
			}
		}
	}
	mine := decode[planned](t, ask{method: "POST", path: planPath, as: "writer", body: `{}`}.want(t, h, 200)).PlanID
	theirs := decode[planned](t, ask{method: "GET", path: planPath + "/" + mine, as: "analyst", header: keeps}.want(t, h, 200))
	if diff := cmp.Diff(eu, theirs.names()); diff != "" {
		t.Errorf("with the id of another's plan (-want +got)\n%s", diff)
	}
	for _, a := range []ask{{method: "POST", path: planPath, body: `{}`}, {method: "GET", path: planPath + "/" + mine}, {method: "POST", path: table + "/tasks", body: `{"plan-task":"` + mine + `"}`}} {
		a.as = "analyst"
		if e := a.wantError(t, h, 403, "ForbiddenException"); !strings.Contains(e.Error.Message, "X-Iceberg-Client-Capabilities") {
			t.Error(e.Error.Message)
		}
		a.as = "browser" // may load the table, without access to its files
		a.wantError(t, h, 403, "ForbiddenException")
		a.as = "auditor"
		a.want(t, h, 404)
	}
	ask{method: "GET", path: table, as: "browser"}.want(t, h, 200)

	// Plans can't hide the values of an identity partition, so a client with any column mask is not offered server-side planning.
	s.Log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: s.root + "/default", Clients: &state.WarehouseClients{ServerPlanning: true}})
	for who, want := range map[string]string{"writer": "server", "analyst": "server", "support": ""} {
		if got := decode[withAccess](t, ask{method: "GET", path: table, as: who, header: keeps}.want(t, h, 200)).Config["scan-planning-mode"]; got != want {
			t.Errorf("%s is offered %q", who, got)
		}
	}
}

// A caller that may change one table must not be able to read another table by listing that table's manifests in its own snapshots.
func TestPlansReadOnlyTheTablesOwnManifests(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	location, other := createPeople(t, h, "t"), createPeople(t, h, "other")
	s.commitSnapshot(h, table, location, 1, s.manifestOf(other, "EU", 1))
	if e := (ask{method: "POST", path: planPath, body: `{}`}).wantError(t, h, 406, "UnsupportedOperationException"); !strings.Contains(e.Error.Message, "not below the location of the table") {
		t.Error(e.Error.Message)
	}
	s.commitSnapshot(h, table, other, 2, s.manifestOf(location, "EU", 1))
	ask{method: "POST", path: planPath, body: `{}`}.wantError(t, h, 406, "UnsupportedOperationException")

	missing := s.manifestOf(location, "EU", 1)
	if err := s.Store.Delete(t.Context(), missing.Path); err != nil {
		t.Fatal(err)
	}
	s.commitSnapshot(h, table, location, 3, missing)
	if e := (ask{method: "POST", path: planPath, body: `{}`}).wantError(t, h, 404, "NotFoundException"); !strings.Contains(e.Error.Message, missing.Path) {
		t.Error(e.Error.Message)
	}
	damaged := s.manifestOf(location, "EU", 1)
	damaged.Path = s.putFile(location+"/metadata/damaged.avro", []byte("Obj"))
	s.commitSnapshot(h, table, location, 4, damaged)
	ask{method: "POST", path: planPath, body: `{}`}.wantError(t, h, 422, "UnprocessableEntityException")
}

// A response repeats the filter for each file and each plan task. The response's size must stay bounded even with a long filter.
func TestPlanWithALongFilter(t *testing.T) {
	t.Parallel()
	s, h, location := peopleSite(t)
	var manifests []manifesttest.Listed
	for i := range 20 {
		manifests = append(manifests, s.manifestOf(location, fmt.Sprintf("R%d", i), 400))
	}
	s.commitSnapshot(h, table, location, 1, manifests...)
	numbers := make([]string, 50_000)
	for i := range numbers {
		numbers[i] = fmt.Sprintf(`"2%08d"`, i)
	}
	body := `{"filter":{"type":"in","term":"ssn","values":[` + strings.Join(numbers, ",") + `]}}`
	if e := (ask{method: "POST", path: planPath, body: body}).wantError(t, h, 406, "UnsupportedOperationException"); !strings.Contains(e.Error.Message, "filter is too long") {
		t.Error(e.Error.Message)
	}
	java := http.Header{"X-Client-Version": {"Apache Iceberg 1.12.0"}} // gets no residual filters
	w := ask{method: "POST", path: planPath, body: body, header: java}.want(t, h, 200)
	if got := decode[planned](t, w); len(got.Tasks) == 0 || len(got.PlanTasks) == 0 || w.Body.Len() > 40<<20 {
		t.Errorf("%d files, %d tasks in %d bytes", len(got.Tasks), len(got.PlanTasks), w.Body.Len())
	}
}

// Clients that ask for file access get credentials that work on their own, without the settings from the table's load response.
func TestPlanWithCredentials(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h, log, _ := audited(t, s, f.gives(t))
	createNamespace(t, h, "a")
	location := createPeople(t, h, "t")
	s.commitSnapshot(h, table, location, 1, s.manifestOf(location, "EU", 1))
	if got := decode[planned](t, ask{method: "POST", path: planPath, as: "reader", body: `{}`}.want(t, h, 200)); got.Credentials != nil {
		t.Errorf("got %v unasked", got.Credentials)
	}
	w := ask{method: "POST", path: planPath, as: "reader", body: `{}`, header: vended}.want(t, h, 200)
	got := decode[planned](t, w)
	if len(got.Credentials) != 1 || got.Credentials[0].Prefix != location || w.Header().Get("Cache-Control") != "no-store" {
		t.Fatalf("got %v", got.Credentials)
	}
	config := got.Credentials[0].Config
	if config["s3.region"] != "eu-test-1" || config["s3.secret-access-key"] != filesSecret {
		t.Errorf("got %v", config)
	}
	ask{method: "GET", path: "/" + config["client.refresh-credentials-endpoint"] + "&planId=" + got.PlanID, as: "reader"}.want(t, h, 200)
	given := 0
	for _, r := range find(t, log, audit.Query{}, audit.Position{}, 1000) {
		if r.Event == audit.Credentials && r.Principal == "id-reader" {
			given++
		}
	}
	if given != 2 {
		t.Errorf("%d records of credentials, want 2", given)
	}
}

// Clients are offered scan planning if the warehouse enables it.
func TestWarehouseOffersPlans(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h := s.node("n1", f.gives(t))
	s.Log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: s.root + "/default", Clients: &state.WarehouseClients{ServerPlanning: true}})
	createNamespace(t, h, "a")
	mode := func(name string) string {
		made := decode[withAccess](t, ask{method: "POST", path: tables, body: createTableBody(name)}.want(t, h, 200)).Config
		loaded := decode[withAccess](t, ask{method: "GET", path: tables + "/" + name}.want(t, h, 200)).Config
		if made["scan-planning-mode"] != loaded["scan-planning-mode"] {
			t.Errorf("created with %v, loaded with %v", made, loaded)
		}
		return loaded["scan-planning-mode"]
	}
	if got := mode("t"); got != "server" {
		t.Errorf("got %q", got)
	}
	s.Log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: s.root + "/default"})
	if got := mode("after"); got != "" {
		t.Errorf("%q without the setting", got)
	}
}

func TestInvalidPlans(t *testing.T) {
	t.Parallel()
	h := newSite(t).node("n1")
	createNamespace(t, h, "a")
	createPeople(t, h, "t")
	for _, tc := range []struct {
		method, path, body string
		status             int
		errorType, message string
	}{
		{"POST", planPath, `{"snapshot-id":"x"}`, 400, "BadRequestException", `field "snapshot-id"`},
		{"POST", planPath, `{"snapshot-id":7}`, 400, "BadRequestException", "Cannot find snapshot with ID 7"},
		{"POST", planPath, `{"start-snapshot-id":7}`, 400, "BadRequestException", "end-snapshot-id"},
		{"POST", planPath, `{"select":"x"}`, 400, "BadRequestException", `field "select"`},
		{"POST", planPath, `{"stats-fields":[1]}`, 400, "BadRequestException", `field "stats-fields.0"`},
		{"POST", planPath, `{"filter":{"type":"eq","term":"none","value":1}}`, 400, "BadRequestException", "none"},
		{"POST", planPath, `[]`, 400, "BadRequestException", "not a JSON object"},
		{"POST", tables + "/none/plan", `{}`, 404, "NoSuchTableException", "none"},
		{"POST", "/v1/default/namespaces/none/tables/t/plan", `{}`, 404, "NoSuchTableException", "none.t"},
		{"GET", planPath + "/1", "", 404, "NoSuchPlanIdException", "plan the scan again"},
		{"DELETE", planPath + "/1.2.3", "", 404, "NoSuchPlanIdException", "plan the scan again"},
		{"POST", table + "/tasks", `{}`, 400, "BadRequestException", `"plan-task" is missing`},
		{"POST", table + "/tasks", `{"plan-task":"1.0.1.e"}`, 404, "NoSuchPlanTaskException", "plan the scan again"},
		{"POST", table + "/tasks", `{"plan-task":"1.0.1.MQ"}`, 404, "NoSuchPlanTaskException", "plan the scan again"},
	} {
		got := ask{method: tc.method, path: tc.path, body: tc.body}.wantError(t, h, tc.status, tc.errorType)
		if !strings.Contains(got.Error.Message, tc.message) {
			t.Errorf("%s %s %s: %s", tc.method, tc.path, tc.body, got.Error.Message)
		}
	}
	config := decode[struct{ Endpoints []string }](t, ask{method: http.MethodGet, path: "/v1/config"}.want(t, h, 200))
	for _, endpoint := range []string{"POST …/plan", "GET …/plan/{plan-id}", "DELETE …/plan/{plan-id}", "POST …/tasks"} {
		if !slices.Contains(config.Endpoints, strings.Replace(endpoint, "…", "/v1/{prefix}/namespaces/{namespace}/tables/{table}", 1)) {
			t.Errorf("%s is not advertised", endpoint)
		}
	}
}
