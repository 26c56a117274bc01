//go:build upgrades

package failover

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	check "github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// manual holds the flags for a manual upgrade.
var manual = []string{"--upgrade", "manual"}

// TestManualUpgrade upgrades all nodes with --upgrade manual: from the last release to the binary under test, and from that binary to the next
// release. It then downgrades the nodes, and keeps their data directories. Finally it upgrades the nodes again, and finishes the upgrade.
// Each version must read the records that the other version has written, and no request may fail.
func TestManualUpgrade(t *testing.T) {
	parallel(t)
	t.Run("from the last release", func(t *testing.T) {
		t.Parallel()
		goBackAndFinish(t, cluster.LastRelease.MustBinary(t), "", command.NewestVersion)
	})
	t.Run("to the next release", func(t *testing.T) {
		t.Parallel()
		next, err := cluster.NextBinary()
		must(t, err)
		goBackAndFinish(t, "", next, command.NewestVersion+1)
	})
}

// goBackAndFinish takes the same arguments as upgrade.
func goBackAndFinish(t *testing.T, older, newer string, raised uint32) {
	_, err := cluster.Binary() // build it now, so that no node waits for the build
	must(t, err)
	c := cluster.Start(t, cluster.Options{Binary: older, PurgeAtOnce: true, Args: []string{
		"--backup-store", "file://" + t.TempDir(), "--log-archive-interval", "1s",
		"--raft-snapshot-threshold", "50", "--raft-snapshot-interval", "1s",
	}})
	tr := trial.New(t, c, c.Client(), load.Options{})
	tr.Go(c.Client(), trial.Workers/2)
	metrics, err := c.Nodes[0].Metrics(t.Context())
	must(t, err)
	old := uint32(metrics["floeberg_newest_command_version"])
	c.AwaitVersion(t, old)
	var written []func() // each function checks the records that one version wrote
	useAndCheck := func() {
		t.Helper()
		written = append(written, useFeatures(t, c))
		for _, again := range written {
			again()
		}
		c.AwaitVersion(t, old)
	}
	installOnAll := func(binary string, args ...string) {
		t.Helper()
		leader := c.MustLeader(t)
		for _, i := range []int{(leader + 1) % 3, (leader + 2) % 3} {
			must(t, c.Nodes[i].Term(await.Timeout))
			startWith(t, c, i, binary, args...)
		}
		tr.Inject(func() error { return c.Nodes[leader].Term(await.Timeout) })
		startWith(t, c, leader, binary, args...)
	}

	installOnAll(newer, manual...)
	if old < raised {
		awaitWarning(t, c, `waits for "floeberg cluster upgrade finish", because --upgrade is manual on n1, n2, n3`)
	}
	useAndCheck()

	// Each version must also read the other's files after a kill.
	killed := c.Follower(t)
	tr.Inject(c.Nodes[killed].Kill9)
	startWith(t, c, killed, older)
	tr.Inject(c.Nodes[killed].Kill9)
	startWith(t, c, killed, newer, manual...)

	installOnAll(older)
	useAndCheck()
	must(t, c.Verify(trial.Context(t)))
	installOnAll(newer, manual...)
	useAndCheck()

	for range 2 {
		if said := run(t, c, "cluster", "upgrade", "finish"); !strings.Contains(said, fmt.Sprint("command version ", raised)) {
			t.Errorf("cluster upgrade finish: %s", said)
		}
	}
	c.AwaitVersion(t, raised)
	tr.Verify(trial.NoFailure)
	for _, again := range written {
		again()
	}
	await.Success(t, "the finish in an audit log", func() error {
		for _, n := range c.Nodes {
			if log, _ := os.ReadFile(filepath.Join(n.Dir, "audit", "audit.jsonl")); strings.Contains(string(log), `"action":"ManageCluster"`) {
				return nil
			}
		}
		return errors.New("no node has a record")
	})
	back := c.Follower(t)
	must(t, c.Nodes[back].Term(await.Timeout))
	if old < raised {
		wantRefusal(t, c.Nodes[back], older, fmt.Sprint("version ", raised))
	} else {
		startWith(t, c, back, older)
	}
}

