package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/s3server"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

// task has the fields of a background task that tests need.
type task struct {
	ID           string   `json:"id"`
	Status       string   `json:"status"`
	Namespace    []string `json:"namespace"`
	Name         string   `json:"name"`
	Node         string   `json:"node"`
	Failures     int      `json:"failures"`
	LastError    string   `json:"last_error"`
	FilesDeleted int      `json:"files_deleted"`
	FilesKept    int      `json:"files_kept"`
}

const tasksPath = "/management/v1/tasks"

// taskOf returns the newest task for a table.
func taskOf(ctx context.Context, c *client.Client, ns, name string) (task, error) {
	res, err := c.Do(ctx, client.Get(tasksPath))
	if err != nil {
		return task{}, err
	}
	if res.Status != http.StatusOK {
		return task{}, fmt.Errorf("listing tasks: %s", res)
	}
	var list struct{ Tasks []task }
	if err := res.Decode(&list); err != nil {
		return task{}, err
	}
	for _, i := range slices.Backward(list.Tasks) {
		if slices.Equal(i.Namespace, []string{ns}) && i.Name == name {
			return i, nil
		}
	}
	return task{}, fmt.Errorf("no task for %s.%s in %s", ns, name, res)
}

func awaitTask(t testing.TB, c *client.Client, ns, name, status string, timeout time.Duration) task {
	t.Helper()
	var last task
	err := await.Check(within(t, timeout), "the task of "+name+" to be "+status, func(ctx context.Context) (err error) {
		if last, err = taskOf(ctx, c, ns, name); err == nil && last.Status != status {
			err = fmt.Errorf("got %+v", last)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return last
}

func awaitTaskThat(t testing.TB, c *client.Client, ns, name string, holds func(task) bool) (last task) {
	t.Helper()
	await.Success(t, "the task of "+name, func() (err error) {
		if last, err = taskOf(t.Context(), c, ns, name); err == nil && !holds(last) {
			err = fmt.Errorf("got %+v", last)
		}
		return err
	})
	return last
}

// fill adds files to a table as engines write them: one snapshot per manifest, each manifest
// with this many empty data files. It returns the number of files.
func fill(t testing.TB, c *client.Client, ns, name string, manifests, files int) (written int) {
	t.Helper()
	put := func(location string, body []byte) string {
		path := strings.TrimPrefix(location, "file://")
		if err := os.WriteFile(path, body, 0o644); err != nil {
			t.Fatal(err)
		}
		written++
		return location
	}
	var listed []manifesttest.File
	for m := range manifests {
		now := must.Load(t, c, ns, name)
		folder := fmt.Sprintf("%s/data/p=%d", now.Metadata.Location, m)
		if err := os.MkdirAll(strings.TrimPrefix(folder, "file://"), 0o755); err != nil {
			t.Fatal(err)
		}
		entries := make([]manifesttest.Entry, files)
		for i := range entries {
			entries[i].Path = put(fmt.Sprintf("%s/%05d-%d.parquet", folder, i, client.NewSnapshotID()), nil)
		}
		id := client.NewSnapshotID()
		body := manifesttest.Manifest(id, entries)
		listed = append(listed, manifesttest.File{Path: put(fmt.Sprintf("%s/metadata/%d-m0.avro", now.Metadata.Location, id), body), Length: int64(len(body))})
		put(fmt.Sprintf("%s/metadata/snap-%d.avro", now.Metadata.Location, id), manifesttest.List(id, listed))
		requirements, updates := now.Append("main", id)
		must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, requirements, updates))
	}
	return written
}

// filesBelow returns the files below a directory.
func filesBelow(t testing.TB, location string) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(strings.TrimPrefix(location, "file://"), func(path string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil // deleted during the walk
		case err == nil && !d.IsDir():
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(found)
	return found
}

func purgeRequest(c *client.Client, ns, name string) client.Request {
	return client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name) + "?purgeRequested=true"}
}

