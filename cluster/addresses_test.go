package cluster_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// Nodes find each other by id after they restart at addresses that other nodes had before.
func TestExchangedAddresses(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	for name, at := range map[string][]int{ // the place of each node; 3 is a new one
		"rotated":             {1, 2, 0},
		"rotated back":        {2, 0, 1},
		"two swapped":         {0, 2, 1},
		"moved and succeeded": {3, 0, 2},
		"moved in a row":      {1, 2, 3},
	} {
		for _, planned := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, planned %v", name, planned), func(t *testing.T) {
				t.Parallel()
				clustertest.Run(t, func(t *testing.T) {
					c := clustertest.Start(t, clustertest.Options{Adjust: quick(3)})
					mustPropose(t, c.Node(0), put("a", "1"))
					places := c.Places()
					var moved []int
					for i, place := range at {
						if place == i {
							continue
						}
						moved = append(moved, i)
						if planned {
							c.StopNode(i)
						} else {
							c.KillNode(i)
						}
					}
					for i, vacated := range places {
						if !slices.Contains(at, i) { // nobody refuses connections there
							for _, from := range places {
								c.Network.Cut(from.Cluster, vacated.Cluster)
							}
						}
					}
					for _, i := range moved {
						c.Place(i, places[at[i]])
						c.StartNode(i)
					}
					began := time.Now()
					c.WaitReady()
					t.Logf("ready after %v", time.Since(began))
					mustPropose(t, c.Node(1), put("a", "2"))
					c.Await("the members at their new addresses", func() string {
						o, err := c.Node(1).Overview(t.Context())
						if err != nil {
							return err.Error()
						}
						for i, m := range o.Members {
							if m.Cluster != c.Address(i) || m.Health != cluster.HealthHealthy {
								return fmt.Sprintf("%+v is not at %s", m, c.Address(i))
							}
						}
						return ""
					})
					t.Logf("addresses corrected after %v", time.Since(began))
					for i := range at {
						if got := mustRead(t, c.Node(i), "a"); got != "2" {
							t.Errorf("%s reads %q, want 2", clustertest.ID(i), got)
						}
					}
				})
			})
		}
	}
}
