//go:build long_upgrades

package failover

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestUpgradeFromTheFirstRelease fills a cluster of the first release with a wide table and a view, and upgrades it node by
// node while a client appends to the table. No append may fail or get lost. Afterwards an append writes little to the log.
func TestUpgradeFromTheFirstRelease(t *testing.T) {
	parallel(t)
	released := cluster.FirstRelease.MustBinary(t)
	_, err := cluster.Binary() // build it now, so that no node waits for the build
	must(t, err)
	c := cluster.Start(t, cluster.Options{Binary: released})
	ctx, all := t.Context(), c.Client()
	do := func(request client.Request) *client.Response {
		t.Helper()
		res, err := all.Do(trial.Context(t), request)
		must(t, err)
		if res.Status != http.StatusOK {
			t.Fatal(res)
		}
		return res
	}
	do(client.NamespaceRequest(all, nil, "ns"))
	createWide(t, all, "ns")
	view := client.Request{Path: all.NamespacePath("ns") + "/views/v"}
	viewBefore := do(view).Body

	appended := 0
	appendOnce := func(ctx context.Context) error {
		res, err := all.LoadTable(ctx, "ns", "wide")
		if err != nil {
			return err
		}
		table, err := res.Table()
		if err != nil {
			return err
		}
		requirements, updates := table.Append("main", client.NewSnapshotID())
		if res, err = all.Commit(ctx, "ns", "wide", requirements, updates); err != nil {
			return err
		}
		if res.Status != http.StatusOK {
			return fmt.Errorf("append %d: %s", appended, res)
		}
		appended++
		return nil
	}
	// logOf returns the number of bytes that an append adds to the leader's log. It measures repeatedly, because unrelated
	// entries distort some measurements. New entries reach the log's database only after a delay.
	logOf := func() float64 {
		t.Helper()
		least, leader := math.Inf(1), c.Nodes[c.MustLeader(t)]
		for range 10 {
			before, err := leader.Metrics(ctx)
			must(t, err)
			must(t, appendOnce(trial.Context(t)))
			await.Success(t, "the entry to get into the log's database", func() error {
				after, err := leader.Metrics(ctx)
				const series = "floeberg_bbolt_page_allocations_bytes_total"
				if err == nil && after[series] == before[series] {
					err = errors.New("nothing was written")
				}
				if err == nil {
					least = min(least, after[series]-before[series])
				}
				return err
			})
		}
		return least
	}
	before := logOf()

	upgraded, failed := make(chan struct{}), make(chan error, 1)
	go func() {
		for {
			select {
			case <-upgraded:
				failed <- nil
				return
			default:
			}
			if err := appendOnce(ctx); err != nil {
				failed <- err
				return
			}
		}
	}()
	label := client.Request{Method: http.MethodPatch, Path: "/management/v1/labels?namespace=ns&table=wide", Body: client.Object{"labels": client.Object{"pii": "yes"}}}
	for i, n := range c.Nodes {
		must(t, n.Term(await.Timeout))
		n.Binary = ""
		must(t, n.Start())
		must(t, c.AwaitReady(trial.Context(t)))
		if i+1 == len(c.Nodes) {
			break
		}
		refused, err := c.At(i).Do(ctx, label)
		must(t, err)
		if refused.Status != http.StatusServiceUnavailable || !bytes.Contains(refused.Body, []byte("Labels need this release")) {
			t.Errorf("labels while %s is the last with the new program: %s", n.ID, refused)
		}
	}
	awaitVersion(t, c, float64(command.NewestVersion))
	close(upgraded)
	must(t, <-failed)
	labelled, err := all.Do(ctx, label)
	must(t, err)
	if labelled.Status != http.StatusNoContent {
		t.Errorf("labels after the upgrade: %s", labelled)
	}
	after := logOf()
	t.Logf("%d appends; log of an append: %.0f bytes before the upgrade, %.0f after it", appended, before, after)
	if before < 300_000 || after > 40_000 {
		t.Error("the log is as large as before")
	}

	for i, n := range c.Nodes {
		res, err := c.At(i).LoadTable(ctx, "ns", "wide")
		must(t, err)
		var got struct {
			Metadata struct{ Schemas, Snapshots []json.RawMessage }
		}
		must(t, res.Decode(&got))
		if !bytes.Contains(res.Body, []byte(`"labels":{"object-labels":{"pii":"yes"}}`)) {
			t.Errorf("%s does not have the label", n.ID)
		}
		if len(got.Metadata.Schemas) != schemas || len(got.Metadata.Snapshots) != appended {
			t.Errorf("%s has %d schemas and %d snapshots, not %d and %d", n.ID, len(got.Metadata.Schemas), len(got.Metadata.Snapshots), schemas, appended)
		}
	}
	if !bytes.Equal(do(view).Body, viewBefore) {
		t.Error("the view has changed")
	}
	verifyWide(t, all, "ns")
	must(t, c.Verify(trial.Context(t)))
}

// TestReadsBesideTheFirstRelease upgrades one node of three, under load. The leader is first a node of the first release, then
// the upgraded one, which is also paused. All reads must show every acknowledged write.
func TestReadsBesideTheFirstRelease(t *testing.T) {
	parallel(t)
	_, err := cluster.Binary() // build it now, so that no node waits for the build
	must(t, err)
	c, tr := trial.Start(t, cluster.Options{Binary: cluster.FirstRelease.MustBinary(t)})
	upgraded := c.Follower(t)
	n := c.Nodes[upgraded]
	must(t, n.Term(await.Timeout))
	n.Binary = ""
	must(t, n.Start())
	must(t, c.AwaitReady(trial.Context(t)))

	tr.AwaitProgress()
	tr.Inject(func() error {
		return await.Check(trial.Context(t), "the upgraded node to lead", func(ctx context.Context) error {
			res, err := c.Client().Do(ctx, client.Request{
				Method: http.MethodPost, Path: "/management/v1/cluster/transfer", Body: client.Object{"to": n.ID},
			})
			if err != nil {
				return err
			}
			leader, err := c.Leader(ctx)
			if err == nil && leader != upgraded {
				err = fmt.Errorf("node %d leads: %s", leader, res)
			}
			return err
		})
	})
	// Start more workers that avoid the upgraded node, because the existing workers will all block on that node once it is paused.
	tr.Go(c.But(upgraded), trial.Workers/2)
	tr.AwaitProgress()
	tr.Inject(n.Pause)
	tr.AwaitProgress()
	must(t, n.Resume())
	tr.Verify(trial.NoFailure)
}
