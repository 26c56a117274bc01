package ui_test

import (
	"net/http"
	"net/url"
	"testing"
)

func TestUsagePages(t *testing.T) {
	t.Parallel()
	const figures = `"tables":2,"unmeasured":1,"measured_at":"2026-01-02T03:04:05Z","total_bytes":3100000,"live_bytes":1280,"held_bytes":3000000,"for_readers_bytes":2000000`
	a := newAPI()
	a.answers["GET /management/v1/usage"] = `{"total":{` + figures + `},"reclaimable":[{"warehouse":"default","tables":3,"bytes":4000}],"warehouses":[{"warehouse":"default","path":[],"unowned":{"files":1,"bytes":9,"prefixes":[{"location":"s3://b/a/<i>/","origin":"unregistered","table":["a","<u>"]}]},` + figures + `}],
		"tables":[{"warehouse":"default","path":["a","t"],` + figures + `},{"warehouse":"default","path":["a","<b>"],"tables":1,"unmeasured":1,"dropped":true,"problem":"it is cut"}]}`
	a.answers["POST /management/v1/warehouses/default/measure"] = `{"id":"t1"}`
	wantText(t, get(t, a, "/ui/catalog/usage"), http.StatusOK, "Warehouses", "3.1 MB", "1.28 kB", "s3://b/a/&lt;i&gt;/", "days ago", "No figure for 1 of 2 tables", "&lt;b&gt;", "dropped", "it is cut",
		"Only its last append holds 2 MB", "ALTER TABLE `a`.`t` SET TBLPROPERTIES", "sort=held", "4 kB reclaimable", "floeberg reclaim --warehouse default", "unregistered table a.", "&lt;u&gt;")
	w := visit{method: http.MethodPost, path: "/ui/catalog/usage?warehouse=default&in=a", key: key}.of(t, a, withKeys)
	wantText(t, get(t, a, w.Header().Get("Location")), http.StatusOK, "Measure now", `id="live"`)
}

func TestMaintenanceSwitch(t *testing.T) {
	t.Parallel()
	const api, page = "/management/v1/warehouses/default", "/ui/warehouses/maintenance?name=default"
	a := newAPI()
	a.answers["GET "+api] = `{"name":"default","maintenance":"expire"}`
	a.answers["POST "+api+"/measure"] = `{"id":"t1"}`
	a.answers["GET "+api+"/forecast"] = `{"snapshots":1234,"expired_bytes":5000,"written_bytes":7000,"first_deletion_at":"2026-01-09T03:04:05Z","skipped_count":1,"skipped":[{"path":["a","t"],"reason":"<b>"}]}`
	wantText(t, get(t, a, page), http.StatusOK, `name="expire" value="yes" checked`, `name="orphans" value="yes">`)
	w := visit{method: http.MethodPost, path: page, key: key, form: url.Values{"orphans": {"yes"}, "preview": {"yes"}}}.of(t, a, withKeys)
	wantText(t, get(t, a, w.Header().Get("Location")), http.StatusOK, `name="orphans" value="yes" checked`, "1,234", "5 kB", "7 kB", "2026-01-09", "&lt;b&gt;")
}
