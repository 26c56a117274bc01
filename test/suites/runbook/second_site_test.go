//go:build faults

package runbook_test

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

const secondSite = "second-site.md"

// startSites starts the main site, and sets up read replicas at the second site as the manual describes.
func startSites(t *testing.T) (m *machines, main, second []*cluster.Node) {
	t.Helper()
	m = prepare(t, 6)
	main, second = m.Nodes[:3], m.Nodes[3:]
	s := m.open(secondSite, "Set up replicas")
	for _, n := range second {
		m.configure(n, s.blocks[0].Text) // the node's flag overrides the id
	}
	s.blocks = s.blocks[1:]
	m.boot()
	s.finish()
	m.awaitRoles(main, second)
	return m, main, second
}

// TestRunbookPlannedMove moves the cluster to the second site, while clients write through all nodes. No request may fail.
func TestRunbookPlannedMove(t *testing.T) {
	t.Parallel()
	m, main, second := startSites(t)
	all := m.linearizable(m.Nodes...)
	tr := trial.New(t, m.Cluster, all, load.Options{})
	tr.Go(all, 4)
	s := m.open(secondSite, "Planned switchover")

	// Voters must agree on --read-consistency, so the status shows a warning between the first two steps.
	promote, rest, _ := strings.Cut(s.next("admin").Text, "\n")
	tr.Inject(func() error { m.changeMembers(promote); return nil })
	m.repeat(manual.Block{Text: "floeberg cluster status\n", Prints: "…--read-consistency differs…"})
	tr.Inject(func() error { m.changeMembers(rest); return nil })
	settings := s.next("root")
	for _, n := range second {
		m.paste(n, settings)
		m.awaitReady(n)
	}
	m.awaitRoles(second, main)
	tr.Verify(trial.NoFailure)

	m.changeMembers(s.next("admin").Text)
	m.kill(main...)
	s.finish()
	m.awaitRoles(second, nil)
	m.commit(second...)
}

// changeMembers runs commands, and retries any command that fails, as the page says. The leader refuses a change if a node responds late.
func (m *machines) changeMembers(commands string) {
	m.t.Helper()
	for line := range strings.Lines(commands) {
		m.repeat(manual.Block{Text: line})
	}
}

// TestRunbookMoveAfterALoss follows the manual when the main site is lost, and when that site returns. It then repeats the procedure with the roles
// of the sites swapped.
func TestRunbookMoveAfterALoss(t *testing.T) {
	t.Parallel()
	m, main, second := startSites(t)
	m.checkOwnChanges(m.namespace)
	m.twice(func() {
		behind, restarted, best := second[0], second[1], second[2]
		m.wantLastCommit(restarted)
		m.stop(behind, restarted)
		m.commit(best)
		m.wantLastCommit(best)
		m.kill(main...)
		m.start(restarted)
		m.checkStaleReads(best, restarted)

		m.called = second
		s := m.open(secondSite, "Fail over to the second site")
		s.wantUnfinished()
		winner, others := m.choose(second, s.asRoot(second...))
		s.asRoot(winner)
		s.asRoot(others...)
		s.asRoot(second...)
		s.finish()
		m.awaitRoles(second, nil)
		m.wantLastCommit(behind)
		m.commit(second...)

		// The old site comes back without any action by the operator.
		m.start(main...)
		m.awaitWarning(winner, "another cluster")
		s = m.open(secondSite, "When the old site returns")
		s.wantUnfinished()
		s.asRoot(main...)
		s.asRoot(main...)
		s.finish()
		m.awaitRoles(second, main)

		main, second = second, main
		for i := range m.Nodes {
			other := (i + 3) % 6
			m.words = append(m.words, gossipAddress(i), gossipAddress(other), m.Nodes[i].ID, m.Nodes[other].ID)
		}
	})
}

// checkStaleReads checks that replicas serve stale reads without the main site, also after a restart.
func (m *machines) checkStaleReads(running, restarted *cluster.Node) {
	m.t.Helper()
	for _, n := range []*cluster.Node{running, restarted} {
		await.True(m.t, n.ID+" to be ready for reads only", func() bool {
			status, _, _ := n.Get(m.t.Context(), "/ready?for=reads")
			return status == http.StatusOK && n.Ready(m.t.Context()) != nil
		})
		var metrics cluster.Metrics
		await.Success(m.t, "the metrics of "+n.ID, func() (err error) {
			metrics, err = n.Metrics(m.t.Context())
			return err
		})
		age, metric := m.age(n, m.Client().TablePath(m.namespace, m.table)), metrics["floeberg_state_age_seconds"]
		if unknown := n == restarted; (age == "unknown") != unknown || math.IsInf(metric, 1) != unknown {
			m.t.Errorf("%s has the age %s and the metric %v; only that of %s is unknown", n.ID, age, metric, restarted.ID)
		}
	}
}

// awaitRoles waits until the cluster has only these members, all are healthy, and no setting differs.
func (m *machines) awaitRoles(voters, replicas []*cluster.Node) {
	m.t.Helper()
	m.awaitReady(slices.Concat(voters, replicas)...)
	c := m.linearizable(voters...)
	await.Success(m.t, "the members to have their roles", func() error {
		res, err := c.Do(trial.Context(m.t), client.Get("/management/v1/cluster"))
		if err != nil {
			return err
		}
		var status struct {
			Members []struct{ ID, Role, Health string }
		}
		if err := res.Decode(&status); err != nil {
			return err
		}
		right := len(status.Members) == len(voters)+len(replicas) && !strings.Contains(string(res.Body), " differs (")
		for _, member := range status.Members {
			want := voters
			if member.Role == "nonvoter" {
				want = replicas
			}
			right = right && member.Health == "healthy" && slices.ContainsFunc(want, func(n *cluster.Node) bool { return n.ID == member.ID })
		}
		if !right {
			return fmt.Errorf("%s", res.Body)
		}
		return nil
	})
}

// age sends a stale read to a node, and returns the Floeberg-Age header of the response.
func (m *machines) age(n *cluster.Node, path string) string {
	m.t.Helper()
	r := client.Get(path)
	r.Header = http.Header{"Floeberg-Consistency": {"stale"}}
	age := must.Do(m.t, client.New(client.Options{URLs: []string{n.URL}, Token: cluster.Key}), http.StatusOK, r).Header.Get("Floeberg-Age")
	if age == "" {
		m.t.Errorf("a stale answer of %s has no age", n.ID)
	}
	return age
}

// checkOwnChanges creates tables, commits to them and loads them through a read replica, as engines do. Each load must show the preceding
// commit.
func (m *machines) checkOwnChanges(ns string) {
	m.t.Helper()
	replica := m.At(3)
	for range 10 {
		table, _ := must.Table(m.t, replica, ns)
		if made, got := must.Append(m.t, replica, ns, table), must.Load(m.t, replica, ns, table); got.MetadataLocation != made.MetadataLocation {
			m.t.Fatalf("a bounded read shows %s after a commit of %s", got.MetadataLocation, made.MetadataLocation)
		}
	}
}
