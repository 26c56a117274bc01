//go:build upgrades

// Package upgrade opens the stored data of each release with the binary under test, and needs none of their binaries.
//
// Each file in testdata has a data directory and a backup store that one release has written, and the responses that it gave. The tables' files
// are not kept, so the tests compare only records. After a release, add its file with this command, and never write it again:
//
//	go test -tags upgrades ./test/upgrade -run TestStoredData -store NUMBER
package upgrade

import (
	"archive/zip"
	"cmp"
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

var toStore = flag.String("store", "", "first write the test data of these releases, such as 0.8,0.9")

// The contents of a file in testdata, besides the data directory of the node n1.
const backupsDir, recordsFile = "backups", "records.json"

// stored says what a release has stored.
type stored struct {
	ClusterID, BackupID string
	// InBackup are the records at the time of the backup. AtEnd are those in the data directory, and at the end of the archive.
	InBackup, AtEnd []record
}

// record is the response of a release to a GET.
type record struct {
	Key, Path string
	Status    int
	// Members are those members of the body that don't depend on the time, the node or the release.
	Members map[string]any
}

func TestStoredData(t *testing.T) {
	t.Parallel()
	for _, release := range cluster.Releases {
		t.Run(release.Number, func(t *testing.T) {
			t.Parallel()
			file, bucket := filepath.Join("testdata", release.Number+".zip"), startBucket(t)
			if slices.Contains(strings.Split(*toStore, ","), release.Number) {
				store(t, release, file)
			}
			t.Run("data directory", func(t *testing.T) {
				dir, s := unpack(t, file)
				c := cluster.Start(t, cluster.Options{Nodes: 1, Dir: dir, Warehouse: root, S3: bucket})
				wantRecords(t, c, release, s.AtEnd)
			})
			for way, end := range map[string]string{"backup": "", "archive": "--to-index latest"} {
				t.Run(way, func(t *testing.T) {
					dir, s := unpack(t, file)
					c := cluster.Start(t, cluster.Options{Nodes: 1, Warehouse: root, S3: bucket, Args: backupArgs(dir)})
					run(t, c, "backup restore --yes --cluster-id "+s.ClusterID+" "+s.BackupID+" "+end)
					wantRecords(t, c, release, map[string][]record{"backup": s.InBackup, "archive": s.AtEnd}[way])
				})
			}
		})
	}
}

// wantRecords compares the cluster's responses with those of a release, and then makes a commit.
func wantRecords(t *testing.T, c *cluster.Cluster, release cluster.Release, records []record) {
	t.Helper()
	c.AwaitVersion(t, command.NewestVersion)
	if len(records) == 0 {
		t.Fatal("the test data has no records")
	}
	for _, want := range records {
		if diff := gocmp.Diff(want, read(t, c, want.Key, want.Path)); diff != "" {
			t.Errorf("%s (-release +now):\n%s", want.Path, diff)
		}
	}
	all := c.Client()
	must.HaveMaintenance(t, all, "default", release.Maintenance())
	must.Do(t, all, http.StatusOK, client.CommitRequest(all, namespace, "kept", nil, []client.Object{client.SetProperty("written", "again")}))
	check(t, c.Verify(t.Context()))
}

func read(t *testing.T, c *cluster.Cluster, key, path string) record {
	t.Helper()
	res := must.Send(t, c.Client().With(func(o *client.Options) { o.Token = key }), client.Get(path))
	var body map[string]any
	check(t, res.Decode(&body))
	r := record{Key: key, Path: path, Status: res.Status, Members: map[string]any{}}
	for _, name := range []string{"namespaces", "identifiers", "properties", "metadata", "metadata-location", "labels", "text"} {
		if value, isSet := body[name]; isSet {
			r.Members[name] = value
		}
	}
	return r
}

// root is in S3, so that the stored locations are valid at any path of the checkout.
const root = "s3://lake/default"

func startBucket(t *testing.T) *cluster.S3 {
	t.Helper()
	server := s3server.Start(t)
	server.CreateBucket(t, "lake")
	return &cluster.S3{Endpoint: server.Endpoint, Region: server.Region, AccessKey: server.AccessKey, SecretKey: server.SecretKey}
}

func backupArgs(dir string) []string {
	return []string{"--backup-store", "file://" + filepath.Join(dir, backupsDir), "--log-archive-interval", "1s"}
}

func unpack(t *testing.T, file string) (dir string, s stored) {
	t.Helper()
	archive, err := zip.OpenReader(file)
	if err != nil {
		t.Fatalf("%v; stored_test.go says how to write the file", err)
	}
	defer archive.Close()
	dir = t.TempDir()
	check(t, os.CopyFS(dir, archive))
	text, err := os.ReadFile(filepath.Join(dir, recordsFile))
	check(t, err)
	check(t, json.Unmarshal(text, &s))
	return dir, s
}

// run runs a command with the node's binary, and returns its output.
func run(t *testing.T, c *cluster.Cluster, line string) []byte {
	t.Helper()
	current, err := cluster.Binary()
	check(t, err)
	cmd := exec.CommandContext(t.Context(), cmp.Or(c.Nodes[0].Binary, current), strings.Fields(line)...)
	cmd.Env = append(os.Environ(), "FLOEBERG_ADDR="+c.Nodes[0].URL, "FLOEBERG_KEY="+cluster.Key)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s%s", line, err, out, &stderr)
	}
	return out
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
