//go:build long_upgrades

package failover

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	check "github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestDataOfEachRelease kills a node of each release, and opens the node's data directory with the binary under test. All records must still
// be there, both before and after the command version is raised. The warehouse keeps its maintenance, also if the node's setting differs.
func TestDataOfEachRelease(t *testing.T) {
	parallel(t)
	for _, release := range cluster.Releases {
		t.Run(release.Number, func(t *testing.T) {
			t.Parallel()
			openData(t, release)
		})
	}
}

func openData(t *testing.T, release cluster.Release) {
	c := cluster.Start(t, cluster.Options{
		Nodes: 1, Binary: release.MustBinary(t), PurgeAtOnce: release.DelaysPurges(), Args: []string{"--backup-store", "file://" + t.TempDir()},
	})
	c.AwaitVersion(t, release.Version)
	all := c.Client()
	ns := check.Namespace(t, all)
	createWide(t, all, ns)
	written := []func(){useFeatures(t, c), sameMetadata(t, all, all.TablePath(ns, "wide")), sameMetadata(t, all, all.NamespacePath(ns)+"/views/v")}
	undrop := func() {}
	if release.Version >= cluster.ThirdRelease.Version {
		var read func()
		read, undrop = useFoldersAndHistory(t, c)
		written = append(written, read)
	}
	checkAll := func() {
		t.Helper()
		for _, again := range written {
			again()
		}
	}
	checkAll() // This also waits for the purge, which the binary under test would not run before the raise.

	must(t, c.Nodes[0].Kill9())
	c.UpgradeAll(t, manual...)
	if release.Version < command.NewestVersion {
		awaitWarning(t, c, `waits for "floeberg cluster upgrade finish"`)
	}
	checkAll()
	check.HaveMaintenance(t, all, "default", release.Maintenance())
	must(t, c.Nodes[0].Uses(t.Context(), release.Version))

	run(t, c, "cluster", "upgrade", "finish")
	c.AwaitVersion(t, command.NewestVersion)
	must(t, c.Nodes[0].Term(await.Timeout))
	startWith(t, c, 0, "", "--warehouse-maintenance", "expire")
	checkAll()
	check.HaveMaintenance(t, all, "default", release.Maintenance())
	undrop()
	checkKeyRecords(t, c, release)
	check.Append(t, all, ns, "wide")
	verifyWide(t, all, ns)
	must(t, c.Verify(trial.Context(t)))
}

// checkKeyRecords creates a key beside those of a release. The first two releases stored no creator with a key, and no specific verb in its
// audit records.
func checkKeyRecords(t *testing.T, c *cluster.Cluster, release cluster.Release) {
	t.Helper()
	sparse := release.Version <= cluster.SecondRelease.Version
	run(t, c, "key", "create", "newer", "--group", "reader")
	listed := run(t, c, "audit", "list", "--principal", "bootstrap", "--action", "ManageKeys", "--changes")
	if strings.Contains(listed, " ManageKeys ") != sparse || !strings.Contains(listed, " CreateKey ") {
		t.Errorf("the changes of keys by both programs:\n%s", listed)
	}
	var made management.KeyList
	must(t, check.Do(t, c.Client(), http.StatusOK, client.Get("/management/v1/keys?created_by=bootstrap")).Decode(&made))
	if sparse && (len(made.Keys) != 1 || len(made.Warnings) != 1) {
		t.Errorf("keys by their creator: %+v", made)
	}
}

// sameMetadata loads a table or a view, and returns a function. The function loads the table or view again, and checks that the metadata has
// not changed.
func sameMetadata(t *testing.T, c *client.Client, path string) func() {
	t.Helper()
	load := func() any {
		t.Helper()
		var got struct{ Metadata any }
		must(t, check.Do(t, c, http.StatusOK, client.Get(path)).Decode(&got))
		return got.Metadata
	}
	before := load()
	return func() {
		t.Helper()
		if diff := cmp.Diff(before, load()); diff != "" {
			t.Errorf("%s (-before +after):\n%s", path, diff)
		}
	}
}

// useFoldersAndHistory writes the records of command versions 3 and 4: it moves one table and drops another. It returns a function that reads these
// records, and one that brings the dropped table back.
func useFoldersAndHistory(t *testing.T, c *cluster.Cluster) (read, undrop func()) {
	t.Helper()
	all := c.Client()
	ns := check.Namespace(t, all)
	moved, first := check.Table(t, all, ns)
	dropped, last := check.Table(t, all, ns)
	var before management.History
	must(t, check.Do(t, all, http.StatusOK, client.Get("/management/v1/history")).Decode(&before))
	move := client.Object{"action": "set-location", "location": first.Metadata.Location + "-moved"}
	check.Do(t, all, http.StatusOK, client.CommitRequest(all, ns, moved, nil, []client.Object{move}))
	check.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath(ns, dropped)})
	read = func() {
		t.Helper()
		var got management.Folders
		must(t, check.Do(t, all, http.StatusOK, client.Get("/management/v1/warehouses/default/namespaces/"+ns+"/tables/"+moved+"/folders")).Decode(&got))
		if len(got.Folders) != 2 {
			t.Errorf("the moved table has the folders %+v", got.Folders)
		}
		past := all.With(func(o *client.Options) { o.Warehouse = fmt.Sprint("default@r", before.NewestRevision) })
		if location := check.Load(t, past, ns, moved).Metadata.Location; location != first.Metadata.Location {
			t.Errorf("before its move, the table was in %s, want %s", location, first.Metadata.Location)
		}
	}
	return read, func() {
		t.Helper()
		run(t, c, "table", "undrop", ns+"."+dropped)
		if id := check.Load(t, all, ns, dropped).Metadata.UUID; id != last.Metadata.UUID {
			t.Errorf("table %s has come back, want %s", id, last.Metadata.UUID)
		}
	}
}
