package cluster

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
)

// divergenceDetector remembers each member's last known term and index. It also tracks the members whose committed
// entries conflict with this node's.
type divergenceDetector struct {
	mu        sync.Mutex
	marks     map[string]*LogMark // a mark is replaced, never modified
	conflicts map[string]uint64
}

func newDivergenceDetector() *divergenceDetector {
	return &divergenceDetector{marks: make(map[string]*LogMark), conflicts: make(map[string]uint64)}
}

// markOf returns a member's last known term and index, or nil if this node has not seen the member.
func (d *divergenceDetector) markOf(id string) *LogMark {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.marks[id]
}

// recordMark records the term and index of a member whose entries agree with this node's. The recorded values never
// decrease, unless a leader has readmitted the member.
func (d *divergenceDetector) recordMark(peer *Handshake) {
	d.mu.Lock()
	defer d.mu.Unlock()
	id, now := peer.GetId(), peer.GetOwn()
	delete(d.conflicts, id)
	if peer.GetReadmitted() {
		delete(d.marks, id)
	}
	was := d.marks[id]
	d.marks[id] = &LogMark{Term: max(was.GetTerm(), now.GetTerm()), Index: max(was.GetIndex(), now.GetIndex())}
}

// recordConflict records that a member's committed entry at index conflicts with this node's log. It reports whether
// the conflict is new.
func (d *divergenceDetector) recordConflict(id string, index uint64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, known := d.conflicts[id]
	d.conflicts[id] = index
	return !known
}

// keepOnly forgets the nodes that are not members.
func (d *divergenceDetector) keepOnly(servers []raft.Server) {
	isGone := func(id string) bool {
		_, in := find(servers, id)
		return !in
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.marks, func(id string, _ *LogMark) bool { return isGone(id) })
	maps.DeleteFunc(d.conflicts, func(id string, _ uint64) bool { return isGone(id) })
}

// warnings returns a line for each member whose committed entries conflict with this node's.
func (d *divergenceDetector) warnings() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var out []string
	for _, id := range slices.Sorted(maps.Keys(d.conflicts)) {
		out = append(out, fmt.Sprintf("ACKNOWLEDGED CHANGES WERE LOST: %s has committed entry %d, which this node lacks; keep the data of both, and %s",
			id, d.conflicts[id], raftstore.LostChangesPage))
	}
	return out
}

func (d *divergenceDetector) export() *DivergenceNote {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &DivergenceNote{Marks: maps.Clone(d.marks), Conflicts: maps.Clone(d.conflicts)}
}

func (d *divergenceDetector) load(note *DivergenceNote) {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.Copy(d.marks, note.GetMarks())
	maps.Copy(d.conflicts, note.GetConflicts())
}
