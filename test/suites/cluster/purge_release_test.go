//go:build upgrades || long_upgrades

package cluster_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// This version must finish the purges that an earlier release left failed, running or waiting.
func TestPurgesOfAReleaseAreFinished(t *testing.T) {
	t.Parallel()
	for _, release := range long.Size([]cluster.Release{cluster.LastRelease}, cluster.Releases) {
		for _, way := range []string{"upgrade", "restore"} {
			t.Run(release.Number+"/"+way, func(t *testing.T) {
				t.Parallel()
				l := newPurgeLake(t)
				options := cluster.Options{
					Nodes: 1, Binary: release.MustBinary(t), Warehouse: purgeLakeRoot, S3: l.s3, PurgeAtOnce: release.DelaysPurges(),
					Args: []string{"--backup-store", "file://" + t.TempDir()},
				}
				old := start(t, options)
				c, n := old.Client(), old.Nodes[0]
				l.create(c, "stays")
				l.dropFailing(c, "failed")
				for _, name := range []string{"running1", "running2", "running3", "running4"} {
					l.create(c, name)
					must.Do(t, c, http.StatusNoContent, purgeRequest(c, l.ns, name))
				}
				// A node runs at most four tasks at once, so this purge must wait.
				l.create(c, "waiting")
				must.Do(t, c, http.StatusNoContent, purgeRequest(c, l.ns, "waiting"))
				awaitTask(t, c, l.ns, "running1", "running", await.Timeout)
				backup := backupOfRelease(t, n)
				l.must(n.Kill9())
				l.proxy.Set()

				if way == "upgrade" {
					n.Binary = ""
					l.must(n.Start())
				} else {
					options.Binary = ""
					next := start(t, options)
					c = next.Client()
					asJSON(t, &restored{}, next.Nodes[0].URL, "backup", "restore", "--yes", "--cluster-id", backup.ClusterID, backup.ID)
					if code, _, stderr := floeberg(t, next.Nodes[0].URL, "cluster", "activate", "--yes"); code != 0 {
						t.Fatal(stderr)
					}
				}
				l.wantPurged(c)
			})
		}
	}
}