// useFeatures writes records of many kinds, and returns a function that checks them.
func useFeatures(t *testing.T, c *cluster.Cluster) (checkAll func()) {
	t.Helper()
	all := c.Client()
	ns := check.Namespace(t, all)
	table, _ := check.Table(t, all, ns)
	snapshot := check.Append(t, all, ns, table).Metadata.Current()
	purged, last := check.Table(t, all, ns)
	check.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath(ns, purged) + "?purgeRequested=true"})
	var key, revoked, backup struct{ ID, Key string }
	must(t, json.Unmarshal([]byte(run(t, c, "key", "create", ns, "--group", "reader", "--output", "json")), &key))
	must(t, json.Unmarshal([]byte(run(t, c, "key", "create", ns+"-revoked", "--group", "reader", "--output", "json")), &revoked))
	run(t, c, "key", "revoke", revoked.ID, "--yes")
	must(t, json.Unmarshal([]byte(run(t, c, "backup", "create", "--output", "json")), &backup))
	return func() {
		t.Helper()
		reader := all.With(func(o *client.Options) { o.Token = key.Key })
		if got := check.Load(t, reader, ns, table).Metadata.Current(); got != snapshot {
			t.Errorf("%s.%s has snapshot %d, not %d", ns, table, got, snapshot)
		}
		check.Do(t, all.With(func(o *client.Options) { o.Token = revoked.Key }), http.StatusUnauthorized, client.Get(all.TablePath(ns, table)))
		check.Do(t, all, http.StatusNotFound, client.Get(all.TablePath(ns, purged)))
		awaitPurge(t, last.MetadataLocation)
		run(t, c, "backup", "verify", backup.ID)
		run(t, c, "audit", "verify")
	}
}

// awaitPurge waits until a purge has deleted a metadata file. The test's other tables lack their manifest lists, which must not hold the purge.
func awaitPurge(t *testing.T, metadataLocation string) {
	t.Helper()
	await.Success(t, "the purge", func() error {
		_, err := os.Stat(strings.TrimPrefix(metadataLocation, "file://"))
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return errors.New("the metadata file still exists")
	})
}

// startWith starts a stopped node with a binary; "" is the binary under test.
func startWith(t *testing.T, c *cluster.Cluster, i int, binary string, args ...string) {
	t.Helper()
	c.Nodes[i].Binary, c.Nodes[i].Args = binary, args
	must(t, c.Nodes[i].Start())
	must(t, c.AwaitReady(trial.Context(t)))
}

// wantRefusal checks that a release refuses the directory of a stopped node.
func wantRefusal(t *testing.T, n *cluster.Node, released, reason string) {
	t.Helper()
	n.Binary, n.Args = released, nil
	must(t, n.Start())
	code, err := n.Exit(trial.Context(t))
	must(t, err)
	if said := n.Log(1); code != 1 || !strings.Contains(said, reason) {
		t.Errorf("the release in the folder of %s: exit code %d, %q; want a refusal with %q", n.ID, code, said, reason)
	}
}

func awaitWarning(t *testing.T, c *cluster.Cluster, text string) {
	t.Helper()
	await.Success(t, "a warning in the cluster's status", func() error { return findWarning(t, c, text) })
}

// findWarning returns an error unless a warning in the cluster's status contains the text.
func findWarning(t *testing.T, c *cluster.Cluster, text string) error {
	t.Helper()
	var status struct{ Warnings []string }
	must(t, check.Do(t, c.At(0), http.StatusOK, client.Get("/management/v1/cluster")).Decode(&status))
	if all := strings.Join(status.Warnings, "\n"); !strings.Contains(all, text) {
		return fmt.Errorf("no %q in %q", text, all)
	}
	return nil
}

// run runs a command against the cluster, with the binary of the first node, and returns its output.
func run(t *testing.T, c *cluster.Cluster, args ...string) string {
	t.Helper()
	binary, err := cluster.Binary()
	must(t, err)
	cmd := exec.CommandContext(trial.Context(t), cmp.Or(c.Nodes[0].Binary, binary), args...)
	cmd.Env = append(os.Environ(), "FLOEBERG_ADDR="+strings.Join(c.URLs(), ","), "FLOEBERG_KEY="+cluster.Key)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v: %s", args, err, &stderr)
	}
	return string(out)
}
