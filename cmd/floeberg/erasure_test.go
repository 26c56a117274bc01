package main

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestErasureBecomesOverdueDuringAPause(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "maintenance update --delete-delay 0s --interval 1s")
	n.says(t, exitDone, "maintenance pause")
	n.agedTable(t)
	if !n.reportsMetric(t, "floeberg_erasure_overdue_tables 0") {
		t.Error("no table is overdue without a deadline")
	}
	n.post(t, "/v1/default/namespaces/a/properties", `{"updates":{"floeberg.erase-within":"4s","history.expire.max-snapshot-age-ms":"0"}}`)
	await.True(t, "the alert", func() bool { return n.reportsMetric(t, "floeberg_erasure_overdue_tables 1") })
	n.says(t, exitDone, "cluster status", "missed its erasure deadline", "paused")
}

func TestRewriteNamesTheBlockerOfErasure(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.agedTable(t)
	n.post(t, "/v1/default/namespaces/a/tables/t", `{"requirements":[],"updates":[{"action":"set-snapshot-ref","ref-name":"audit","type":"tag","snapshot-id":1}]}`)
	n.says(t, exitDone, "table maintain a.t --rewrite", `erasure: not proven yet; blocked: the tag "audit"`)
}
