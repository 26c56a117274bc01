//go:build long_upgrades

package cluster_test

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	apiclient "github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestUpgradeKeepsEachKindOfDrop drops tables in every possible way with release 0.5, upgrades to this version, and checks the dropped tables.
// Release 0.5 had no index of the directories in which dropped tables still have files.
func TestUpgradeKeepsEachKindOfDrop(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	released := cluster.FifthRelease.MustBinary(t)
	options := func(t *testing.T) cluster.Options {
		return cluster.Options{Nodes: 1, Binary: released, Warehouse: "file://" + t.TempDir(), Args: []string{"--backup-store", "file://" + t.TempDir()}}
	}

	t.Run("data", func(t *testing.T) {
		t.Parallel()
		s := start(t, options(t))
		d := makeDrops(t, s)
		s.UpgradeAll(t, "--upgrade", "manual")
		d.wantFiles()
		d.run("cluster upgrade finish")
		checkConverted(d)
	})
	t.Run("backup", func(t *testing.T) {
		t.Parallel()
		o := options(t)
		old := start(t, o)
		d := makeDrops(t, old)
		backup := backupOfRelease(t, old.Nodes[0])
		if err := old.Nodes[0].Kill9(); err != nil {
			t.Fatal(err)
		}
		o.Binary = ""
		d.cluster = start(t, o)
		d.run("backup restore --yes --cluster-id " + backup.ClusterID + " " + backup.ID)
		d.run("cluster activate --yes")
		checkConverted(d)
	})
}

// oldDrops describes the tables that makeDrops dropped before the upgrade.
type oldDrops struct {
	t       *testing.T
	cluster *cluster.Cluster
	ns      string
	// The field "files" maps each table to the files that must not be deleted yet.
	files map[string][]string
	// The field "writer" is an API key that a column mask restricts. The field "masked" is the last metadata file of the table with that mask.
	writer, masked string
}

// makeDrops creates tables and drops each in a different way.
func makeDrops(t *testing.T, s *cluster.Cluster) *oldDrops {
	c := s.At(0)
	d := &oldDrops{t: t, cluster: s, ns: must.Namespace(t, c), files: map[string][]string{}}
	run := func(line string) string {
		t.Helper()
		return outputOfRelease(t, s.Nodes[0], line)
	}
	create := func(name, location string) *client.Table {
		t.Helper()
		body := client.Object{"name": name, "schema": client.Schema()}
		if location != "" {
			body["location"] = location
		}
		others := filesBelow(t, location)
		must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.NamespacePath(d.ns) + "/tables", Body: body})
		fill(t, c, d.ns, name, 1, 2)
		table := must.Load(t, c, d.ns, name)
		d.files[name] = slices.DeleteFunc(filesBelow(t, table.Metadata.Location), func(file string) bool { return slices.Contains(others, file) })
		return table
	}
	drop := func(name string) {
		must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(d.ns, name)})
	}
	purge := func(name string) { must.Do(t, c, http.StatusNoContent, purgeRequest(c, d.ns, name)) }
	s.AwaitVersion(t, cluster.FifthRelease.Version)

	run("warehouse update default --purge-delay 7d")
	create("plain", "")
	drop("plain")
	create("unregistered", "")
	run("table unregister --yes " + d.ns + ".unregistered")
	create("waiting", "")
	purge("waiting")
	replaced := create("replaced", "")
	purge("replaced")
	create("successor", replaced.Metadata.Location)

	create("cancelled", "")
	run("table update " + d.ns + ".cancelled --property floeberg.purge-on-drop=true")
	cancelled := must.Load(t, c, d.ns, "cancelled")
	drop("cancelled")
	must.Do(t, c, http.StatusOK, d.registration(c, "again", cancelled.MetadataLocation))

	d.masked = create("masked", "").MetadataLocation
	created := run("key create " + d.ns + " --group writer")
	d.writer = strings.Fields(created[strings.Index(created, "fb_"):])[0]
	run("mask create " + d.ns + ".masked --column data --for key:" + d.ns)
	drop("masked")

	imported := create("held", "")
	run("table unregister --yes " + d.ns + ".held")
	importer, err := apiclient.New(apiclient.Options{Addresses: s.URLs()[:1], Key: cluster.Key})
	if err != nil {
		t.Fatal(err)
	}
	defer importer.Close()
	if err := importer.ImportTable(patient(t), apiclient.Name{d.ns, "held"}, imported.MetadataLocation, "", nil); err != nil {
		t.Fatal(err)
	}
	create("due", "")
	// The next two purges should become due only after the caller has stopped the old release's nodes. On an idle machine, a delay of two
	// seconds is enough for that.
	run("warehouse update default --purge-delay 2s")
	purge("held")
	purge("due")
	return d
}

