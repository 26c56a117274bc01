package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// awaitProblems waits until node i reports a problem for each of the given codes. A code with the prefix "-" must be absent instead.
func awaitProblems(t *testing.T, c *clustertest.Cluster, i int, codes ...string) {
	t.Helper()
	c.Await(fmt.Sprintf("the problems %q", codes), func() string {
		o, err := c.Node(i).Overview(t.Context())
		if err != nil {
			return err.Error()
		}
		problems := slices.Concat(o.Problems, c.Node(i).ElectionProblems())
		for _, code := range codes {
			code, gone := strings.CutPrefix(code, "-")
			if slices.ContainsFunc(problems, func(p health.Problem) bool { return p.Kind.Code == code }) == gone {
				return fmt.Sprint(problems)
			}
		}
		return ""
	})
}

func TestProblemsOfLostNodes(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		identified(c)
		leader := c.Leader()
		first, second := (leader+1)%3, (leader+2)%3
		c.KillNode(first)
		awaitProblems(t, c, second, "node-unreachable", "redundancy-lost")
		c.KillNode(second)
		awaitProblems(t, c, leader, "quorum-unhealthy")
		awaitProblems(t, c, leader, "no-leader", "node-unhealthy")
		c.StartNode(first)
		c.StartNode(second)
		awaitProblems(t, c, leader, "-node-unreachable", "-redundancy-lost", "-quorum-unhealthy", "-no-leader", "-node-unhealthy")
	})
}

func TestProblemsOfADisk(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		leader, follower := c.Leader(), c.Follower()
		c.HangDisk(follower)
		mustPropose(t, c.Node(leader), put("a", "1"))
		awaitProblems(t, c, leader, "disk-hangs", "disk-slow")
		c.HealDisk(follower)
		time.Sleep(time.Minute)
		awaitProblems(t, c, leader, "-disk-hangs", "-disk-slow")
	})
}

func TestProblemsOfAGrowingCluster(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 4, Stopped: true, Adjust: quick(1, func(i int, o *cluster.Options) { o.Nonvoter = i == 3 })})
		c.StartNode(0)
		c.WaitReady()
		mustPropose(t, c.Node(0), put("a", "1"))
		c.StopNode(0)
		c.StartNode(1)
		awaitProblems(t, c, 1, "node-not-joined")
		c.StopNode(1)
		recoverNode(t, c, 0)
		c.StartNode(0)
		awaitProblems(t, c, 0, "recovered-alone")
		for i := 1; i < 4; i++ {
			c.StartNode(i)
		}
		c.WaitReady()
		awaitProblems(t, c, 1, "-node-not-joined", "-recovered-alone", "-redundancy-lost")
		if err := c.Node(0).Promote(t.Context(), "n4"); err != nil {
			t.Fatal(err)
		}
		awaitProblems(t, c, 0, "even-voters")
		if err := c.Node(0).Demote(t.Context(), "n4"); err != nil {
			t.Fatal(err)
		}
		awaitProblems(t, c, 0, "-even-voters")
	})
}

func TestProblemsOfFrequentElections(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		transfer := func(times int) {
			for range times {
				time.Sleep(time.Second)
				if err := c.Node(0).Transfer(t.Context(), clustertest.ID(c.Follower())); err != nil {
					t.Fatal(err)
				}
			}
		}
		transfer(3) // as in a rolling restart
		awaitProblems(t, c, 0, "-frequent-elections")
		transfer(4)
		awaitProblems(t, c, 0, "frequent-elections")
	})
}
