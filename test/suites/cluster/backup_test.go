//go:build integration

package cluster_test

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// backupWarnings are substrings that match all warnings about backups, Raft snapshots, the archive, restores, and failing
// nodes.
var backupWarnings = []string{"backup", "snapshot", "archiv", "log segments", "restore", "fatal error", "panic"}

// backups runs "backup list" with further arguments.
func backups(t *testing.T, addr string, args ...string) []listed {
	t.Helper()
	var list []listed
	asJSON(t, &list, addr, append([]string{"backup", "list"}, args...)...)
	return list
}

// TestSnapshotsToAFolder writes two encrypted snapshots to a directory: one on schedule, and one on demand. Each snapshot is verified twice: by a
// node, and offline by the command-line tool. After a byte is flipped, verification must fail.
func TestSnapshotsToAFolder(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	dir := t.TempDir()
	key := filepath.Join(dir, "key")
	if code, _, stderr := floeberg(t, "", "backup", "keygen", "--out", key); code != 0 {
		t.Fatal(stderr)
	}
	store := filepath.Join(dir, "snapshots")
	url := "file://" + store
	s := start(t, cluster.Options{Args: []string{"--backup-store", url, "--backup-key", key, "--backup-keep", "2"}})
	c := s.Client()
	ns := must.Namespace(t, c)
	must.Table(t, c, ns)
	addr := strings.Join(s.URLs(), ",")
	var first []listed
	await.Success(t, "the first snapshot", func() error {
		if first = backups(t, addr); len(first) == 0 {
			return errors.New("no snapshot yet")
		}
		return nil
	})

	must.Table(t, c, ns)
	var made listed
	for i := range s.Nodes { // The leader writes the backup, whichever node is asked.
		asJSON(t, &made, s.Nodes[i].URL, "backup", "create")
	}
	list := backups(t, addr)
	if len(list) != 2 || list[0].ID != made.ID || list[0].Index <= first[0].Index {
		t.Fatalf("the newest two snapshots must be kept, the last is %s: %+v", made.ID, list)
	}
	var trial struct {
		Backup        string `json:"backup"`
		StateChecksum string `json:"state_checksum"`
	}
	asJSON(t, &trial, addr, "backup", "verify")
	if trial.Backup != made.ID || trial.StateChecksum != made.StateChecksum {
		t.Errorf("verifying the newest snapshot: got %+v, want %+v", trial, made)
	}
	// This must work without a cluster, as after the loss of all machines.
	asJSON(t, &trial, "", "backup", "verify", list[1].ID, "--from", url, "--backup-key", key)
	if trial.Backup != list[1].ID || trial.StateChecksum != list[1].StateChecksum {
		t.Errorf("verifying from the store: got %+v, want %+v", trial, list[1])
	}
	if code, _, stderr := floeberg(t, "", "backup", "verify", "--from", url); code != 1 || !strings.Contains(stderr, "no private key") {
		t.Errorf("verifying without the key: exit code %d, %s", code, stderr)
	}

	object := filepath.Join(store, made.ClusterID, "snapshots", made.Object)
	body, err := os.ReadFile(object)
	if err != nil {
		t.Fatal(err)
	}
	body[len(body)/2] ^= 1
	if err := os.WriteFile(object, body, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"backup", "verify", made.ID}, {"backup", "verify", "--from", url, "--backup-key", key}} {
		if code, _, stderr := floeberg(t, addr, args...); code != 1 || !strings.Contains(stderr, "SHA-256") {
			t.Errorf("%v after a byte was flipped: exit code %d, %s", args, code, stderr)
		}
	}
}