// A purge of many files deletes the table's own files only.
func TestPurgeOfManyFiles(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{})
	all := c.Client()
	ns := must.Namespace(t, all)
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, ns, "events"))
	var siblings []string
	for _, sibling := range [][2]string{{ns, "events-archive"}, {ns, "events_2"}, {ns, "event"}, {ns + "\x1fevents", "events"}} {
		made := must.TableOf(t, must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, sibling[0], sibling[1])))
		fill(t, all, sibling[0], sibling[1], 2, 10)
		siblings = append(siblings, made.Metadata.Location)
	}
	made := must.TableOf(t, must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, ns, "events")))
	fill(t, all, ns, "events", 50, 1000)
	location := made.Metadata.Location
	total := len(filesBelow(t, location))
	foreign := map[string][]string{}
	for _, sibling := range siblings {
		foreign[sibling] = filesBelow(t, sibling)
	}

	began := time.Now()
	must.Do(t, all, http.StatusNoContent, purgeRequest(all, ns, "events"))
	responded := time.Since(began)
	must.Refuse(t, all, http.StatusNotFound, "NoSuchTableException", client.Get(all.TablePath(ns, "events")))

	done := awaitTask(t, all, ns, "events", "done", await.Timeout)
	t.Logf("answered after %s, %d files gone after %s", responded, total, time.Since(began).Round(time.Millisecond))
	if left := filesBelow(t, location); len(left) > 0 {
		t.Errorf("%d files are left, such as %s", len(left), left[0])
	}
	if done.Failures != 0 || done.FilesKept != 0 {
		t.Errorf("the task ended as %+v", done)
	}
	for sibling, files := range foreign {
		if !slices.Equal(filesBelow(t, sibling), files) {
			t.Errorf("files of the table at %s are gone", sibling)
		}
	}
}

// A purge continues after each node that works on it is killed. The store serves each worker the manifests of only one
// more batch, so that no worker can finish before it is killed.
func TestPurgeOutlivesItsWorkers(t *testing.T) {
	t.Parallel()
	lake := newPurgeLake(t)
	c := start(t, cluster.Options{Warehouse: purgeLakeRoot, S3: lake.s3})
	all := c.Client()
	const kills = 3
	data := lake.createBatches(all, "events", kills+1)
	holdFrom := func(batch int) {
		lake.proxy.Set(storeproxy.Fault{Methods: []string{http.MethodGet}, Path: regexp.MustCompile(fmt.Sprintf("/batch-[%d-9]-", batch)), Delay: time.Hour})
	}
	exists := func(file string) bool {
		found, err := lake.store.Exists(t.Context(), file)
		lake.must(err)
		return found
	}
	holdFrom(1)
	must.Do(t, all, http.StatusNoContent, purgeRequest(all, lake.ns, "events"))
	for kill := range kills {
		await.True(t, "the deletion of "+data[kill], func() bool { return !exists(data[kill]) })
		running := awaitTaskThat(t, all, lake.ns, "events", func(i task) bool { return i.Node != "" })
		worker := c.Nodes[slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.ID == running.Node })]
		lake.must(worker.Kill9())
		if !exists(data[kill+1]) {
			t.Fatal("no files are left for the next worker")
		}
		holdFrom(kill + 2)
		if kill == 0 {
			// Another node continues after the lease of the dead one has expired.
			awaitTaskThat(t, all, lake.ns, "events", func(i task) bool { return i.Node != "" && i.Node != worker.ID })
		}
		// After the later kills, the node resumes its own task without waiting for the lease.
		lake.must(worker.Start())
	}
	if done := awaitTask(t, all, lake.ns, "events", "done", await.Timeout); done.Failures != 0 || done.FilesKept != 0 {
		t.Errorf("the task ended as %+v", done)
	}
	lake.wantPurged(all)
}

