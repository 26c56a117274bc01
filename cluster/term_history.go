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

// maxSpans is how many terms a lineage keeps: 6 KB in a handshake.
const maxSpans = 256

// termHistory knows which committed entries belong to which term, also after the log was cut. It may have gaps. Each
// span is a fact, so two nodes whose spans contradict each other have committed different entries.
type termHistory struct {
	machine applier
	// saveSoon gets a message when a term has begun.
	saveSoon chan<- struct{}

	mu    sync.Mutex
	spans []*TermSpan // by term
}

// openingOf distinguishes the first commands of two leaders that had the same term. It is never 0.
func openingOf(entry *raft.Log) uint64 { return xxh3.Hash(entry.Data) | 1 }

// observe records the terms that begin in entries which the state machine has just got. Before them, it had applied
// the entry with this index and term.
func (l *termHistory) observe(index, term uint64, entries []*raft.Log) {
	applied, _ := l.machine.Applied()
	for _, e := range entries {
		if e.Index <= index || e.Index > applied {
			continue
		}
		if e.Term != term {
			l.add(&TermSpan{Term: term, First: index, Last: index},
				&TermSpan{Term: e.Term, First: e.Index, Last: e.Index, OpenedAt: e.Index, Opening: openingOf(e)})
			wake.One(l.saveSoon)
		}
		index, term = e.Index, e.Term
	}
}

// add merges spans of committed entries.
func (l *termHistory) add(spans ...*TermSpan) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range spans {
		if s.GetFirst() == 0 {
			continue
		}
		i, known := slices.BinarySearchFunc(l.spans, s.GetTerm(), func(s *TermSpan, term uint64) int { return cmp.Compare(s.GetTerm(), term) })
		if !known {
			l.spans = slices.Insert(l.spans, i, proto.CloneOf(s))
			continue
		}
		// Callers of list still read the old span.
		was := l.spans[i]
		l.spans[i] = &TermSpan{
			Term: s.GetTerm(), First: min(was.GetFirst(), s.GetFirst()), Last: max(was.GetLast(), s.GetLast()),
			OpenedAt: cmp.Or(was.GetOpenedAt(), s.GetOpenedAt()), Opening: cmp.Or(was.GetOpening(), s.GetOpening()),
		}
	}
	l.spans = l.spans[max(0, len(l.spans)-maxSpans):]
}

// list returns the spans up to the last applied entry. The caller must not change them.
func (l *termHistory) list() []*TermSpan {
	index, term := l.machine.Applied()
	l.add(&TermSpan{Term: term, First: index, Last: index})
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.spans)
}

// adopt fills gaps with the leader's spans, as far as this node has applied them. A snapshot leaves such a gap.
func (l *termHistory) adopt(leaders []*TermSpan) {
	applied, _ := l.machine.Applied()
	var spans []*TermSpan
	for _, s := range leaders {
		if max(s.GetFirst(), s.GetOpenedAt()) <= applied {
			s = proto.CloneOf(s)
			s.Last = min(s.GetLast(), applied)
			spans = append(spans, s)
		}
	}
	l.add(spans...)
}

// lastOf returns the last entry of some spans; 0 if there is none.
func lastOf(spans []*TermSpan) uint64 {
	if len(spans) == 0 {
		return 0
	}
	return spans[len(spans)-1].GetLast()
}

// contradiction returns an entry of theirs that can't be in the same log as ours; 0 if there is none.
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
