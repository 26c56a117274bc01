package cluster_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// A leader is elected even on slow disks, where the four sequential writes of an election take longer than the election timeout.
func TestElectionOnSlowDisks(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	for _, write := range []time.Duration{200 * time.Millisecond, 500 * time.Millisecond} {
		t.Run(write.String(), func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				leader, follower := c.Leader(), c.Follower()
				for i := range c.Len() {
					c.SlowDisk(i, write)
				}
				c.Isolate(leader)
				if _, err := c.Node(follower).Propose(within(t, 3*time.Minute), put("k", "v")); err != nil {
					t.Fatalf("%v in term %d", err, c.Node(follower).Status().Term)
				}
			})
		})
	}
}
