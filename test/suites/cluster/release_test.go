//go:build long_upgrades

package cluster_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestRestoreAcrossReleases restores each release's snapshot and log archive into a new cluster. It then restores a snapshot
// of the new cluster into yet another cluster. The old release must refuse this second snapshot if the snapshot has a newer
// command version.
func TestRestoreAcrossReleases(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	for _, release := range cluster.Releases {
		t.Run(release.Number, func(t *testing.T) {
			t.Parallel()
			restoreAcross(t, release)
		})
	}
}

func restoreAcross(t *testing.T, release cluster.Release) {
	released := release.MustBinary(t)
	dir := t.TempDir()
	key := filepath.Join(dir, "key")
	if code, _, stderr := floeberg(t, "", "backup", "keygen", "--out", key); code != 0 {
		t.Fatal(stderr)
	}
	options := func(nodes int, binary string) cluster.Options {
		return cluster.Options{Nodes: nodes, Binary: binary, Warehouse: "file://" + filepath.Join(dir, "warehouse"), Args: []string{
			"--backup-store", "file://" + filepath.Join(dir, "store"), "--backup-key", key, "--log-archive-interval", "1s",
		}}
	}
	old := start(t, options(1, released))
	c := old.Client()
	ns := must.Namespace(t, c)
	name, made := must.Table(t, c, ns)
	first := backupOfRelease(t, old.Nodes[0])
	requirements, updates := made.Append("main", 7)
	updates = append(updates, client.Object{"action": "set-location", "location": made.Metadata.Location + "-moved"})
	must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, requirements, updates))
	archived(t, old, indexNow(t, c, ns))

	var got restored
	next := start(t, options(3, ""))
	addr := strings.Join(next.URLs(), ",")
	asJSON(t, &got, addr, "backup", "restore", "--yes", "--cluster-id", first.ClusterID, "--to-index", "latest")
	c = next.Client()
	if current := must.Load(t, c, ns, name).Metadata.Current(); got.Backup != first.ID || current != 7 {
		t.Errorf("%+v, snapshot %d", got, current)
	}
	must.HaveMaintenance(t, c, "default", release.Maintenance())
	awaitFolders(t, c, ns, name, 2) // up to version 2, the snapshot has only the table's last location
	must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, nil, []client.Object{client.SetProperty("a", "b")}))
	var second listed
	asJSON(t, &second, addr, "backup", "create")

	last := start(t, options(3, ""))
	addr = strings.Join(last.URLs(), ",")
	asJSON(t, &got, addr, "backup", "restore", "--yes", "--cluster-id", second.ClusterID, second.ID)
	if restored := must.Load(t, last.Client(), ns, name).Metadata; restored.Properties["a"] != "b" || restored.Current() != 7 {
		t.Errorf("%+v", restored)
	}
	older := start(t, options(1, released))
	code, _, stderr := runBinary(t, released, older.Nodes[0].URL, "backup", "restore", "--yes", "--cluster-id", second.ClusterID, second.ID)
	if release.Version == command.NewestVersion {
		if code != 0 || must.Load(t, older.Client(), ns, name).Metadata.Properties["a"] != "b" {
			t.Errorf("the release does not restore a snapshot of its own version: exit code %d, %s", code, stderr)
		}
		return
	}
	if code != 1 || !strings.Contains(stderr, "newer commands") {
		t.Errorf("the release restores a newer snapshot: exit code %d, %s", code, stderr)
	}
	must.Do(t, older.Client(), http.StatusNotFound, client.Get(c.NamespacePath(ns)))
}

// awaitFolders waits until the catalog lists exactly the wanted number of directories for a table.
func awaitFolders(t *testing.T, c *client.Client, ns, name string, want int) {
	t.Helper()
	await.Success(t, "the folders of table "+name, func() error {
		var got management.Folders
		err := must.Do(t, c, http.StatusOK, client.Get("/management/v1/warehouses/default/namespaces/"+ns+"/tables/"+name+"/folders")).Decode(&got)
		if err == nil && len(got.Folders) != want {
			err = fmt.Errorf("it has %+v", got.Folders)
		}
		return err
	})
}
