//go:build upgrades || long_upgrades

package failover

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestRollingUpgrade upgrades from each release except the first to the binary under test. It also upgrades from the binary under test to the
// next release.
func TestRollingUpgrade(t *testing.T) {
	parallel(t)
	for _, release := range cluster.Releases[1:] {
		t.Run("from "+release.Number, func(t *testing.T) {
			if release.Number != cluster.LastRelease.Number {
				long.Only(t)
			}
			t.Parallel()
			upgrade(t, release.MustBinary(t), "", float64(command.NewestVersion))
		})
	}
	t.Run("to the next release", func(t *testing.T) {
		t.Parallel()
		upgradeToNext(t)
	})
}

func BenchmarkLimitRollingUpgrade(b *testing.B) { trial.LimitGaps(b, upgradeToNext) }

func upgradeToNext(t testing.TB) load.Gaps {
	next, err := cluster.NextBinary()
	must(t, err)
	return upgrade(t, "", next, float64(command.NewestVersion+1))
}

// upgrade installs a newer binary on one node after the other, under load. A path of "" means the binary under test. No request may fail.
//
// Until all nodes run the newer binary, a node can be downgraded, and the test downgrades one. After that, the cluster switches to the command
// version given in raised. The change feed must then work, and the older binary must refuse to start unless it supports that version.
func upgrade(t testing.TB, older, newer string, raised float64) load.Gaps {
	_, err := cluster.Binary() // build it now, so that no node waits for the build
	must(t, err)
	c, tr := trial.Start(t, cluster.Options{Binary: older})
	metrics, err := c.Nodes[0].Metrics(t.Context())
	must(t, err)
	old := metrics["floeberg_newest_command_version"]
	install := func(i int, binary string) {
		t.Helper()
		n := c.Nodes[i]
		tr.Inject(func() error { return n.Term(await.Timeout) })
		tr.AwaitProgress()
		n.Binary = binary
		must(t, n.Start())
		must(t, c.AwaitReady(trial.Context(t)))
	}
	// Upgrade the leader last, as operators do.
	last := c.MustLeader(t)
	order := []int{(last + 1) % 3, (last + 2) % 3, last}
	install(order[0], newer)
	install(order[0], older)
	for _, i := range order[:2] {
		install(i, newer)
		tr.AwaitProgress()
		for i := range c.Nodes {
			must(t, uses(t.Context(), c, i, old))
		}
		awaitNoFalseAlarm(t, c, i)
	}
	if old < float64(command.HistoryVersion) {
		res, err := c.At(order[0]).Do(trial.Context(t), client.Get("/v1/config?warehouse=default@0s"))
		if must(t, err); !strings.Contains(res.Error().Message, "History needs this release on all nodes") {
			t.Errorf("the past, before the last node is upgraded: %s", res)
		}
	}
	install(last, newer)
	awaitVersion(t, c, raised)
	verifyFeed := tr.Follow()
	// Force another election while the log has entries of the new version.
	install(c.MustLeader(t), newer)
	if old == raised {
		install(c.Follower(t), older)
	}
	tr.Verify(trial.NoFailure)
	verifyFeed()
	if old == raised {
		return tr.Gaps()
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
	return tr.Gaps()
}

// awaitVersion waits until every node uses the given command version.
func awaitVersion(t testing.TB, c *cluster.Cluster, version float64) {
	t.Helper()
	for i := range c.Nodes {
		await.Success(t, "every node to use the new command version", func() error { return uses(t.Context(), c, i, version) })
	}
}

// uses returns nil if node i uses the given command version.
func uses(ctx context.Context, c *cluster.Cluster, i int, version float64) error {
	m, err := c.Nodes[i].Metrics(ctx)
	if err != nil {
		return err
	}
	if got := m["floeberg_command_version"]; got != version {
		return fmt.Errorf("%s uses command version %v, not %v", c.Nodes[i].ID, got, version)
	}
	return nil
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
			// Older nodes report a slow disk without its code.
			busyMachine := p.Code == "frequent-elections" || strings.Contains(p.Message, "slow disk")
			if p.Severity != management.SeverityInfo && p.Code != "no-backups" && !busyMachine {
				return fmt.Errorf("got %+v", p)
			}
		}
		return nil
	})
}
