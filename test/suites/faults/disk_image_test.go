//go:build faults

package faults

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestOldDisk restarts a follower from an old copy of its disk. The node has lost entries that it acknowledged and votes
// that it cast. It catches up, and can vote again when the leader dies.
func TestOldDisk(t *testing.T) {
	parallel(t)
	c, tr := trial.Start(t, cluster.Options{})
	victim := c.Nodes[c.Follower(t)]
	tr.Inject(victim.Kill9)
	image := filepath.Join(t.TempDir(), "image")
	must(t, os.CopyFS(image, os.DirFS(victim.Dir)))
	must(t, victim.Start())
	must(t, c.AwaitReady(trial.Context(t)))

	tr.Inject(victim.Kill9)
	// The victim is down, so both other nodes have each change that is acknowledged from now on.
	tr.AwaitProgress()
	must(t, os.RemoveAll(victim.Dir))
	must(t, os.CopyFS(victim.Dir, os.DirFS(image)))
	must(t, os.Chmod(victim.Dir, 0o700))
	must(t, victim.Start())
	must(t, c.AwaitReady(trial.Context(t)))
	await.Success(t, "three voters", func() error {
		res, err := c.Client().Do(trial.Context(t), client.Get("/management/v1/cluster"))
		if err != nil {
			return err
		}
		var status struct {
			FailureTolerance int `json:"failure_tolerance"`
		}
		if err := res.Decode(&status); err != nil || status.FailureTolerance == 1 {
			return err
		}
		return errors.New(res.String())
	})

	leader := c.Nodes[c.MustLeader(t)]
	tr.Inject(leader.Kill9)
	tr.AwaitProgress()
	must(t, leader.Start())
	tr.Verify(trial.NoFailure)
}
