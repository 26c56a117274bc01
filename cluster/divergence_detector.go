package cluster

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
)

// divergenceDetector remembers how far each member has come, and which members have committed other entries than this node.
type divergenceDetector struct {
	mu        sync.Mutex
	marks     map[string]*LogMark // the values never change
	conflicts map[string]uint64
}

func newDivergenceDetector() *divergenceDetector {
	return &divergenceDetector{marks: make(map[string]*LogMark), conflicts: make(map[string]uint64)}
}

// markOf returns how far a member has come; nil if this node has not seen it.
func (w *divergenceDetector) markOf(id string) *LogMark {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.marks[id]
}

// recordMark records a member whose entries agree with this node's. Its mark goes back only after a leader has admitted it again.
func (w *divergenceDetector) recordMark(peer *Handshake) {
	w.mu.Lock()
	defer w.mu.Unlock()
	id, now := peer.GetId(), peer.GetOwn()
	delete(w.conflicts, id)
	if peer.GetReadmitted() {
		delete(w.marks, id)
	}
	was := w.marks[id]
	w.marks[id] = &LogMark{Term: max(was.GetTerm(), now.GetTerm()), Index: max(was.GetIndex(), now.GetIndex())}
}

// recordConflict records that a member has committed another entry at an index. It reports whether the conflict is new.
func (w *divergenceDetector) recordConflict(id string, index uint64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, known := w.conflicts[id]
	w.conflicts[id] = index
	return !known
}

// keepOnly forgets the nodes that are no members.
func (w *divergenceDetector) keepOnly(servers []raft.Server) {
	isGone := func(id string) bool {
		_, in := find(servers, id)
		return !in
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.marks, func(id string, _ *LogMark) bool { return isGone(id) })
	maps.DeleteFunc(w.conflicts, func(id string, _ uint64) bool { return isGone(id) })
}

// warnings returns a line for each member that has committed other entries than this node.
func (w *divergenceDetector) warnings() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var out []string
	for _, id := range slices.Sorted(maps.Keys(w.conflicts)) {
		out = append(out, fmt.Sprintf("ACKNOWLEDGED CHANGES WERE LOST: %s has committed entry %d, which this node lacks; keep the data of both, and %s",
			id, w.conflicts[id], raftstore.LostChangesPage))
	}
	return out
}

func (w *divergenceDetector) export() *DivergenceNote {
	w.mu.Lock()
	defer w.mu.Unlock()
	return &DivergenceNote{Marks: maps.Clone(w.marks), Conflicts: maps.Clone(w.conflicts)}
}

func (w *divergenceDetector) load(note *DivergenceNote) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.Copy(w.marks, note.GetMarks())
	maps.Copy(w.conflicts, note.GetConflicts())
}
