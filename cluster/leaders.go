package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/health"
)

// maxLeaders is how many leader changes a node remembers.
const maxLeaders = 20

// A node reports a problem if it sees frequentElections elections within electionWindow. A rolling restart of seven voters
// causes fewer elections than that.
const frequentElections, electionWindow = 7, 30 * time.Minute

// Leadership records a leader, and the time at which this node learned of it. ID is "" for a period without a known leader.
type Leadership struct {
	ID    string
	Term  uint64
	Since time.Time
}

// leaders holds the most recent leaders that this node has known since its start, newest first.
type leaders struct {
	mu    sync.Mutex
	known []Leadership
}

func (l *leaders) add(id string, term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.known) == 0 || l.known[0].ID != id || l.known[0].Term != term {
		l.known = slices.Insert(l.known, 0, Leadership{id, term, time.Now()})
		l.known = l.known[:min(len(l.known), maxLeaders)]
	}
}

// Leaders returns the last leaders that this node has known, the latest first.
func (n *Node) Leaders() []Leadership {
	n.lastLeaders.mu.Lock()
	defer n.lastLeaders.mu.Unlock()
	return slices.Clone(n.lastLeaders.known)
}

// ElectionProblems returns a problem if this node has seen many elections lately.
func (n *Node) ElectionProblems() []health.Problem { return electionProblems(n.Leaders(), time.Now()) }

func electionProblems(known []Leadership, now time.Time) []health.Problem {
	count := 0
	var previous Leadership
	for _, l := range slices.Backward(known) {
		if l.ID == "" {
			continue
		}
		elected := previous.ID != "" && l.Term != previous.Term
		if elected && now.Sub(l.Since) < electionWindow {
			count++
		}
		previous = l
	}
	if count < frequentElections {
		return nil
	}
	return []health.Problem{kindFrequentElections.Problemf("there were at least %d elections in the last %.0f minutes, and each pauses writes: "+
		"check the network, the disks and the CPU load of the voters", count, electionWindow.Minutes())}
}
