package main

import (
	"testing"
)

func TestUndropAndReleaseListWhatTheyDo(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	n := serveInProcess(t, "snapshot-store", store)
	n.says(t, exitDone, "warehouse update default --purge-delay 7d")
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table drop a.t --purge --yes")
	n.says(t, exitDone, "namespace undrop a --recursive --dry-run", "table a.t", "its purge is called off")
	n.says(t, exitUsage, "namespace undrop a --dry-run", "--recursive")
	n.says(t, exitDone, "history set --release-purges", "no purge")

	var made struct {
		ID        string `json:"id"`
		ClusterID string `json:"cluster_id"`
	}
	n.asJSON(t, &made, "backup", "create")
	restored := serveInProcess(t, "snapshot-store", store, "warehouse", "file://"+n.root)
	restored.says(t, exitDone, "backup restore "+made.ID+" --cluster-id "+made.ClusterID+" --yes")
	restored.says(t, exitDone, "history set --release-purges --dry-run", "a.t")
	restored.says(t, exitDone, "table list --dropped", "purge on hold")
	restored.says(t, exitDone, "history set --release-purges", "a.t")
	restored.says(t, exitDone, "table list --dropped", "then purged")
	restored.says(t, exitDone, "namespace undrop a --recursive", "table a.t is back")
}
