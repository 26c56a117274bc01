package cluster_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestVotersOnOneMachine(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		hosts     []string
		tolerance int
		problem   string
	}{
		"unknown machines": {[]string{"", "", ""}, 1, "-machine-shared"},
		"three machines":   {[]string{"a", "b", "c"}, 1, "-machine-shared"},
		"two of three":     {[]string{"a", "b", "a"}, 0, "machine-shared"},
		"two of five":      {[]string{"a", "b", "b", "c", ""}, 1, "machine-shared"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				place := func(i int, o *cluster.Options) { o.Host = test.hosts[i] }
				c := clustertest.Start(t, clustertest.Options{Nodes: len(test.hosts), Adjust: place})
				awaitProblems(t, c, c.Follower(), test.problem, "-redundancy-lost", "-node-unhealthy")
				c.Await("the failure tolerance", func() string {
					o, err := c.Node(c.Follower()).Overview(t.Context())
					if err != nil || o.FailureTolerance != test.tolerance {
						return fmt.Sprintf("got %d, %v; want %d", o.FailureTolerance, err, test.tolerance)
					}
					return ""
				})
			})
		})
	}
}
