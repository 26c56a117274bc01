package cluster_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// A node's own clock ends credentials only from its start until it has heard from a leader.
func TestExpiryTimeAfterARestart(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var off clocks
		c := clustertest.Start(t, clustertest.Options{Adjust: off.adjust})
		mustPropose(t, c.Node(0), put("a", "1"))
		wantAhead := func(when string, ms uint64, want time.Duration) {
			t.Helper()
			got := time.Until(time.UnixMilli(int64(ms)))
			if (got - want).Abs() > time.Minute {
				t.Errorf("%s: %v ahead, want %v", when, got, want)
			}
		}
		for i := range c.Len() {
			c.StopNode(i)
		}
		off.set(0, time.Hour)
		c.StartNode(0)
		wantAhead("without a leader", c.Node(0).ExpiryTimeMs(), time.Hour)
		wantAhead("replicated time", c.Node(0).NowMs(), 0)
		off.set(0, -time.Hour)
		wantAhead("with a clock that is behind", c.Node(0).ExpiryTimeMs(), 0)

		off.set(0, time.Hour)
		c.StartNode(1)
		c.StartNode(2)
		c.WaitReady()
		mustPropose(t, c.Node(0), put("a", "2"))
		await.True(t, "a read index", func() bool { return !c.Node(0).CurrentAt().IsZero() })
		wantAhead("with a leader", c.Node(0).ExpiryTimeMs(), 0)
	})
}
