//go:build upgrades || long_upgrades

package cluster_test

import (
	"errors"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestUpgradeDeletesNoKeptFile upgrades a warehouse of each release that has no maintenance and no purge delay. It has old snapshots, an old
// orphan file, a dropped table and, from 0.7 on, a held purge. The setting warehouse-maintenance must not reach this warehouse.
func TestUpgradeDeletesNoKeptFile(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	for _, release := range long.Size([]cluster.Release{cluster.LastRelease}, cluster.Releases) {
		t.Run(release.Number, func(t *testing.T) {
			t.Parallel()
			root := "file://" + t.TempDir()
			s := start(t, cluster.Options{Nodes: 1, Binary: release.MustBinary(t), Warehouse: root})
			c, n := s.Client(), s.Nodes[0]
			s.AwaitVersion(t, release.Version)
			wantDelay, wantProperties := int64(7*24*60*60), map[string]string{}
			if release.DelaysPurges() {
				outputOfRelease(t, n, "warehouse update default --maintenance off --purge-delay 0s")
				wantDelay, wantProperties = 0, map[string]string{"write.metadata.compression-codec": "gzip"}
			}
			ns := must.Namespace(t, c)
			keepFiles(t, c, ns)
			hasHold := release.Version >= cluster.SeventhRelease.Version
			if hasHold {
				holdPurge(t, c, ns, release)
			}
			kept := slices.DeleteFunc(filesBelow(t, root), func(file string) bool { return !strings.Contains(file, ns) })

			s.UpgradeAll(t, "--warehouse-maintenance", "all")
			s.AwaitVersion(t, command.NewestVersion)
			outputOf(t, n, "maintenance update --interval 1s --delete-delay 0s")
			var warehouse management.Warehouse
			asJSON(t, &warehouse, n.URL, "warehouse", "show", "default")
			if warehouse.Maintenance != "off" || warehouse.PurgeDelaySeconds != wantDelay || !maps.Equal(warehouse.Properties, wantProperties) {
				t.Errorf("the warehouse is %+v", warehouse)
			}

			// This purge searches all tables again, by the rules of this release.
			must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, "scratch"))
			outputOf(t, n, "table drop "+ns+".scratch --purge --now --yes")
			if hasHold {
				awaitHold(t, c, ns, "scratch")
			} else {
				awaitTask(t, c, ns, "scratch", "done", await.Timeout)
			}
			now := filesBelow(t, root)
			if gone := slices.DeleteFunc(kept, func(file string) bool { return slices.Contains(now, file) }); len(gone) > 0 {
				t.Errorf("these files are gone: %v", gone)
			}
		})
	}
}

// keepFiles leaves files that maintenance or a purge would delete.
func keepFiles(t *testing.T, c *client.Client, ns string) {
	t.Helper()
	for _, name := range []string{"aged", "dropped"} {
		must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, name))
		fill(t, c, ns, name, 2, 1)
	}
	retention := []client.Object{client.SetProperty("history.expire.max-snapshot-age-ms", "1")}
	aged := must.TableOf(t, must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, "aged", nil, retention)))
	orphan := strings.TrimPrefix(aged.Metadata.Location, "file://") + "/data/5f0c7a9e-3b1d-4c62-9e84-a07d2b6f41c3.parquet"
	longAgo := time.Now().AddDate(0, -1, 0)
	if err := errors.Join(os.WriteFile(orphan, nil, 0o600), os.Chtimes(orphan, longAgo, longAgo)); err != nil {
		t.Fatal(err)
	}
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, "dropped")})
}

// holdPurge leaves a purge that a table with a name mapping holds. In 0.7 that table lacks an old manifest list, and from 0.8 on the list is damaged.
func holdPurge(t *testing.T, c *client.Client, ns string, release cluster.Release) {
	t.Helper()
	for _, name := range []string{"mapped", "purged"} {
		must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, name))
		fill(t, c, ns, name, 2, 1)
	}
	mapping := []client.Object{client.SetProperty("schema.name-mapping.default", "[]")}
	mapped := must.TableOf(t, must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, "mapped", nil, mapping)))
	list := strings.TrimPrefix(mapped.Metadata.Snapshots[0].ManifestList, "file://")
	err := os.WriteFile(list, []byte("damaged"), 0o600)
	if release.Number == cluster.SeventhRelease.Number {
		err = os.Remove(list)
	}
	if err != nil {
		t.Fatal(err)
	}
	must.Do(t, c, http.StatusNoContent, purgeRequest(c, ns, "purged"))
	awaitHold(t, c, ns, "purged")
}

func awaitHold(t *testing.T, c *client.Client, ns, name string) {
	t.Helper()
	awaitTaskThat(t, c, ns, name, func(last task) bool { return strings.Contains(last.LastError, "can't be read") })
}