// A node that is stopped releases its task, so that another one continues at once.
func TestPurgeIsGivenBackOnDrain(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{})
	all := c.Client()
	ns := must.Namespace(t, all)
	must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, ns, "t"))
	fill(t, all, ns, "t", 15, 1000)
	must.Do(t, all, http.StatusNoContent, purgeRequest(all, ns, "t"))
	var worker *cluster.Node
	err := await.Check(within(t, await.Timeout), "a worker", func(ctx context.Context) error {
		i, err := taskOf(ctx, all, ns, "t")
		for _, n := range c.Nodes {
			if n.ID == i.Node || i.Status == "done" {
				worker = n
				return nil
			}
		}
		return errors.Join(err, errors.New("no node works on the task"))
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := worker.Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	if i := awaitTaskThat(t, all, ns, "t", func(task) bool { return true }); i.Node == worker.ID {
		t.Errorf("the stopped node still has the lease: %+v", i)
	}
	if done := awaitTask(t, all, ns, "t", "done", await.Timeout); done.Failures != 0 {
		t.Errorf("the task ended as %+v", done)
	}
}

// TestPurgeTraps covers bugs of other catalogs: purges that deleted files of other tables, or failed after the table was gone.
func TestPurgeTraps(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{})
	all := c.Client()
	ns := must.Namespace(t, all)
	t.Run("dropping t deletes nothing of t_other, nor of what it names there", func(t *testing.T) {
		t.Parallel()
		other := must.TableOf(t, must.Do(t, all, http.StatusOK, client.Request{
			Method: http.MethodPost, Path: all.NamespacePath(ns) + "/tables",
			Body: client.Object{"name": "t_other", "schema": client.Schema(), "location": c.Warehouse() + "/" + ns + "/t_other"},
		}))
		fill(t, all, ns, "t_other", 1, 5)
		stays := filesBelow(t, other.Metadata.Location)
		own := must.TableOf(t, must.Do(t, all, http.StatusOK, client.Request{
			Method: http.MethodPost, Path: all.NamespacePath(ns) + "/tables",
			Body: client.Object{"name": "t", "schema": client.Schema(), "location": c.Warehouse() + "/" + ns + "/t"},
		}))
		var entries []manifesttest.Entry
		for _, f := range stays {
			entries = append(entries, manifesttest.Entry{Path: "file://" + f})
		}
		id := client.NewSnapshotID()
		folder := own.Metadata.Location + "/metadata/"
		for path, body := range map[string][]byte{
			folder + "m.avro":                        manifesttest.Manifest(id, entries),
			folder + fmt.Sprintf("snap-%d.avro", id): manifesttest.List(id, []manifesttest.File{{Path: folder + "m.avro"}}),
		} {
			if err := os.WriteFile(strings.TrimPrefix(path, "file://"), body, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		requirements, updates := own.Append("main", id)
		must.Do(t, all, http.StatusOK, client.CommitRequest(all, ns, "t", requirements, updates))
		must.Do(t, all, http.StatusNoContent, purgeRequest(all, ns, "t"))
		done := awaitTask(t, all, ns, "t", "done", await.Timeout)
		if done.FilesKept != len(stays) || done.FilesDeleted != 4 {
			t.Errorf("the task ended as %+v", done)
		}
		if got := filesBelow(t, other.Metadata.Location); !slices.Equal(got, stays) {
			t.Errorf("want files %v, got %v", stays, got)
		}
		if left := filesBelow(t, own.Metadata.Location); len(left) > 0 {
			t.Errorf("files are left: %v", left)
		}
	})
	t.Run("an unreadable manifest is no 500 and then a 404, but a task that says so", func(t *testing.T) {
		t.Parallel()
		must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, ns, "broken"))
		fill(t, all, ns, "broken", 1, 2)
		now := must.Load(t, all, ns, "broken")
		list := strings.TrimPrefix(now.Metadata.Snapshots[0].ManifestList, "file://")
		if err := os.WriteFile(list, []byte("not Avro"), 0o644); err != nil {
			t.Fatal(err)
		}
		must.Do(t, all, http.StatusNoContent, purgeRequest(all, ns, "broken"))
		last := awaitTaskThat(t, all, ns, "broken", func(i task) bool { return i.Failures > 0 })
		if !strings.Contains(last.LastError, list) || last.Status == "done" {
			t.Errorf("got %+v", last)
		}
		if len(filesBelow(t, now.Metadata.Location)) != 6 {
			t.Error("files were deleted although the manifest list is unreadable")
		}
		must.Refuse(t, all, http.StatusNotFound, "NoSuchTableException", client.Get(all.TablePath(ns, "broken")))
		res := must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: tasksPath + "/" + last.ID + "/cancel"})
		var cancelled task
		if err := res.Decode(&cancelled); err != nil || cancelled.Status != "cancelled" {
			t.Errorf("cancelled: %s, %v", res, err)
		}
	})
}

