package ui_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestUsagePages(t *testing.T) {
	t.Parallel()
	const stats = `"tables":2,"unmeasured":1,"measured_at":"2026-01-02T03:04:05Z","total_bytes":3100000,"live_bytes":1280,"held_bytes":3000000,"for_readers_bytes":2000000`
	a := newAPI()
	a.responses["GET /management/v1/usage"] = `{"total":{` + stats + `},"reclaimable":[{"warehouse":"default","tables":3,"bytes":4000}],"warehouses":[{"warehouse":"default","path":[],"unowned":{"files":1,"bytes":9,"prefixes":[{"location":"s3://b/a/<i>/","origin":"unregistered","table":["a","<u>"]}]},` + stats + `}],
		"tables":[{"warehouse":"default","path":["a","t"],` + stats + `},{"warehouse":"default","path":["a","<b>"],"tables":1,"unmeasured":1,"dropped":true,"problem":"it is cut"}]}`
	a.responses["POST /management/v1/warehouses/default/measure"] = `{"id":"t1"}`
	wantText(t, get(t, a, "/ui/catalog/usage"), http.StatusOK, "Warehouses", "3.1 MB", "1.28 kB", "s3://b/a/&lt;i&gt;/", "days ago", "No figure for 1 of 2 tables", "&lt;b&gt;", "dropped", "it is cut",
		"Only its last append holds 2 MB", "ALTER TABLE `a`.`t` SET TBLPROPERTIES", "sort=held", "4 kB reclaimable", "/ui/catalog/usage/reclaim?warehouse=default", "unregistered table a.", "&lt;u&gt;")
	w := visit{method: http.MethodPost, path: "/ui/catalog/usage?warehouse=default&in=a", key: key}.of(t, a, withKeys)
	wantText(t, get(t, a, w.Header().Get("Location")), http.StatusOK, "Measure now", `id="live"`)
}

func TestMaintenanceSwitch(t *testing.T) {
	t.Parallel()
	const api, page = "/management/v1/warehouses/default", "/ui/warehouses/maintenance?name=default"
	a := newAPI()
	a.responses["GET "+api] = `{"name":"default","maintenance":"expire"}`
	a.responses["POST "+api+"/measure"] = `{"id":"t1"}`
	a.responses["GET "+api+"/forecast"] = `{"snapshots":1234,"expired_bytes":5000,"written_bytes":7000,"first_deletion_at":"2026-01-09T03:04:05Z","skipped_count":1,"skipped":[{"path":["a","t"],"reason":"<b>"}]}`
	wantText(t, get(t, a, page), http.StatusOK, `name="expire" value="yes" checked`, `name="orphans" value="yes">`)
	w := visit{method: http.MethodPost, path: page, key: key, form: url.Values{"orphans": {"yes"}, "preview": {"yes"}}}.of(t, a, withKeys)
	wantText(t, get(t, a, w.Header().Get("Location")), http.StatusOK, `name="orphans" value="yes" checked`, "1,234", "5 kB", "7 kB", "2026-01-09", "&lt;b&gt;")
}

