//go:build long_faults

package faults

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestPausedAgain pauses the leader repeatedly, also for about as long as an election timeout.
func TestPausedAgain(t *testing.T) {
	parallel(t)
	c, tr := trial.Start(t, cluster.Options{})
	for _, pause := range []time.Duration{250, 500, 750, 1000, 1500, 3000} {
		tr.AwaitProgress() // the last pause may have changed the leader
		leader := c.Nodes[c.MustLeader(t)]
		tr.Inject(leader.Pause)
		hold(pause * time.Millisecond)
		must(t, leader.Resume())
	}
	tr.Verify(trial.NoFailure)
}
