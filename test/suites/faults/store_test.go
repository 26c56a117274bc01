package faults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
	"github.com/floeberg/floeberg/test/servers/s3server"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

// storeBadFor is how long the object store fails: long enough for several commits, and less
// than a node lets a request wait.
const storeBadFor = 2 * time.Second

// puts selects the requests that write objects.
var puts = []string{http.MethodPut}

// behindProxy starts an S3 server with a bucket behind a proxy, and returns the settings for
// nodes.
func behindProxy(t *testing.T, bucket string) (*storeproxy.Proxy, *cluster.S3) {
	t.Helper()
	server := s3server.Start(t)
	server.CreateBucket(t, bucket)
	p := storeproxy.Start(t, server.Endpoint)
	return p, &cluster.S3{Endpoint: p.Endpoint, Region: server.Region, AccessKey: server.AccessKey, SecretKey: server.SecretKey}
}

// TestWarehouseStore makes the warehouse's object store fail in different ways, under load
// through all nodes. If a commit can't write its metadata file, it is refused and not made.
// Everything else goes on.
func TestWarehouseStore(t *testing.T) {
	parallel(t)
	p, s3 := behindProxy(t, "lake")
	c := cluster.Start(t, cluster.Options{Warehouse: "s3://lake/warehouse", S3: s3})
	for _, bad := range []struct {
		name   string
		faults []storeproxy.Fault
		down   bool
		// hidden means that requests may take longer, but must not fail.
		hidden bool
	}{
		{name: "dead", down: true},
		{name: "connections_break", faults: []storeproxy.Fault{{Reset: true}}},
		{name: "slow", faults: []storeproxy.Fault{{Delay: 500 * time.Millisecond}}, hidden: true},
		{name: "fails", faults: []storeproxy.Fault{{Status: http.StatusInternalServerError}}},
		{name: "is_busy_now_and_then", faults: []storeproxy.Fault{{Status: http.StatusServiceUnavailable, Every: 3}}},
		// The store writes the object before the next attempt, and after it.
		{name: "writes_without_an_answer", faults: []storeproxy.Fault{{Methods: puts, Lands: time.Second}}, hidden: true},
		{name: "writes_long_after_it_was_asked", faults: []storeproxy.Fault{{Methods: puts, Lands: 8 * time.Second}}, hidden: true},
	} {
		t.Run(bad.name, func(t *testing.T) {
			long.Subtests(t, "connections_break", "slow", "is_busy_now_and_then")
			tr := trial.New(t, c, c.Client(), load.Options{Namespace: bad.name})
			for _, i := range every(c) {
				tr.Go(c.At(i), trial.Workers/2)
			}
			metBefore := p.Met()
			tr.Inject(func() error {
				p.Set(bad.faults...)
				if bad.down {
					p.Down()
				}
				return nil
			})
			goesOn(t, c, bad.name)
			if bad.down {
				p.Up(t)
			} else {
				awaitAffected(t, p, metBefore)
			}
			p.Set()
			tr.Stop()
			p.Settle()
			t.Logf("%d requests were affected", p.Met()-metBefore)
			for code, n := range tr.Load.Report().Codes {
				// A commit without its file is not proposed, so its outcome can't be unknown.
				if strings.HasPrefix(code, "500") {
					t.Errorf("%d times %s", n, code)
				}
			}
			expect := trial.Trouble
			if bad.hidden {
				expect = trial.NoFailure
			}
			tr.Verify(expect)
		})
	}
}

// awaitAffected waits until the faults of the proxy have affected more requests than before.
func awaitAffected(t *testing.T, p *storeproxy.Proxy, before int) {
	t.Helper()
	await.True(t, "a request to meet the fault", func() bool { return p.Met() > before })
}

// goesOn creates and reads namespaces through all nodes, for storeBadFor or longer. That needs no object store.
func goesOn(t *testing.T, c *cluster.Cluster, prefix string) {
	t.Helper()
	const changes = 20
	all, began := c.Client(), time.Now()
	for i := range changes {
		name := fmt.Sprintf("%s_%d", prefix, i)
		for _, r := range []client.Request{client.NamespaceRequest(all, nil, name), {Method: http.MethodGet, Path: all.NamespacePath(name)}} {
			if res, err := all.Do(trial.Context(t), r); err != nil || res.Status != http.StatusOK {
				t.Fatalf("a request that needs no object store failed: %v %v", res, err)
			}
		}
		hold(storeBadFor*time.Duration(i+1)/changes - time.Since(began))
	}
}

