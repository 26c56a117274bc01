package cluster

import (
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm"
)

// Fingerprint returns the fingerprint of the last entry that this node has applied.
func (n *Node) Fingerprint() fsm.Fingerprint {
	index, term := n.machine.Applied()
	f := n.fingerprintAt(index, term)
	f.Term = term
	return f
}

// fingerprintAt builds a fingerprint from two sources: the log entry at index, and the hash of the first command in the given term. Unknown
// fields are 0; for example, Term is 0 if the log lacks the entry.
func (n *Node) fingerprintAt(index, term uint64) fsm.Fingerprint {
	f := fsm.Fingerprint{Index: index}
	if entries, err := n.Committed(index, 1, 0); err == nil && len(entries) == 1 {
		f.Term, f.Content = entries[0].Term, xxh3.Hash(entries[0].Data)|1
	}
	spans := n.handshakes.termHistory.list()
	if i := slices.IndexFunc(spans, func(s *TermSpan) bool { return s.GetTerm() == term }); i >= 0 {
		f.Opening = spans[i].GetOpening()
	}
	return f
}

// HasApplied reports whether this node has applied the entry that f identifies. If the entry was compacted away, f is
// checked against the term history instead. An entry older than that history is assumed to be applied.
func (n *Node) HasApplied(f fsm.Fingerprint) bool {
	if applied, _ := n.machine.Applied(); f.Index > applied {
		return false
	}
	own := n.fingerprintAt(f.Index, f.Term)
	differ := func(a, b uint64) bool { return a != 0 && b != 0 && a != b }
	return !differ(own.Term, f.Term) && !differ(own.Content, f.Content) && !differ(own.Opening, f.Opening) &&
		contradiction(n.handshakes.termHistory.list(), []*TermSpan{{Term: f.Term, First: f.Index, Last: f.Index}}) == 0
}
