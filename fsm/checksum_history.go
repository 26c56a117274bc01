package fsm

import "sync"

// keepMarks is how many checksums of past entries a machine keeps. They cover a few seconds on the busiest cluster, and take 256 KB.
const keepMarks = 8192

// history holds the state's checksums after each of the last entries. It is in memory, so after a start it only
// covers the entries applied since.
type history struct {
	mu sync.Mutex
	// marks is a ring buffer. The position after entry i is stored at i % keepMarks.
	marks [keepMarks]position
}

func (h *history) add(marks ...position) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, mark := range marks {
		h.marks[mark.index%keepMarks] = mark
	}
}

// ChecksumAt returns the checksum of the whole state after an entry, and the entry's term. The checksum is equal on all nodes.
// ok is false if this machine did not apply the entry, or has applied too many since.
func (m *Machine) ChecksumAt(index uint64) (sum [16]byte, term uint64, ok bool) {
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	mark := m.history.marks[index%keepMarks]
	return mark.sum.Bytes(), mark.term, mark.index == index
}
