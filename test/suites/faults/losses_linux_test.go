//go:build faults || long_faults

package faults

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/damage"
	"github.com/floeberg/floeberg/test/helpers/disk"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestLosses makes I/O hang on each file of a running node in turn, under load. The node must either keep serving, or report that it is not
// ready because its disk hangs. If the other nodes form a quorum, they must keep serving. No change may be lost. The package
// test/suites/losses tests other kinds of damage to files.
func TestLosses(t *testing.T) {
	parallel(t)
	var table damage.Table
	t.Cleanup(func() { t.Log(&table) })
	for _, age := range []string{"young", "old"} {
		for _, others := range []string{"behind", "current", "down"} {
			for _, role := range []string{"leader", "follower"} {
				column := others + "," + role
				if !*damage.All && age+"/"+column != "old/current,leader" {
					continue
				}
				t.Run(age+"/"+column, func(t *testing.T) {
					t.Parallel()
					h := startHangingFiles(t, age == "old", role == "leader", others)
					for _, pattern := range h.patterns(t) {
						name, outcome := strings.ReplaceAll(pattern, "/", ":")+",hanging", ""
						if !t.Run(name, func(t *testing.T) {
							if pattern != "raft/journal" {
								long.Only(t)
							}
							outcome = h.hang(t, pattern)
						}) {
							table.Set(age+"/"+name, column, "FAILED")
							return // the cluster is unusable for the next case
						}
						if outcome != "" {
							table.Set(age+"/"+name, column, outcome)
						}
					}
				})
			}
		}
	}
}

// hangingFiles is a cluster whose first node has a disk on which files can hang.
type hangingFiles struct {
	*cluster.Cluster
	disk  *disk.Disk
	leads bool
	// others is the state of the last node when a file begins to hang: "current", "behind" or "down".
	others string
	// writesWithin is how long a node under load may take to write to each of its active files.
	writesWithin time.Duration
}

// startHangingFiles starts a cluster. If old is set, the nodes constantly take snapshots, flush their state and truncate their logs, to simulate a
// cluster that has run for a long time.
func startHangingFiles(t *testing.T, old, leads bool, others string) *hangingFiles {
	o := cluster.Options{Dir: t.TempDir()}
	h := &hangingFiles{leads: leads, others: others, writesWithin: 1200 * time.Millisecond}
	h.disk = disk.Start(t, filepath.Join(o.Dir, "n1"), filepath.Join(o.Dir, "contents"))
	if old {
		o.Args = []string{"--raft-snapshot-threshold", "2", "--raft-snapshot-interval", "1s", "--raft-trailing-logs", "64"}
		h.writesWithin += time.Second
	}
	h.Cluster = cluster.Start(t, o)
	await.True(t, "a snapshot", func() bool {
		found, _ := filepath.Glob(filepath.Join(h.Nodes[0].Dir, "raft", "snapshots", "*", "meta.sum")) // the pattern is valid
		return !old || len(found) > 0
	})
	return h
}

// numbered matches the parts of a file's name that change while a node runs.
var numbered = regexp.MustCompile(`[0-9][0-9-]*(\.tmp)?`)

// patterns returns a pattern for each file that the first node has. With -all-losses, it also returns patterns for the
// directories.
func (h *hangingFiles) patterns(t *testing.T) (patterns []string) {
	dir := h.Nodes[0].Dir
	await.Success(t, "a list of the node's files, which come and go", func() error {
		patterns = nil
		return filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
			if err == nil && path != dir && (*damage.All || !entry.IsDir()) {
				patterns = append(patterns, numbered.ReplaceAllString(path[len(dir)+1:], "*"))
			}
			return err
		})
	})
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// hang makes I/O hang on the first node's files that match the pattern. It checks the cluster's reaction, and returns the outcome for the
// table of results.
func (h *hangingFiles) hang(t *testing.T, pattern string) (outcome string) {
	defer h.disk.Set(disk.Faults{})
	tr := trial.New(t, h.Cluster, h.Client(), load.Options{Namespace: client.NewName("hang"), Tables: 2})
	h.moveLeadership(t)
	third := h.Nodes[2]
	if h.others != "current" {
		must(t, third.Kill9())
	}
	tr.Go(h.At(1), 2)
	met := h.disk.Met()
	tr.Inject(func() error { h.disk.Set(disk.Faults{Hangs: true, Only: pattern}); return nil })
	if h.others == "behind" {
		must(t, third.Start())
	}
	// Send a change to the first node, because a node writes audit records only for the requests that it receives. The change may hang or be
	// refused.
	_ = succeeds(t.Context(), h.At(0), client.NamespaceRequest(h.At(0), nil, client.NewName("audited")))
	within := h.writesWithin
	if pattern == "raft/raft.db" {
		within += 10 * time.Second // entries move from the journal to raft.db only at this interval
	}
	for began := time.Now(); h.disk.Met() == met && time.Since(began) < within; {
		hold(50 * time.Millisecond)
	}
	outcome = "unwritten"
	if h.disk.Met() > met {
		outcome = h.awaitReaction(t)
	}
	if h.others != "down" {
		tr.AwaitProgress()
	}
	h.disk.Set(disk.Faults{})
	if h.others == "down" {
		must(t, third.Start())
	}
	if h.others == "current" {
		tr.Verify(trial.NoFailure)
	} else {
		tr.Verify(trial.Trouble)
	}
	return outcome
}

func (h *hangingFiles) moveLeadership(t *testing.T) {
	to := h.Nodes[1].ID
	if h.leads {
		to = h.Nodes[0].ID
	}
	await.Success(t, to+" to lead", func() error {
		return succeeds(t.Context(), h.Client(), client.Request{Method: http.MethodPost, Path: "/management/v1/cluster/transfer", Body: client.Object{"to": to}})
	})
}

// awaitReaction waits for one of two outcomes. Either the first node reports that its disk hangs, or the node still serves requests after it has
// had enough time to notice the hang.
func (h *hangingFiles) awaitReaction(t *testing.T) (outcome string) {
	// Noticing a hang takes longest for raft.db, because the journal buffers new entries for a while.
	const notices = 9 * time.Second
	began, own := time.Now(), h.At(0)
	await.Success(t, "the node to serve or to name its disk", func() error {
		status, body, err := h.Nodes[0].Get(t.Context(), "/ready")
		if err == nil && status == http.StatusServiceUnavailable && strings.Contains(body, "disk hangs") {
			outcome = "refused"
			return nil
		}
		if err != nil || status != http.StatusOK || time.Since(began) < notices {
			return unexpected(status, body, err)
		}
		outcome = "whole"
		name := client.NewName("served")
		err = succeeds(t.Context(), own, client.NamespaceRequest(own, nil, name))
		if err != nil && h.others == "down" && strings.Contains(err.Error(), "The audit log takes no records now") {
			// The node stays ready because the quorum depends on it. It must still serve reads, which need no audit log.
			outcome = "refused"
			return succeeds(t.Context(), own, client.Get("/v1/default/namespaces"))
		}
		if err != nil {
			return fmt.Errorf("the node is ready, but a change fails: %w", err)
		}
		return succeeds(t.Context(), own, client.Get(own.NamespacePath(name)))
	})
	return outcome
}

// succeeds sends a request with a short timeout. If the request fails, succeeds returns an error. Most callers retry in a loop.
func succeeds(ctx context.Context, c *client.Client, r client.Request) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	res, err := c.Do(ctx, r)
	if err == nil && res.Status >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s", r.Method, r.Path, res)
	}
	return err
}