// snapshots is the list of snapshots, newest first.
type snapshots struct {
	Backups []struct {
		ID    string
		Index uint64
	}
	Damaged []struct{ ID, Problem string }
}

func listSnapshots(ctx context.Context, c *client.Client) (snapshots, error) {
	var list snapshots
	res, err := c.Do(ctx, client.Request{Method: http.MethodGet, Path: "/management/v1/backups"})
	if err == nil && res.Status != http.StatusOK {
		err = errors.New(res.String())
	}
	if err != nil {
		return list, err
	}
	return list, res.Decode(&list)
}

// awaitSnapshot waits for a valid snapshot that is newer than an index.
func awaitSnapshot(t *testing.T, c *client.Client, after uint64) uint64 {
	t.Helper()
	var newest uint64
	must(t, await.Check(trial.Context(t), fmt.Sprintf("a snapshot after index %d", after), func(ctx context.Context) error {
		list, err := listSnapshots(ctx, c)
		switch {
		case err != nil:
			return err
		case len(list.Damaged) > 0:
			t.Errorf("damaged: %+v", list.Damaged)
		case len(list.Backups) == 0 || list.Backups[0].Index <= after:
			return fmt.Errorf("got %+v", list)
		}
		newest = list.Backups[0].Index
		return nil
	}))
	return newest
}

// TestSnapshotStore makes the store for snapshots fail while one is written every second. Only
// snapshots are delayed. Failures are counted and reported, and snapshots continue when the
// store works again.
func TestSnapshotStore(t *testing.T) {
	parallel(t)
	p, s3 := behindProxy(t, "vault")
	c, tr := trial.Start(t, cluster.Options{S3: s3, Args: []string{
		"--snapshot-store", "s3://vault/floeberg", "--snapshot-upload-interval", "1s", "--snapshot-keep", "3",
	}})
	index := awaitSnapshot(t, c.Client(), 0)
	for _, bad := range []struct {
		name   string
		faults []storeproxy.Fault
		told   bool // there must be failures
	}{
		{"slow", []storeproxy.Fault{{Delay: 500 * time.Millisecond}}, false},
		{"fails", []storeproxy.Fault{{Status: http.StatusInternalServerError}}, true},
		{"writes without an answer", []storeproxy.Fault{{Methods: puts, Lands: time.Second}}, false},
	} {
		t.Log(bad.name)
		leader := c.Nodes[c.MustLeader(t)]
		before, err := leader.Metrics(t.Context())
		must(t, err)
		metBefore := p.Met()
		tr.Inject(func() error { p.Set(bad.faults...); return nil })
		awaitAffected(t, p, metBefore)
		if bad.told {
			must(t, await.Check(trial.Context(t), "failures to be reported", func(ctx context.Context) error {
				now, err := leader.Metrics(ctx)
				if err != nil {
					return err
				}
				status, body, err := leader.Get(ctx, "/ready")
				const failures = "floeberg_snapshot_upload_failures_total"
				if err == nil && status == http.StatusOK && strings.Contains(body, "backups can't be written") && now[failures] > before[failures] {
					return nil
				}
				return unexpected(status, body, err)
			}))
		} else {
			hold(storeBadFor)
		}
		tr.AwaitProgress()
		p.Set()
		healed := time.Now()
		index = awaitSnapshot(t, c.Client(), index)
		t.Logf("next snapshot after %s", time.Since(healed).Round(time.Millisecond))
		must(t, await.Check(trial.Context(t), "the warning to disappear", func(ctx context.Context) error {
			status, body, err := leader.Get(ctx, "/ready")
			if err == nil && status == http.StatusOK && !strings.Contains(body, "can't be written") {
				return nil
			}
			return unexpected(status, body, err)
		}))
	}
	tr.Stop()
	p.Settle()
	list, err := listSnapshots(trial.Context(t), c.Client())
	must(t, err)
	if len(list.Damaged) > 0 || len(list.Backups) == 0 {
		t.Errorf("final snapshots: %+v", list)
	}
	tr.Verify(trial.NoFailure)
}
