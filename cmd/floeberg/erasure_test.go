package main

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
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

func TestDropSaysThatErasureEnds(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.agedTable(t)
	n.post(t, "/v1/default/namespaces/a/properties", `{"updates":{"floeberg.erase-within":"30d"}}`)
	n.says(t, exitDone, "warehouse update default --purge-delay 40d")
	n.says(t, exitDone, "table show a.t", "purge delay of 40d")
	n.says(t, exitDone, "table drop a.t --yes", "only a purge can meet the erasure deadline", "--purge --now --id")
}

func TestRestoreBringsBackTheDateOfErasure(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	n := serveInProcess(t, "snapshot-store", store)
	n.says(t, exitDone, "maintenance update --delete-delay 0s")
	n.agedTable(t)
	date := func() time.Time {
		var shown struct{ Erasure management.Erasure }
		if n.asJSON(t, &shown, "table", "show", "a.t"); shown.Erasure.ErasedThrough == nil {
			return time.Time{}
		}
		return *shown.Erasure.ErasedThrough
	}
	eraseBeyond := func(last time.Time) {
		await.True(t, "a later date", func() bool {
			n.says(t, exitDone, "table maintain a.t --rewrite")
			return date().After(last)
		})
	}
	eraseBeyond(time.Time{})
	want := date()
	var made management.Backup
	n.asJSON(t, &made, "backup", "create")
	eraseBeyond(want)
	n = serveInProcess(t, "snapshot-store", store, "warehouse", "file://"+n.root)
	n.run(t, exitDone, "backup", "restore", made.ID, "--cluster-id", made.ClusterID, "--yes")
	if got := date(); !got.Equal(want) {
		t.Errorf("erased through %v, want %v", got, want)
	}
}
