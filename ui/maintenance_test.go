package ui_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestMaintenancePages(t *testing.T) {
	t.Parallel()
	const result = `{"name":"compact","outcome":"skipped","message":"<b>","files_before":7,"bytes_before":2000}`
	const run = `{"warehouse":"default","namespace":["a"],"name":"t","at":"2026-01-02T03:04:05Z","results":[` + result + `]}`
	const api = "/management/v1/warehouses/default/namespaces/a/tables/t/maintain"
	a := newAPI()
	a.responses["GET /management/v1/maintenance"] = `{"paused":"maintenance is paused","backlog":1234,"skipped_count":1,"skipped":[` + run + `],"last_runs":[` + run + `]}`
	a.responses["POST "+api] = `{"id":"t1"}`
	a.responses["GET "+api+"/t1"] = `{"id":"t1","status":"done","results":[` + result + `]}`
	wantText(t, get(t, a, "/ui/tasks/maintenance"), http.StatusOK, "maintenance is paused", "1,234", "&lt;b&gt;", "compact skipped")
	wantNoText(t, get(t, a, "/ui/tasks/maintenance"), "is off")
	for scheduled, want := range map[string]bool{"0": true, "3": false} {
		a.responses["GET /management/v1/maintenance"] = `{"scheduled":` + scheduled + `}`
		if got := strings.Contains(get(t, a, "/ui/tasks/maintenance").Body.String(), "No table is scheduled"); got != want {
			t.Errorf("with %s scheduled tables, the page says that there are none: %t", scheduled, got)
		}
	}

	const page = "/ui/catalog/table/maintain?warehouse=default&in=a&in=t&only=compact"
	wantText(t, get(t, a, "/ui/catalog/table/maintain?warehouse=default&in=a&in=&task=t1"), http.StatusNotFound)
	w := get(t, a, page)
	if wantText(t, w, http.StatusOK, "The rows stay the same."); strings.Contains(w.Body.String(), "removed permanently") {
		t.Error("the page describes a part that it does not start")
	}
	w = visit{method: http.MethodPost, path: page, key: key, form: url.Values{"dry": {"yes"}}}.of(t, a, withKeys)
	wantText(t, get(t, a, w.Header().Get("Location")), http.StatusOK, "The task is done.", "7 (2 kB)", "&lt;b&gt;")
}
