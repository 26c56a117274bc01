package ui_test

import (
	"net/http"
	"testing"
)

func TestOverviewShowsWhatNeedsAttention(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.answers["GET /management/v1/maintenance"] = `{"paused":"it is paused","skipped_count":2}`
	a.answers["GET /management/v1/tasks"] = `{"tasks":[{"kind":"measure"},{"kind":"purge","namespace":["a"],"name":"t","last_error":"<denied>"}]}`
	a.answers["GET /management/v1/warehouses/default/changes"] = `{"changes":[{"kind":"table","operation":"drop","path":["a","t"]}]}`
	wantWords(t, get(t, a, "/ui/"), "2 of 2 nodes healthy", "disk of <i>n2</i> is slow", "it is paused", "did not finish on 2 tables",
		"The purge task for a.t is waiting: <denied>", "The storage can't be shown", "dropped the table a.t")

	refresh := visit{path: "/ui/", key: key, header: map[string]string{"Floeberg-Refresh": "true"}}.of(t, a, withKeys)
	wantText(t, refresh, http.StatusOK, "is slow")
	wantNoText(t, refresh, "it is paused", "The storage", "dropped the table")
}
