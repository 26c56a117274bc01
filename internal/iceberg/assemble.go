package iceberg

import (
	"iter"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// assembler builds a document from its members and the texts of its lists.
type assembler struct {
	pieces  [][]byte // finished pieces; dst follows them
	dst     []byte
	list    List   // the list being written
	closing string // what ends the current list
}

// JoinParts assembles a document from a stored head and its parts, which must be in order. It parses neither the head nor the parts,
// which makes loads of small tables fast.
func JoinParts(storedHead []byte, parts iter.Seq[Part]) ([]byte, error) {
	_, members, ok := splitHead(storedHead)
	if !ok {
		return nil, formaterr.Corrupt(formaterr.Invalidf("Stored head has no ordinals: %s", jsonread.Excerpt(storedHead)))
	}
	a := assembler{dst: append(append(make([]byte, 0, 2*len(members)+1024), '{'), members...)}
	for p := range parts {
		if p.List < max(a.list, Snapshots) || p.List > numLists || len(p.JSON) < 2 {
			return nil, formaterr.Corrupt(formaterr.Invalidf("Stored part of %s is damaged or in the wrong place: %s", p.List, jsonread.Excerpt(p.JSON)))
		}
		a.add(p.List, p.JSON)
	}
	return append(a.end(PartitionStatistics), '}'), nil
}

// referencedSnapshots returns the snapshots that a branch or tag refers to directly. For
// a document without refs, it returns the current snapshot.
func (h *head) referencedSnapshots() map[int64]struct{} {
	wanted := make(map[int64]struct{}, len(h.refs)+1)
	for _, ref := range h.refs {
		wanted[ref.SnapshotID] = struct{}{}
	}
	if !h.hasRefs && h.currentSnapshotID != noSnapshot {
		wanted[h.currentSnapshotID] = struct{}{}
	}
	return wanted
}

// end closes the current list. It then adds an empty list for each list that is still missing, up to and including l.
func (a *assembler) end(l List) []byte {
	a.dst, a.closing = append(a.dst, a.closing...), ""
	for a.list < l {
		a.list++
		a.dst = append(jsonread.AppendName(a.dst, listNames[a.list]), '[', ']')
	}
	return a.dst
}

// begin appends a comma, or the start of the list, before an element.
func (a *assembler) begin(l List) {
	if l != a.list {
		a.end(min(l-1, PartitionStatistics))
		a.list = l
		if l != Members {
			a.dst, a.closing = append(jsonread.AppendName(a.dst, listNames[l]), '['), "]"
			return
		}
	}
	a.dst = append(a.dst, ',')
}

// add appends a copy of successive elements of a list.
func (a *assembler) add(l List, text []byte) {
	if size := len(a.dst) + len(text); size > cap(a.dst) {
		// This doubles the capacity. The built-in append grows a slice by less, and so would copy a large document more often.
		a.dst = slices.Grow(a.dst, size)
	}
	a.begin(l)
	if l == Members {
		text = text[1 : len(text)-1]
	}
	a.dst = append(a.dst, text...)
}

// share appends all elements of a list without copying them.
func (a *assembler) share(l List, chunks []*chunk) {
	a.begin(l)
	a.pieces = append(a.pieces, slices.Clip(a.dst))
	for _, c := range chunks {
		a.pieces = append(a.pieces, c.text)
	}
	a.pieces[len(a.pieces)-1] = chunks[len(chunks)-1].joined()
	a.dst = a.dst[len(a.dst):]
}
