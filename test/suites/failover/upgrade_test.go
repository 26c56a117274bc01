//go:build upgrades

package failover

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	check "github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestRollingUpgrade upgrades from the last release to the binary under test, and from that binary to the next release.
// The warehouses of the last release keep their maintenance.
func TestRollingUpgrade(t *testing.T) {
	parallel(t)
	t.Run("from the last release", func(t *testing.T) {
		t.Parallel()
		c, _ := upgrade(t, cluster.LastRelease.MustBinary(t), "", command.NewestVersion)
		for i := range c.Nodes {
			check.HaveMaintenance(t, c.At(i), "default", cluster.LastRelease.Maintenance())
			check.HaveMaintenance(t, c.At(i), "dev", "off")
		}
	})
	t.Run("to the next release", func(t *testing.T) {
		t.Parallel()
		upgradeToNext(t)
	})
}

func BenchmarkLimitRollingUpgrade(b *testing.B) { trial.LimitGaps(b, upgradeToNext) }

func upgradeToNext(t testing.TB) load.Gaps {
	next, err := cluster.NextBinary()
	must(t, err)
	_, gaps := upgrade(t, "", next, command.NewestVersion+1)
	return gaps
}

// upgrade installs a newer binary on one node after the other, under load, and kills the leader in between. A path of "" means the binary
// under test. No request may fail.
//
// Until all nodes run the newer binary, a node can be downgraded, and the test downgrades one. After that, the cluster switches to the command
// version given in raised. The change feed must then work, and the older binary must refuse to start unless it supports that version.
func upgrade(t testing.TB, older, newer string, raised uint32) (*cluster.Cluster, load.Gaps) {
	_, err := cluster.Binary() // build it now, so that no node waits for the build
	must(t, err)
	dev := "file://" + t.TempDir()
	c, tr := trial.Start(t, cluster.Options{Binary: older, Args: []string{"--warehouse-locations", dev}})
	clone := prepareClone(t, c, dev)
	metrics, err := c.Nodes[0].Metrics(t.Context())
	must(t, err)
	old := uint32(metrics["floeberg_newest_command_version"])
	install := func(i int, binary string) {
		t.Helper()
		n := c.Nodes[i]
		tr.Inject(func() error { return n.Term(await.Timeout) })
		tr.AwaitProgress()
		n.Binary = binary
		must(t, n.Start())
		must(t, c.AwaitReady(trial.Context(t)))
	}
	// Begin with the followers, as operators do.
	last := c.MustLeader(t)
	order := []int{(last + 1) % 3, (last + 2) % 3, last}
	install(order[0], newer)
	check.Do(t, c.At(order[0]), http.StatusNoContent, clone)
	install(order[0], older)
	for _, i := range order[:2] {
		install(i, newer)
		killLeaders(t, c, tr, 1)
		must(t, c.AwaitReady(trial.Context(t)))
		for _, n := range c.Nodes {
			must(t, n.Uses(t.Context(), old))
		}
		awaitNoFalseAlarm(t, c, i)
	}
	install(last, newer)
	c.AwaitVersion(t, raised)
	verifyFeed := tr.Follow()
	// Force another election while the log has entries of the new version.
	install(c.MustLeader(t), newer)
	if old == raised {
		install(c.Follower(t), older)
	}
	tr.Verify(trial.NoFailure)
	verifyFeed()
	if old == raised {
		return c, tr.Gaps()
	}

	back := c.Nodes[c.Follower(t)]
	must(t, back.Term(await.Timeout))
	back.Binary = older
	must(t, back.Start())
	code, err := back.Exit(trial.Context(t))
	must(t, err)
	said := back.Log(1)
	if code != 1 || !strings.HasPrefix(said, "floeberg: ") ||
		!strings.Contains(said, fmt.Sprintf("version %v", raised)) || !strings.Contains(said, fmt.Sprintf("up to %v", old)) {
		t.Errorf("the old program with the new data folder: exit code %d, %q", code, said)
	}
	back.Binary = newer
	must(t, back.Start())
	must(t, c.AwaitReady(trial.Context(t)))
	return c, tr.Gaps()
}

// awaitNoFalseAlarm waits until a node's status reports no problem above the severity "info". It ignores the problems that
// an upgrade can't cause: missing backups, and the symptoms of a busy machine.
func awaitNoFalseAlarm(t testing.TB, c *cluster.Cluster, node int) {
	t.Helper()
	await.Success(t, "a status without a false alarm", func() error {
		res, err := c.At(node).Do(trial.Context(t), client.Get("/management/v1/cluster"))
		if err != nil {
			return err
		}
		var status management.ClusterStatus
		if err := json.Unmarshal(res.Body, &status); err != nil || status.Leader == nil {
			return fmt.Errorf("got %s", res)
		}
		for _, p := range status.Problems {
			busyMachine := p.Code == "frequent-elections" || strings.Contains(p.Message, "slow disk")
			if p.Severity != management.SeverityInfo && p.Code != "no-backups" && !busyMachine {
				return fmt.Errorf("got %+v", p)
			}
		}
		return nil
	})
}
