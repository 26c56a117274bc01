//go:build faults

package runbook_test

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestRunbookMostMachinesAreLost recovers a cluster in which one machine is lost, and a second machine is down and lacks the last commit.
func TestRunbookMostMachinesAreLost(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		survivor, behind, lost := m.Nodes[0], m.Nodes[1], m.Nodes[2]
		m.kill(behind)
		m.commit(survivor, lost)
		m.kill(lost)
		m.recoverCluster([]*cluster.Node{behind, survivor}, lost)
	})
}

// recoverCluster follows the manual to recover the cluster from the remaining nodes. It gives the lost nodes new machines.
func (m *machines) recoverCluster(remaining []*cluster.Node, lost ...*cluster.Node) {
	m.t.Helper()
	s := m.open(operations, "Most machines are lost")
	s.wantUnfinished()
	winner, others := m.choose(remaining, s.asRoot(remaining...))
	s.asRoot(winner)
	s.asRoot(others...)
	m.replace(lost...)
	m.start(lost...)
	s.finish()
}

// positionRow matches the last term and the last entry in the output of a command that inspects a data directory.
var positionRow = regexp.MustCompile(`(?m)^\S+ +node\d +(\d+) +(\d+) `)

// choose picks the node to recover from, as the manual advises: the highest last term wins, and then the highest last entry. It returns that
// node and the other nodes.
func (m *machines) choose(nodes []*cluster.Node, outputs []string) (winner *cluster.Node, others []*cluster.Node) {
	m.t.Helper()
	best, bestTerm, bestEntry := 0, 0, 0
	for i, output := range outputs {
		row := positionRow.FindStringSubmatch(output)
		if row == nil {
			m.t.Fatalf("no last entry in:\n%s", output)
		}
		term, _ := strconv.Atoi(row[1])
		entry, _ := strconv.Atoi(row[2])
		if cmp.Or(term-bestTerm, entry-bestEntry) > 0 {
			best, bestTerm, bestEntry = i, term, entry
		}
	}
	return nodes[best], slices.Concat(nodes[:best], nodes[best+1:])
}
