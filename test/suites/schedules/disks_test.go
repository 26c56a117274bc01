//go:build integration

package schedules

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/disk"
)

func hasBadDisk(n *node) bool { return n.badDisk }

func (r *run) hangDisk() {
	if n := r.pick(isRunning); n != nil {
		r.journal.step("hanging disk", "%s", named(n))
		r.c.HangDisk(n.index)
		n.badDisk = true
	}
}

func (r *run) slowDisks() {
	takes := oneOf(r.random, 5*time.Millisecond, 50*time.Millisecond, 400*time.Millisecond)
	for _, n := range r.some(isRunning) {
		r.journal.step("slow disk", "%s needs %s for a write", named(n), takes)
		r.c.SlowDisk(n.index, takes)
		n.badDisk = true
	}
}

// hangState blocks a node from applying entries. The node can still write its Raft log.
func (r *run) hangState() {
	if n := r.pick(isRunning); n != nil && n.stateHang.Load() == nil {
		r.journal.step("hanging state", "%s", named(n))
		n.stateHang.Store(&hang{make(chan struct{}), r.c.HangAccess(n.index, disk.Access{Part: disk.State})})
		n.badDisk = true
	}
}

func (r *run) healDisks() {
	for _, n := range r.some(hasBadDisk) {
		r.journal.step("heal disk", "%s", n)
		r.healDisk(n)
	}
}

func (r *run) healDisk(n *node) {
	r.c.HealDisk(n.index)
	n.releaseState()
	n.badDisk = false
}

// hang simulates a stuck disk access of the state machine. The access blocks until the channel ended is closed.
type hang struct {
	ended     chan struct{}
	endAccess func()
}

func (n *node) releaseState() {
	if h := n.stateHang.Swap(nil); h != nil {
		h.endAccess()
		close(h.ended)
	}
}

// hangingMachine is the state machine of a node whose state can hang.
type hangingMachine struct {
	*fsm.Machine
	node *node
}

func (m hangingMachine) ApplyBatch(logs []*raft.Log) []any {
	if h := m.node.stateHang.Load(); h != nil {
		<-h.ended
	}
	return m.Machine.ApplyBatch(logs)
}

func (r *run) wrapMachine(i int, m *fsm.Machine) cluster.Machine {
	return hangingMachine{m, r.nodes[i]}
}