func TestStorageChartsHaveTheStatsOfTheAPI(t *testing.T) {
	t.Parallel()
	const page, measured = "/ui/catalog/usage?warehouse=default", `"warehouse":"default","tables":1,"measured_at":"2026-01-02T03:04:05Z"`
	a := newAPI()
	a.responses["GET /management/v1/usage"] = `{}`
	wantWords(t, get(t, a, page), "No sizes to show", "No dropped table to reclaim", "No growth to show")

	a.responses["GET /management/v1/usage"] = `{"total":{` + measured + `,"held_bytes":2000},"namespaces":[
		{` + measured + `,"path":["a"],"total_bytes":8000,"live_bytes":4000,"held_bytes":2000,"waiting_bytes":1200,"unreferenced_bytes":800},
		{` + measured + `,"path":["b"],"total_bytes":1000,"live_bytes":1000}],"tables":[{` + measured + `,"path":["a","old"],"live_bytes":4000},
		{` + measured + `,"path":["b","new"],"live_bytes":1000},{"warehouse":"default","path":["b","filtered"],"tables":1,"filtered":1}]}`
	entry := func(id int, parent string, days, size int) string {
		return fmt.Sprintf(`{"id":%d,"parent_id":%s,"timestamp_ms":%d,"summary":{"operation":"append","total-files-size":"%d","added-records":"1","total-records":"%[1]d"}}`,
			id, parent, time.Now().UTC().AddDate(0, 0, -days).UnixMilli(), size)
	}
	const namespaces = "GET /management/v1/warehouses/default/namespaces/"
	// Snapshot 3 is on another branch, and snapshot 1 is too old.
	a.responses[namespaces+"a/tables/old/snapshots"] = `{"total":4,"snapshots":[` +
		strings.Join([]string{entry(4, "2", 3, 3500), entry(3, "2", 4, 99000), entry(2, "1", 40, 3000), entry(1, "null", 50, 10)}, ",") + `]}`
	a.responses[namespaces+"b/tables/new/snapshots"] = `{"total":1,"snapshots":[` + entry(1, "null", 5, 900) + `]}`
	w := get(t, a, page)
	wantText(t, w, http.StatusOK, "Live: 4 kB, Held by old snapshots: 2 kB, Waiting for deletion: 1.2 kB, Unreferenced: 800 B",
		`class="held" x="50.0%" width="25.0%"`, `class="unreferenced" x="90.0%" width="10.0%"`, `class="live" x="0.0%" width="12.5%"`, "last 4.4 kB, highest 4.4 kB")
	wantWords(t, w, "Up to 2 kB from old snapshots", "+900 B since 5 days ago", "+500 B since 30 days ago")
	a.responses[namespaces+"a/tables/old/properties"] = `{"status":{"current_snapshot":{"id":2}}}`
	wantWords(t, get(t, a, page), "no change since 30 days ago")
	wantNoText(t, get(t, a, page+"&sort=name"), "Largest namespaces", "What grew")
}

func TestReclaimPurgesOnlyConfirmedTables(t *testing.T) {
	t.Parallel()
	const page, api = "/ui/catalog/usage/reclaim?warehouse=default", "/management/v1/warehouses/default"
	a := newAPI()
	a.responses["GET "+api+"/reclaimable"] = `{"tables":[{"path":["a","t"],"id":"young","age_seconds":2591999},{"path":["a","t"],"id":"old","age_seconds":2592000,"bytes":5000},
		{"path":["a","<b>"],"id":"exempt","age_seconds":9000000,"exempt":"it was imported"}]}`
	a.responses["POST "+api+"/purge"] = `{}`
	wantText(t, get(t, a, page), http.StatusOK, `value="young">`, `value="old" checked>`, `value="exempt" disabled>`,
		"at least 5 kB", "it was imported", "floeberg reclaim --warehouse default")
	wantText(t, post(t, a, page, url.Values{"id": {"young"}}), http.StatusOK, "Nothing was purged", `value="young" checked>`, `value="old">`)
	wantWords(t, post(t, a, page, url.Values{"confirm": {"delete"}}), "Nothing was purged")
	result := func(form url.Values) *httptest.ResponseRecorder {
		return get(t, a, post(t, a, page, form).Header().Get("Location"))
	}
	wantWords(t, result(url.Values{"id": {"", "exempt", "restored"}, "confirm": {"delete"}}), "Purging 0 tables", "Skipped 3 tables")
	for _, r := range a.asked {
		if r.Method != http.MethodGet {
			t.Errorf("the API got %s %s", r.Method, r.URL)
		}
	}
	form := url.Values{"id": {"young"}, "confirm": {"delete"}}
	location := post(t, a, page, form).Header().Get("Location")
	wantSent(t, a, "POST", `{"path":["a","t"],"id":"young"}`)
	wantWords(t, get(t, a, location), "Purging 1 table")
	delete(a.responses, "POST "+api+"/purge")
	wantText(t, post(t, a, page, form), http.StatusOK, "Purging 0 tables. a.t: no right", `value="young" checked>`, `value="delete"`)
}