// TestSnapshotStoreAway stops the S3 store to which snapshots are written. The catalog continues to serve, metrics and
// readiness report the failures, and snapshots resume when the store is back. A leader that is killed during an upload
// leaves no partial snapshot in the list, and the next leader continues.
func TestSnapshotStoreAway(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	store := s3server.Start(t)
	store.CreateBucket(t, "vault")
	s := start(t, cluster.Options{
		S3:   &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
		Args: []string{"--backup-store", "s3://vault/floeberg", "--backup-upload-interval", "1s", "--backup-keep", "3"},
	})
	c := s.Client()
	ns := must.Namespace(t, c)
	addr := strings.Join(s.URLs(), ",")
	written := func(after uint64) listed {
		t.Helper()
		var newest listed
		await.Success(t, fmt.Sprintf("a snapshot after index %d", after), func() error {
			must.Table(t, c, ns) // A new snapshot is written only after a change.
			list := backups(t, addr)
			if len(list) == 0 || list[0].Index <= after {
				return fmt.Errorf("got %+v", list)
			}
			newest = list[0]
			return nil
		})
		return newest
	}
	before := written(0)

	store.Stop()
	// Ask the current leader: a busy machine may have an election meanwhile.
	await.Success(t, "failures to be reported", func() error {
		must.Table(t, c, ns)
		leader := s.Nodes[s.MustLeader(t)]
		m, err := leader.Metrics(t.Context())
		if err != nil {
			return err
		}
		status, body, err := leader.Get(t.Context(), "/ready")
		switch {
		case err != nil:
			return err
		case m["floeberg_snapshot_upload_failures_total"] < 1:
			return errors.New("no upload has failed")
		case status != http.StatusOK || !strings.Contains(body, "backups can't be written"):
			return fmt.Errorf("/ready: %d %s", status, body)
		}
		return nil
	})
	await.Success(t, "a follower to tell of it", func() error {
		var status struct {
			Age      *float64 `json:"snapshot_age_seconds"`
			Warnings []string `json:"warnings"`
		}
		asJSON(t, &status, s.Nodes[s.Follower(t)].URL, "cluster", "status")
		if status.Age == nil || !strings.Contains(strings.Join(status.Warnings, "\n"), "backups can't be written") {
			return fmt.Errorf("cluster status: %+v", status)
		}
		return nil
	})
	if code, _, stderr := floeberg(t, addr, "backup", "create", "--timeout", "30s"); code != 1 || strings.Count(stderr, "floeberg:") != 1 {
		t.Errorf("create without a store: exit code %d, %s", code, stderr)
	}
	store.Restart(t)
	after := written(before.Index)
	await.Success(t, "the warning to disappear", func() error {
		for _, n := range s.Nodes {
			_, body, err := n.Get(t.Context(), "/ready")
			if err != nil {
				return err
			}
			if strings.Contains(body, "can't be written") {
				return fmt.Errorf("%s: %s", n.ID, body)
			}
		}
		return nil
	})

	// A snapshot starts every second, so an upload is probably in progress.
	leader := s.Nodes[s.MustLeader(t)]
	if err := leader.Kill9(); err != nil {
		t.Fatal(err)
	}
	// The killed leader may have finished more backups. Make a new change, which only a backup by the next leader can contain.
	must.Table(t, c, ns)
	metrics, err := s.Nodes[s.MustLeader(t)].Metrics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	last := written(max(after.Index, uint64(metrics["floeberg_raft_commit_index"])))
	if last.Node == leader.ID {
		t.Errorf("%s was written by the dead leader", last.ID)
	}
	for _, b := range backups(t, addr) {
		if b.Problem != nil {
			t.Errorf("%s: %s", b.ID, *b.Problem)
		}
	}
	if code, _, stderr := floeberg(t, addr, "backup", "verify", last.ID); code != 0 {
		t.Errorf("verifying %s: %s", last.ID, stderr)
	}
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, client.NewName("after")))
}

// withoutRanges starts a proxy in front of an S3 server. It responds to each GET of an object like a store without range
// support: with 200 and the whole object in chunks, without Content-Length. The returned counter counts such responses to
// range requests.
func withoutRanges(t *testing.T, endpoint string) (address string, whole *atomic.Int64) {
	t.Helper()
	target, err := url.Parse(endpoint)
	if err != nil {
		t.Fatal(err)
	}
	whole = new(atomic.Int64)
	listener, err := net.Listen("tcp", port.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{ReadHeaderTimeout: time.Minute, Handler: &httputil.ReverseProxy{
		Transport: &http.Transport{DisableCompression: true},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Host = r.In.Host // the signature covers the Host header
		},
		ModifyResponse: func(r *http.Response) error {
			if r.Request.Method != http.MethodGet || r.StatusCode >= http.StatusMultipleChoices {
				return nil
			}
			if r.StatusCode == http.StatusPartialContent {
				if !strings.HasSuffix(r.Header.Get("Content-Range"), fmt.Sprintf("/%d", r.ContentLength)) {
					return fmt.Errorf("%s is too large for this test", r.Request.URL.Path)
				}
				whole.Add(1)
				r.StatusCode = http.StatusOK
			}
			r.Header.Del("Content-Range")
			r.Header.Del("Accept-Ranges")
			r.Header.Del("Content-Length")
			r.ContentLength = -1
			return nil
		},
	}}}
	server.Start()
	t.Cleanup(server.Close)
	return server.URL, whole
}

// TestSnapshotStoreWithoutRanges uses an S3 store that ignores ranges and reports no sizes. All nodes must go on, and
// snapshots, the archive and a restore must work.
func TestSnapshotStoreWithoutRanges(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	store := s3server.Start(t)
	store.CreateBucket(t, "vault")
	endpoint, whole := withoutRanges(t, store.Endpoint)
	options := cluster.Options{
		Warehouse: "s3://vault/warehouse",
		S3:        &cluster.S3{Endpoint: endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
		Args:      []string{"--backup-store", "s3://vault/floeberg", "--log-archive-interval", "1s"},
	}
	s := start(t, options)
	c := s.Client()
	ns := must.Namespace(t, c)
	early, _ := must.Table(t, c, ns)
	var made listed
	for _, n := range s.Nodes {
		asJSON(t, &made, n.URL, "backup", "create")
		if code, _, stderr := floeberg(t, n.URL, "backup", "verify"); code != 0 {
			t.Errorf("verifying on %s: exit code %d, %s", n.ID, code, stderr)
		}
	}
	late, _ := must.Table(t, c, ns)
	archived(t, s, indexNow(t, c, ns))
	awaitCluster(t, s)
	forbidWarnings(t, s.Logs(1<<20), backupWarnings...)

	options.Nodes = 1
	fresh := start(t, options)
	var got restored
	asJSON(t, &got, fresh.Nodes[0].URL, "backup", "restore", "--yes", "--cluster-id", made.ClusterID, "--to-index", "latest")
	for _, name := range []string{early, late} {
		must.Do(t, fresh.Client(), http.StatusOK, client.Get(c.TablePath(ns, name)))
	}
	if got.Checked != 2 || whole.Load() == 0 {
		t.Errorf("%d ranges were answered with the whole object; restored: %+v", whole.Load(), got)
	}
	t.Logf("%d ranges were answered with the whole object", whole.Load())
}