func (d *oldDrops) registration(c *client.Client, name, metadataFile string) client.Request {
	return client.Request{Method: http.MethodPost, Path: c.NamespacePath(d.ns) + "/register", Body: client.Object{"name": name, "metadata-location": metadataFile}}
}

func (d *oldDrops) run(line string) string {
	d.t.Helper()
	code, stdout, stderr := floeberg(d.t, d.cluster.Nodes[0].URL, strings.Fields(line)...)
	if code != 0 {
		d.t.Fatalf("%s: exit code %d, %s", line, code, stderr)
	}
	return stdout
}

// awaitPurge waits until all files of a table are gone.
func (d *oldDrops) awaitPurge(name string) {
	d.t.Helper()
	await.True(d.t, "the purge of "+name, func() bool {
		return !slices.ContainsFunc(d.files[name], func(file string) bool { _, err := os.Stat(file); return err == nil })
	})
	awaitTask(d.t, d.cluster.Client(), d.ns, name, "done", await.Timeout)
	delete(d.files, name)
}

// wantFiles asserts that no table has lost a file, except for the table whose purge is due.
func (d *oldDrops) wantFiles() {
	d.t.Helper()
	for name, files := range d.files {
		for _, file := range files {
			if _, err := os.Stat(file); err != nil && name != "due" {
				d.t.Errorf("a file of the table %s: %v", name, err)
			}
		}
	}
}

// wantKept calls wantFiles. It also asserts that the API key d.writer, to which the mask applies, can't register the masked table under another name.
func (d *oldDrops) wantKept() {
	d.t.Helper()
	d.wantFiles()
	if d.files["masked"] != nil {
		writer := d.cluster.Client().With(func(o *client.Options) { o.Token = d.writer })
		must.Do(d.t, writer, http.StatusForbidden, d.registration(writer, "unmasked", d.masked))
	}
}

// checkConverted checks the dropped tables once the upgrade is final, and purges the tables that may be purged.
func checkConverted(d *oldDrops) {
	t := d.t
	t.Helper()
	d.awaitPurge("due")
	reclaim := "reclaim " + d.ns + " --older-than 0s"
	var reclaimable string
	await.True(t, "the plain drops in the list of reclaim", func() bool {
		_, reclaimable, _ = floeberg(t, d.cluster.Nodes[0].URL, strings.Fields(reclaim+" --dry-run")...)
		return strings.Contains(reclaimable, d.ns+".plain") && strings.Contains(reclaimable, d.ns+".masked")
	})
	for _, name := range []string{"unregistered", "waiting", "replaced", "cancelled", "held"} {
		if strings.Contains(reclaimable, d.ns+"."+name) {
			t.Errorf("reclaim lists the table %s:\n%s", name, reclaimable)
		}
	}
	var dropped []management.Dropped
	asJSON(t, &dropped, d.cluster.Nodes[0].URL, "table", "list", d.ns, "--dropped")
	for name, want := range map[string]string{"plain": "none", "waiting": "waiting", "replaced": "waiting", "cancelled": "none", "held": "held"} {
		if got := management.NewestDropped(dropped, []string{d.ns, name}); got == nil || got.Purge != want {
			t.Errorf("the dropped table %s is %+v, want the purge %q", name, got, want)
		}
	}
	d.wantKept()

	d.run("table drop " + d.ns + ".replaced --purge --now --yes")
	d.awaitPurge("replaced")
	// A drop without a purge may have been Trino's unregister_table, and release 0.5 did not record whether it was. So "floeberg reclaim" lists the
	// tables that were dropped in this way, but does not purge them.
	d.run(reclaim + " --yes")
	d.wantKept()
	for _, name := range []string{"plain", "masked"} {
		asJSON(t, &dropped, d.cluster.Nodes[0].URL, "table", "list", d.ns, "--dropped")
		if got := management.NewestDropped(dropped, []string{d.ns, name}); got == nil || got.Purge != "none" {
			t.Errorf("after reclaim, the dropped table %s is %+v, want no purge", name, got)
		}
		d.run("table drop " + d.ns + "." + name + " --purge --now --yes")
		d.awaitPurge(name)
	}
	d.wantKept()
}
