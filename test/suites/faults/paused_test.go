//go:build faults

package faults

import (
	"context"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// pauseFor is long enough for several elections, and for the other nodes to close their connections to the paused node.
const pauseFor = 3 * time.Second

// TestPaused pauses the leader's process under load, as a live migration does, and resumes it after the others have elected another leader. The old
// leader then still believes that it leads, and its sockets hold outdated Raft responses from the followers. Even so, its responses to clients must
// include all acknowledged writes, and no write that it acknowledges may be lost.
func TestPaused(t *testing.T) {
	parallel(t)
	c := cluster.Start(t, cluster.Options{})
	tr := trial.New(t, c, c.Client(), load.Options{})
	old := c.MustLeader(t)

	// The first half of the workers uses all nodes, including the leader that will be paused. When that leader resumes, it responds to their
	// pending requests.
	before, stop := context.WithCancel(t.Context())
	defer stop()
	tr.Load.Go(before, c.Client(), trial.Workers/2)
	tr.Go(c.But(old), trial.Workers/2)
	tr.Inject(c.Nodes[old].Pause)
	stop()
	hold(pauseFor)
	// The other nodes acknowledge writes until the old leader resumes.
	endBurst := tr.Load.Burst()
	tr.AwaitProgress()
	// These requests wait in the old leader's sockets, so it handles them on resuming, before it can learn of the new leader.
	tr.Load.LoadAtOnce(t.Context(), c.At(old), 16)
	hold(100 * time.Millisecond)
	must(t, c.Nodes[old].Resume())
	tr.Go(c.At(old), 2)
	tr.AwaitProgress()
	endBurst()
	// Wait until the old leader's timeouts have expired, and its outdated requests have reached the other nodes.
	hold(pauseFor)
	tr.Verify(trial.NoFailure)
}
