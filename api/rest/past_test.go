package rest_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// prefixOfNow returns a path prefix that serves the warehouse as of the current point in time.
func prefixOfNow(t *testing.T, h http.Handler, warehouse string) string {
	t.Helper()
	config := decode[struct{ Overrides map[string]string }](t, ask{method: "GET", path: "/v1/config?warehouse=" + warehouse + "@0s"}.want(t, h, 200))
	return "/v1/" + config.Overrides["prefix"]
}

func TestPastCredentialsReadOnlyWhatNobodyElseOwns(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	location := decode[withAccess](t, ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)).Metadata.Location
	past := prefixOfNow(t, h, "default") + "/namespaces/a/tables/t"
	ask{method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"b"}}]}`}.want(t, h, 200)
	got := decode[withAccess](t, ask{method: "GET", path: past, header: vended}.want(t, h, 200))
	if last := f.grants()[len(f.grants())-1]; !cmp.Equal(last, storage.Grant{Locations: []string{location}, Session: last.Session}) {
		t.Errorf("granted %+v", last)
	}
	refresh := "/" + got.Config["client.refresh-credentials-endpoint"]
	if strings.ReplaceAll(refresh, "%40", "@") != past+"/credentials" {
		t.Errorf("credentials are renewed at %s", refresh)
	}

	ask{method: "DELETE", path: table}.want(t, h, 204)
	ask{method: "POST", path: tables, body: fmt.Sprintf(`{"name":"secret","location":%q,"schema":%s}`, location, oneColumn)}.want(t, h, 200)
	for _, path := range []string{past, refresh} {
		if w := (ask{method: "GET", path: path, header: vended}).of(h); w.Code >= 500 || strings.Contains(w.Body.String(), filesSecret) {
			t.Errorf("%s, when another table has the location: %d %s", path, w.Code, w.Body)
		}
	}
}

func TestPastCredentialsReachNoAddedFolderAfterItsRelease(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	location := decode[withAccess](t, ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)).Metadata.Location
	cat, id := s.Catalog(), catalog.Identifier{Namespace: []string{"a"}, Name: "t"}
	kept, released := location+"-kept", location+"-released"
	if _, err := cat.AddFolders(t.Context(), ledger.Change{Permissions: permit.Writer{}}, "", id, []string{kept, released}); err != nil {
		t.Fatal(err)
	}
	past := prefixOfNow(t, h, "default") + "/namespaces/a/tables/t"
	if _, err := cat.ReleaseFolder(t.Context(), ledger.Change{}, "", id, released); err != nil {
		t.Fatal(err)
	}
	ask{method: "GET", path: past, header: vended}.want(t, h, 200)
	if last := f.grants()[len(f.grants())-1]; !slices.Equal(last.Locations, []string{location, kept}) {
		t.Errorf("granted %+v", last)
	}
}

func TestPastSignaturesReadOnlyWhatNobodyElseOwns(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h := s.node("n1", signs)
	createNamespace(t, h, "b") // The records of withLake have no events, so the timeline would be empty.
	past := prefixOfNow(t, h, "lake") + "/namespaces/a/tables/t/sign"
	ask{method: "POST", path: past, body: signBody("GET", signFiles+"data/a")}.want(t, h, 200)
	ask{method: "POST", path: past, body: signBody("PUT", signFiles+"data/a")}.want(t, h, 403)
	ask{method: "DELETE", path: "/v1/lake/namespaces/a/tables/t"}.want(t, h, 204)
	s.put(state.LocationKey("s3://lake/wh/a/t/data"), encode(t, &state.LocationOwner{Id: []byte("another table---")}))
	ask{method: "POST", path: past, body: signBody("GET", signFiles+"data/a")}.want(t, h, 403)
}

func TestPastLoadsAndPlans(t *testing.T) {
	t.Parallel()
	s, h, location := peopleSite(t)
	s.commitSnapshot(h, table, location, 1, s.manifestOf(location, "EU", 2))
	past := prefixOfNow(t, h, "default") + "/namespaces/a/tables/t"
	then := ask{method: "GET", path: table}.want(t, h, 200)
	s.commitSnapshot(h, table, location, 2, s.manifestOf(location, "US", 1))
	old := decode[struct {
		File string `json:"metadata-location"`
	}](t, then).File
	if err := s.Store.Delete(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	w := ask{method: "GET", path: past}.want(t, h, 200)
	if w.Body.String() != then.Body.String() {
		t.Errorf("the past has %s, not %s", w.Body, then.Body)
	}
	held := http.Header{"If-None-Match": {w.Header().Get("ETag")}}
	ask{method: "GET", path: past, header: held}.want(t, h, 304)
	ask{method: "GET", path: table, header: held}.want(t, h, 200)
	for path, want := range map[string][]string{past: {"EU-0", "EU-1"}, table: {"US-0"}} {
		plan := decode[planned](t, ask{method: "POST", path: path + "/plan", body: `{}`}.want(t, h, 200))
		again := decode[planned](t, ask{method: "GET", path: path + "/plan/" + plan.PlanID}.want(t, s.node("n2"), 200))
		if !slices.Equal(plan.names(), want) || !slices.Equal(again.names(), want) {
			t.Errorf("%s: %q, then %q", path, plan.names(), again.names())
		}
	}
	report := `{"report-type":"scan-report","table-name":"t","snapshot-id":1,"filter":true,"schema-id":0,"projected-field-ids":[],"projected-field-names":[],"metrics":{}}`
	ask{method: "POST", path: past + "/metrics", body: report}.want(t, h, 204)
}

func TestRestrictionsOfBothNamesApplyToThePast(t *testing.T) {
	t.Parallel()
	s, h := restrictedSite(t)
	createNamespace(t, h, "hr")
	policies := func(masked string) {
		s.PutPolicies("", `permit (principal in Floeberg::Group::"admin", action, resource); permit (principal, action == Floeberg::Action::"GetConfig", resource);
			@row_filter("{\"type\":\"eq\",\"term\":\"region\",\"value\":\"EU\"}")
			permit (principal in Floeberg::Group::"analyst", action in Floeberg::Action::"Read", resource) when { resource has top && resource.top == "a" };
			@column_mask("{\"`+masked+`\":\"show-last-4\"}")
			permit (principal in Floeberg::Group::"analyst", action in Floeberg::Action::"Read", resource) when { resource has top && resource.top == "hr" };`)
	}
	policies("ssn")
	prefix := prefixOfNow(t, h, "default")
	ask{header: http.Header{"Floeberg-Lift-Restrictions": {"true"}}, method: "POST", path: "/v1/default/tables/rename", body: `{"source":{"namespace":["a"],"name":"t"},"destination":{"namespace":["hr"],"name":"t"}}`}.want(t, h, 204)
	load := ask{method: "GET", path: prefix + "/namespaces/a/tables/t", as: "analyst", header: keeps}
	if got, want := restrictionsOf(t, load.want(t, h, 200)), `{"required-column-projections":`+noSSN+`,"required-row-filter":`+onlyEU+`}`; got != want {
		t.Errorf("told %s, want %s", got, want)
	}
	if w := (ask{method: "POST", path: prefix + "/events", as: "analyst", body: `{}`}).want(t, h, 200); !strings.Contains(w.Body.String(), `"x-hidden":"counts"`) {
		t.Errorf("the feed lacks the table, or the filter of its old name: %s", w.Body)
	}
	policies("later_column")
	load.want(t, h, 403)
}

func TestReadersSeeThePastOfARebuiltTable(t *testing.T) {
	t.Parallel()
	const reads = `permit (principal in Floeberg::Group::"admin", action, resource); permit (principal, action == Floeberg::Action::"GetConfig", resource);
		permit (principal, action in Floeberg::Action::"Read", resource) when { resource is Floeberg::Namespace || resource == Floeberg::Table::"default/a/t" };`
	for name, tc := range map[string]struct {
		lastName, rebuiltWith, policy string
		status                        int
	}{
		"by dbt":              {"t__dbt_backup", oneColumn, "", 200},
		"by a drop":           {"t", oneColumn, "", 404},
		"without a column":    {"t__dbt_backup", strings.Replace(oneColumn, `"x"`, `"y"`, 1), "", 404},
		"only dropped":        {"t__dbt_backup", "", "", 404},
		"hidden, and dropped": {"secret", oneColumn, "", 404},
		"forbidden":           {"t__dbt_backup", oneColumn, `forbid (principal, action == Floeberg::Action::"LoadDropped", resource);`, 404},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h, _ := maskedSite(t)
			s.GiveKey("analyst", "analyst")
			s.PutPolicies("", reads+tc.policy)
			past := prefixOfNow(t, h, "default") + "/namespaces/a/tables"
			if tc.lastName != "t" {
				body := `{"source":{"namespace":["a"],"name":"t"},"destination":{"namespace":["a"],"name":"` + tc.lastName + `"}}`
				ask{method: "POST", path: "/v1/default/tables/rename", body: body}.want(t, h, 204)
			}
			ask{method: "DELETE", path: tables + "/" + tc.lastName}.want(t, h, 204)
			if tc.rebuiltWith != "" {
				ask{method: "POST", path: tables, body: `{"name":"t","schema":` + tc.rebuiltWith + `}`}.want(t, h, 200)
			}
			ask{method: "GET", path: past + "/t", as: "analyst"}.want(t, h, tc.status)
			list := ask{method: "GET", path: past, as: "analyst"}.want(t, h, 200).Body.String()
			if strings.Contains(list, `"name":"t"`) != (tc.status == 200) {
				t.Errorf("the listing is %s", list)
			}
		})
	}
}

func TestEarlierBuildsEscapeNoRestriction(t *testing.T) {
	t.Parallel()
	const policies = `permit (principal in Floeberg::Group::"admin", action, resource); permit (principal, action == Floeberg::Action::"GetConfig", resource);
		permit (principal, action in Floeberg::Action::"Read", resource);
		forbid (principal in Floeberg::Group::"analyst", action, resource) when { resource has labels && resource.labels.contains("secret") };`
	wider := strings.Replace(oneColumn, `}]`, `},{"id":2,"name":"y","type":"long","required":false}]`, 1)
	for name, tc := range map[string]struct {
		table, rebuiltWith, renamesTo, label string
		rule                                 *state.Rule
		status                               int
	}{
		"a new column":               {table: "t", rebuiltWith: wider, status: 200},
		"a mask on both":             {table: "t", rebuiltWith: wider, rule: &state.Rule{Column: "x", Mask: "replace-with-null"}, status: 403},
		"a filter on a new column":   {table: "t", rebuiltWith: wider, rule: &state.Rule{Column: "y", Values: []string{"1"}}, status: 404},
		"a mask on a renamed column": {table: "t", rebuiltWith: oneColumn, renamesTo: `"y"`, rule: &state.Rule{Column: "y", Mask: "replace-with-null"}, status: 404},
		"a later label":              {table: "t", rebuiltWith: oneColumn, label: "secret", status: 404},
		"dbt's name for a backup":    {table: "t__dbt_backup", rebuiltWith: oneColumn, status: 404},
		"dbt's name for a build":     {table: "t__dbt_tmp", rebuiltWith: oneColumn, status: 404},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			h, path := s.node("n1"), tables+"/"+tc.table
			createNamespace(t, h, "a")
			s.GiveKey("analyst", "analyst")
			s.PutPolicies("", policies)
			ask{method: "POST", path: tables, body: createTableBody(tc.table)}.want(t, h, 200)
			past := prefixOfNow(t, h, "default") + "/namespaces/a/tables/" + tc.table
			if tc.table == "t" {
				body := `{"source":{"namespace":["a"],"name":"t"},"destination":{"namespace":["a"],"name":"t__dbt_backup"}}`
				ask{method: "POST", path: "/v1/default/tables/rename", body: body}.want(t, h, 204)
				ask{method: "DELETE", path: path + "__dbt_backup"}.want(t, h, 204)
			} else {
				ask{method: "DELETE", path: path}.want(t, h, 204)
			}
			ask{method: "POST", path: tables, body: `{"name":"` + tc.table + `","schema":` + tc.rebuiltWith + `}`}.want(t, h, 200)
			if tc.renamesTo != "" {
				ask{method: "POST", path: path, body: `{"requirements":[],"updates":[{"action":"add-schema","schema":` +
					strings.Replace(oneColumn, `"x"`, tc.renamesTo, 1) + `},{"action":"set-current-schema","schema-id":-1}]}`}.want(t, h, 200)
			}
			if tc.label != "" {
				id, labels := catalog.Identifier{Namespace: []string{"a"}, Name: tc.table}, catalog.LabelsChange{Object: map[string]*string{tc.label: &tc.label}}
				if _, err := s.Catalog().ChangeLabels(t.Context(), ledger.Change{}, "default", id, false, labels); err != nil {
					t.Fatal(err)
				}
			}
			if tc.rule != nil {
				s.PutRules("a", tc.rule)
			}
			ask{method: "GET", path: past, as: "analyst"}.want(t, h, tc.status)
		})
	}
}

// Appends that arrive together share a revision. Each append has its own event, which shows the parent snapshot that the rebase gave it.
func TestFeedOfRebasedAppends(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	create := `{"name":"t","schema":` + oneColumn + `,"properties":{"floeberg.rebase-appends":"true"}}`
	location := decode[withAccess](t, ask{method: "POST", path: tables, body: create}.want(t, h, 200)).Metadata.Location
	prefix := prefixOfNow(t, h, "default")
	const appends = 24
	var writers sync.WaitGroup
	for id := range int64(appends) {
		body := "{" + firstAppend(t, location, 1+id) + "}"
		writers.Go(func() { ask{method: "POST", path: table, body: body}.want(t, h, 200) })
	}
	writers.Wait()
	type snapshot struct {
		ID     int64 `json:"snapshot-id"`
		Parent int64 `json:"parent-snapshot-id"`
	}
	page := decode[struct {
		Events []struct {
			ID        string `json:"event-id"`
			Operation struct {
				Updates []struct{ Snapshot *snapshot }
			}
		}
	}](t, ask{method: "POST", path: prefix + "/events", body: `{}`}.want(t, h, 200))
	ids, last := map[string]bool{}, int64(0)
	for _, e := range page.Events {
		if u := e.Operation.Updates; len(u) != 2 || u[0].Snapshot == nil || u[0].Snapshot.Parent != last {
			t.Fatalf("after snapshot %d: %+v", last, e)
		}
		ids[e.ID], last = true, e.Operation.Updates[0].Snapshot.ID
	}
	if len(ids) != appends || len(page.Events) != appends {
		t.Errorf("%d events with %d ids", len(page.Events), len(ids))
	}
}

func TestWaitForEventsEndsWhenTheNodeStops(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	serving, stop := context.WithCancel(t.Context())
	h := s.node("n1", func(o *nodeOptions) { o.Serving = serving })
	stop()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second) // less than the wait
	defer cancel()
	ask{method: "POST", path: "/v1/default/events?wait=25s", body: `{}`}.want(t, h, 200)
	if ctx.Err() != nil {
		t.Error("the request has waited")
	}
}

func TestPastViewsFailInTrino(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	for _, dialect := range []string{"trino", "spark"} {
		ask{method: "POST", path: "/v1/default/namespaces/a/views", body: fmt.Sprintf(`{"name":%q,"properties":{},"schema":%s,"view-version":{"version-id":1,
			"timestamp-ms":1,"schema-id":0,"summary":{},"default-namespace":["a"],"representations":[{"type":"sql","dialect":%[1]q,"sql":"SELECT 1"}]}}`, dialect, oneColumn)}.want(t, h, 200)
	}
	past, java := prefixOfNow(t, h, "default"), http.Header{"X-Client-Version": {"Apache Iceberg 1.9.1"}}
	for _, tc := range []struct {
		prefix, view string
		header       http.Header
		want         string
	}{
		{past, "trino", java, `this catalog\" FROM (\nSELECT 1\n)"`},
		{past, "trino", nil, `"SELECT 1"`},
		{past, "spark", java, `"SELECT 1"`},
		{"/v1/default", "trino", java, `"SELECT 1"`},
	} {
		if w := (ask{method: "GET", path: tc.prefix + "/namespaces/a/views/" + tc.view, header: tc.header}).want(t, h, 200); !strings.Contains(w.Body.String(), tc.want) {
			t.Errorf("%+v: %s", tc, w.Body)
		}
	}
}
