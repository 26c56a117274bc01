//go:build integration || upgrades || engines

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

	RetryAt time.Time `json:"retry_at"`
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

// fill adds empty data files to a table. Like an engine, it writes one manifest per snapshot. The last parameter is the number of data files
// per manifest. The result is the number of files written, including manifests and manifest lists.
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

// purgeLake is a warehouse in an object store that can stall purges.
type purgeLake struct {
	t     *testing.T
	proxy *storeproxy.Proxy
	s3    *cluster.S3
	store storage.Store // bypasses the proxy
	ns    string
	files map[string][]string // keyed by table name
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

// create creates a table with one snapshot. It returns the location and the content of the snapshot's manifest list.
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

// dropFailing creates a table and drops it with a purge. The first attempt of the purge fails on a damaged manifest list. Later attempts block
// until the next call of proxy.Set, and then succeed.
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
	// The next step deletes the damaged manifest list, and then writes the intact one. Block all reads of manifest lists, so that no retry of
	// the purge finds the list missing in between.
	l.hold()
	replace(body)
}

// hold blocks all purges at their reads of manifest lists, until the next call of proxy.Set.
func (l *purgeLake) hold() {
	l.proxy.Set(storeproxy.Fault{Methods: []string{http.MethodGet}, Path: regexp.MustCompile("/snap-"), Delay: time.Hour})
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
