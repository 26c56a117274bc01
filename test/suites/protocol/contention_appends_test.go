//go:build integration || long_cluster

package protocol_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestManyWritersOneTable has many writers append to one table through all nodes as engines do:
// load, commit, and load again after a conflict. The table must have exactly the snapshots of
// the successful commits.
func TestManyWritersOneTable(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	writers, appends := long.Size(24, 64), 3
	var (
		landed    sync.Map
		ok        atomic.Int64
		conflicts atomic.Int64
		errs      = make([]error, writers)
		wg        sync.WaitGroup
	)
	began := time.Now()
	for w := range writers {
		wg.Go(func() {
			for range appends {
				id, lost, err := appendUntilLanded(t, c, ns, name, 2*writers*appends)
				conflicts.Add(int64(lost))
				if err != nil {
					errs[w] = err
					return
				}
				ok.Add(1)
				landed.Store(id, true)
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	got := must.Load(t, c, ns, name)
	if int64(len(got.Metadata.Snapshots)) != ok.Load() {
		t.Errorf("the table has %d snapshots, %d commits succeeded", len(got.Metadata.Snapshots), ok.Load())
	}
	for i, s := range got.Metadata.Snapshots {
		if _, was := landed.Load(s.ID); !was {
			t.Errorf("snapshot %d of the table was never acknowledged", s.ID)
		}
		if i > 0 && s.ParentID != got.Metadata.Snapshots[i-1].ID {
			t.Errorf("snapshot %d does not follow the one before it", s.ID)
		}
	}
	t.Logf("%d writers: %d appends landed, %d conflicts, in %s", writers, ok.Load(), conflicts.Load(), time.Since(began).Round(time.Millisecond))
}

// appendUntilLanded appends one snapshot. After a conflict it tries again, up to maxConflicts times. Each attempt has its own timeout, because
// a writer may have to wait for all other writers.
func appendUntilLanded(t *testing.T, c *client.Client, ns, name string, maxConflicts int) (id int64, conflicts int, err error) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	timeout := time.AfterFunc(await.Timeout, cancel)
	defer timeout.Stop()
	for {
		timeout.Reset(await.Timeout)
		res, err := c.LoadTable(ctx, ns, name)
		if err != nil {
			return 0, conflicts, err
		}
		if res.Status != http.StatusOK {
			return 0, conflicts, fmt.Errorf("loading: %s", res)
		}
		now, err := res.Table()
		if err != nil {
			return 0, conflicts, err
		}
		id := client.NewSnapshotID()
		requirements, updates := now.Append("main", id)
		if res, err = c.Commit(ctx, ns, name, requirements, updates); err != nil {
			return 0, conflicts, err
		}
		switch {
		case res.Status == http.StatusOK:
			return id, conflicts, nil
		case res.Status == http.StatusConflict && res.Error().Type == "CommitFailedException" && conflicts < maxConflicts:
			conflicts++
		default:
			return 0, conflicts, fmt.Errorf("committing after %d conflicts: %s", conflicts, res)
		}
	}
}