// purgeLake is a warehouse in an object store that can hold purges back.
type purgeLake struct {
	t     *testing.T
	proxy *storeproxy.Proxy
	s3    *cluster.S3
	store storage.Store // bypasses the proxy
	ns    string
	files map[string][]string // by table
}

const purgeLakeRoot = "s3://lake/warehouse"

func newPurgeLake(t *testing.T) *purgeLake {
	t.Helper()
	needProcesses(t)
	server := s3server.Start(t)
	server.CreateBucket(t, "lake")
	store, err := provider.Open(purgeLakeRoot, storage.Config{S3: storage.S3Config{
		Endpoint: server.Endpoint, Region: server.Region, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey, PathStyle: true,
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	proxy := storeproxy.Start(t, server.Endpoint)
	s3 := &cluster.S3{Endpoint: proxy.Endpoint, Region: server.Region, AccessKey: server.AccessKey, SecretKey: server.SecretKey}
	return &purgeLake{t: t, proxy: proxy, s3: s3, store: store, files: map[string][]string{}}
}

func (l *purgeLake) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// create makes a table with one snapshot, and returns its manifest list with that file's content.
func (l *purgeLake) create(c *client.Client, name string) (list string, body []byte) {
	l.t.Helper()
	if l.ns == "" {
		l.ns = must.Namespace(l.t, c)
	}
	made := must.TableOf(l.t, must.Do(l.t, c, http.StatusOK, client.CreateTableRequest(c, l.ns, name)))
	id, location := client.NewSnapshotID(), made.Metadata.Location
	data, manifest := location+"/data/1.parquet", location+"/metadata/m.avro"
	list, body = fmt.Sprintf("%s/metadata/snap-%d.avro", location, id), manifesttest.List(id, []manifesttest.File{{Path: manifest}})
	l.must(l.store.Put(l.t.Context(), data, []byte("rows")))
	l.must(l.store.Put(l.t.Context(), manifest, manifesttest.Manifest(id, []manifesttest.Entry{{Path: data}})))
	l.must(l.store.Put(l.t.Context(), list, body))
	requirements, updates := made.Append("main", id)
	now := must.TableOf(l.t, must.Do(l.t, c, http.StatusOK, client.CommitRequest(c, l.ns, name, requirements, updates)))
	l.files[name] = []string{data, manifest, list, made.MetadataLocation, now.MetadataLocation}
	return list, body
}

// createBatches makes a table that a purge deletes in several batches. It writes only the first data file of each batch,
// and returns these files.
func (l *purgeLake) createBatches(c *client.Client, name string, batches int) (data []string) {
	l.t.Helper()
	l.ns = must.Namespace(l.t, c)
	made := must.TableOf(l.t, must.Do(l.t, c, http.StatusOK, client.CreateTableRequest(c, l.ns, name)))
	put := func(location string, body []byte) string {
		l.must(l.store.Put(l.t.Context(), location, body))
		l.files[name] = append(l.files[name], location)
		return location
	}
	id, location := client.NewSnapshotID(), made.Metadata.Location
	var listed []manifesttest.File
	const manifests, files = 16, 250 // the size of one batch of a purge
	for m := range batches * manifests {
		entries := make([]manifesttest.Entry, files)
		for i := range entries {
			entries[i].Path = fmt.Sprintf("%s/data/%d-%d.parquet", location, m, i)
		}
		if m%manifests == 0 {
			data = append(data, put(entries[0].Path, []byte("rows")))
		}
		listed = append(listed, manifesttest.File{Path: put(fmt.Sprintf("%s/metadata/batch-%d-%d.avro", location, m/manifests, m), manifesttest.Manifest(id, entries))})
	}
	put(fmt.Sprintf("%s/metadata/snap-%d.avro", location, id), manifesttest.List(id, listed))
	requirements, updates := made.Append("main", id)
	now := must.TableOf(l.t, must.Do(l.t, c, http.StatusOK, client.CommitRequest(c, l.ns, name, requirements, updates)))
	l.files[name] = append(l.files[name], made.MetadataLocation, now.MetadataLocation)
	return data
}

// dropFailing begins a purge whose first attempt fails. The next one can succeed.
func (l *purgeLake) dropFailing(c *client.Client, name string) {
	l.t.Helper()
	list, body := l.create(c, name)
	replace := func(body []byte) {
		l.must(l.store.Delete(l.t.Context(), list))
		l.must(l.store.Put(l.t.Context(), list, body))
	}
	replace([]byte("not Avro"))
	must.Do(l.t, c, http.StatusNoContent, purgeRequest(c, l.ns, name))
	awaitTaskThat(l.t, c, l.ns, name, func(i task) bool { return i.Failures > 0 })
	// From now on all reads of manifest lists hang, so no attempt sees that the file is missing.
	l.hold()
	replace(body)
}

// hold keeps all purges waiting for their manifest lists, until proxy.Set.
func (l *purgeLake) hold() {
	l.proxy.Set(storeproxy.Fault{Methods: []string{http.MethodGet}, Path: regexp.MustCompile("/snap-"), Delay: time.Hour})
}

// dropHeld begins a purge, and waits until it reads its manifest list.
func (l *purgeLake) dropHeld(c *client.Client, name string) {
	l.t.Helper()
	l.create(c, name)
	l.hold()
	before := l.proxy.Met()
	must.Do(l.t, c, http.StatusNoContent, purgeRequest(c, l.ns, name))
	await.True(l.t, "the purge of "+name+" to begin", func() bool { return l.proxy.Met() > before })
}

// wantPurged waits for all purges. Then only the files of the table "stays" are left.
func (l *purgeLake) wantPurged(c *client.Client) {
	l.t.Helper()
	for name, files := range l.files {
		if name != "stays" {
			awaitTask(l.t, c, l.ns, name, "done", await.Timeout)
		}
		for _, file := range files {
			if exists, err := l.store.Exists(l.t.Context(), file); err != nil || exists != (name == "stays") {
				l.t.Errorf("%s exists: %v; %v", file, exists, err)
			}
		}
	}
}

// This version finishes the failed, running and waiting purges of each release.
func TestPurgesOfAReleaseAreFinished(t *testing.T) {
	t.Parallel()
	for _, release := range cluster.Releases {
		for _, way := range []string{"upgrade", "restore"} {
			t.Run(release.Number+"/"+way, func(t *testing.T) {
				t.Parallel()
				l := newPurgeLake(t)
				options := cluster.Options{Nodes: 1, Binary: release.MustBinary(t), Warehouse: purgeLakeRoot, S3: l.s3, Args: []string{
					"--snapshot-store", "file://" + t.TempDir(),
				}}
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
				var backup listed
				asJSON(t, &backup, n.URL, "backup", "create")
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

// In a mixed cluster, each version finishes the purges that the other one began.
func TestPurgesInAMixedCluster(t *testing.T) {
	t.Parallel()
	for _, release := range cluster.Releases[1:] {
		t.Run(release.Number, func(t *testing.T) {
			if release.Number != cluster.LastRelease.Number {
				long.Only(t)
			}
			t.Parallel()
			purgeInAMixedCluster(t, release)
		})
	}
}

func purgeInAMixedCluster(t *testing.T, release cluster.Release) {
	l := newPurgeLake(t)
	s := start(t, cluster.Options{Binary: release.MustBinary(t), Warehouse: purgeLakeRoot, S3: l.s3})
	upgrade := func(n *cluster.Node) {
		if n.Running() {
			l.must(n.Term(await.Timeout))
		}
		n.Binary = ""
		l.must(n.Start())
		l.must(s.AwaitReady(within(t, await.Timeout)))
	}
	// stop stops a node, and lets only the others' purges go on.
	stop := func(n *cluster.Node) {
		l.must(n.Term(await.Timeout))
		l.proxy.Down() // ends the reads that wait
		l.proxy.Set()
		l.proxy.Up(t)
	}
	l.create(s.Client(), "stays")

	upgrade(s.Nodes[0])
	l.dropHeld(s.At(0), "of_this_program")
	stop(s.Nodes[0])
	l.wantPurged(s.But(0))

	upgrade(s.Nodes[0])
	upgrade(s.Nodes[1])
	l.dropFailing(s.At(2), "failed")
	l.dropHeld(s.At(2), "of_the_release")
	stop(s.Nodes[2])
	l.wantPurged(s.But(2))
}
