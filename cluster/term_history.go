package cluster

import (
	"cmp"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
	"github.com/zeebo/xxh3"
	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster/internal/wake"
)

// maxSpans is how many terms a termHistory remembers. A full history adds 6 KB to a handshake.
const maxSpans = 256

// termHistory records, for each term, the index range of the committed entries. Such a range is called a span. The history survives log
// compaction, but may have gaps. If the spans of two nodes contradict each other, the nodes have committed different entries.
type termHistory struct {
	machine applier
	// saveSoon is signaled when a new term has begun.
	saveSoon chan<- struct{}

	mu    sync.Mutex
	spans []*TermSpan // sorted by term
}

// openingOf hashes the first command of a term, to distinguish two leaders that had the same term. The result is never 0.
func openingOf(entry *raft.Log) uint64 { return xxh3.Hash(entry.Data) | 1 }

// observe records each change of term in the given entries, which were just passed to the state machine. The arguments index
// and term identify the last entry that was applied before these entries.
func (h *termHistory) observe(index, term uint64, entries []*raft.Log) {
	applied, _ := h.machine.Applied()
	for _, e := range entries {
		if e.Index <= index || e.Index > applied {
			continue
		}
		if e.Term != term {
			h.add(&TermSpan{Term: term, First: index, Last: index},
				&TermSpan{Term: e.Term, First: e.Index, Last: e.Index, OpenedAt: e.Index, Opening: openingOf(e)})
			wake.One(h.saveSoon)
		}
		index, term = e.Index, e.Term
	}
}

// add merges the given spans into the history. The spans must cover only committed entries.
func (h *termHistory) add(spans ...*TermSpan) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, s := range spans {
		if s.GetFirst() == 0 {
			continue
		}
		i, known := slices.BinarySearchFunc(h.spans, s.GetTerm(), func(s *TermSpan, term uint64) int { return cmp.Compare(s.GetTerm(), term) })
		if !known {
			h.spans = slices.Insert(h.spans, i, proto.CloneOf(s))
			continue
		}
		// Replace the span instead of changing it, because callers of list may still read it.
		was := h.spans[i]
		h.spans[i] = &TermSpan{
			Term: s.GetTerm(), First: min(was.GetFirst(), s.GetFirst()), Last: max(was.GetLast(), s.GetLast()),
			OpenedAt: cmp.Or(was.GetOpenedAt(), s.GetOpenedAt()), Opening: cmp.Or(was.GetOpening(), s.GetOpening()),
		}
	}
	h.spans = h.spans[max(0, len(h.spans)-maxSpans):]
}

// list returns the spans up to the last applied entry. The caller must not change them.
func (h *termHistory) list() []*TermSpan {
	index, term := h.machine.Applied()
	h.add(&TermSpan{Term: term, First: index, Last: index})
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.spans)
}

// adopt fills gaps in the history with the leader's spans, up to this node's applied index. Installing a snapshot
// leaves such a gap.
func (h *termHistory) adopt(leaders []*TermSpan) {
	applied, _ := h.machine.Applied()
	var spans []*TermSpan
	for _, s := range leaders {
		if max(s.GetFirst(), s.GetOpenedAt()) <= applied {
			s = proto.CloneOf(s)
			s.Last = min(s.GetLast(), applied)
			spans = append(spans, s)
		}
	}
	h.add(spans...)
}

// lastOf returns the last index that the spans cover; 0 if there are none.
func lastOf(spans []*TermSpan) uint64 {
	if len(spans) == 0 {
		return 0
	}
	return spans[len(spans)-1].GetLast()
}

// contradiction compares the term histories of two nodes. It returns an index at which they conflict, or 0 if both can
// describe the same log.
func contradiction(ours, theirs []*TermSpan) uint64 {
	for _, t := range theirs {
		for _, o := range ours {
			switch {
			case t.GetTerm() < o.GetTerm() && t.GetLast() >= o.GetFirst():
				return max(t.GetFirst(), o.GetFirst())
			case t.GetTerm() > o.GetTerm() && t.GetFirst() <= o.GetLast():
				return t.GetFirst()
			case t.GetTerm() == o.GetTerm() && t.GetOpenedAt() > 0 && o.GetOpenedAt() > 0 &&
				(t.GetOpenedAt() != o.GetOpenedAt() || t.GetOpening() != o.GetOpening()):
				return t.GetOpenedAt()
			}
		}
	}
	return 0
}
