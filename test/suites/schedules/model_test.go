//go:build integration

package schedules

import (
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/floeberg/floeberg/fsm/state"
)

// tables is the number of tables that clients change.
const tables = 2

// change is one attempt to change a table. It applies only if its parent is still the table's latest change, so the
// applied changes of a table form one chain. A nil change stands for the table before its creation.
type change struct {
	id, table int
	parent    *change
	// key is the Idempotency-Key of the request, or "".
	key string
	// refusedIn is the timeline of the cluster that has definitively refused this change. The model's lock guards the field.
	refusedIn *timeline
}

// includes reports whether other is the change or one of its ancestors.
func (c *change) includes(other *change) bool {
	for c != nil && other != nil && c.id > other.id {
		c = c.parent
	}
	return other == nil || c == other
}

// withKey searches c and its ancestors, and returns the newest change with the given Idempotency-Key. It returns nil if there is none.
func (c *change) withKey(key string) *change {
	for c != nil && c.key != key {
		c = c.parent
	}
	return c
}

func (c *change) String() string {
	if c == nil {
		return "none"
	}
	return strconv.Itoa(c.id)
}

// point is a state that a node has returned from a read. The zero value is the state of a new node.
type point struct {
	timeline      *timeline
	index, timeMs uint64 // timeMs is steady time
	tables        [tables]*change
}

// covers reports whether p has all changes of an earlier point. If both points belong to the same cluster, covers also requires that the log
// index and the time have not decreased.
func (p point) covers(earlier point) bool {
	for i, c := range p.tables {
		if !c.includes(earlier.tables[i]) {
			return false
		}
	}
	return p.timeline != earlier.timeline || p.index >= earlier.index && p.timeMs >= earlier.timeMs
}

func (p point) String() string {
	return fmt.Sprintf("entry %d (changes %v, time %d)", p.index, p.tables, p.timeMs)
}

// timeline is the cluster's history under a single cluster id. Each recovery and each restore begins a new timeline.
type timeline struct {
	id string
	// known has every change that was acknowledged or returned by a read.
	known point
	sums  map[uint64]checksum // by index
	// mayFork is set while acknowledged entries can be lost without a bug. This is the case if a node was reverted to an old copy, and can form a
	// quorum with nodes that never had the later entries. No node in that quorum can notice the loss. The field forked is set once such a loss has
	// happened.
	mayFork, forked bool
}

// checksum is the state's checksum after an entry, together with the first node that reported it.
type checksum struct {
	sum  [16]byte
	term uint64
	node string
}

// model compares the responses of all nodes. Its methods may be called concurrently.
type model struct {
	journal *journal
	// rush makes all clients send a request now.
	rush signal

	mu        sync.Mutex
	timelines []*timeline
	// current is the timeline of the cluster that the simulated operator intends to keep using. It is nil while the test waits for a new
	// cluster.
	current   *timeline
	changes   []*change // indexed by change id
	revisions map[revision]*change
	// shown maps a node's id to the newest state that the node has returned from a read. If a node loses files, its entry is deleted.
	shown   map[string]point
	repeats []repeat
}

type revision struct {
	table  int
	number uint64
}

func newModel(j *journal) *model {
	return &model{journal: j, revisions: make(map[revision]*change), shown: make(map[string]point)}
}

// locked reads a value of the model or of a timeline under the model's lock.
func locked[T any](m *model, read func() T) T {
	m.mu.Lock()
	defer m.mu.Unlock()
	return read()
}

func (m *model) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

func (m *model) currentTimeline() *timeline { return locked(m, func() *timeline { return m.current }) }

func (m *model) shownBy(node string) point { return locked(m, func() point { return m.shown[node] }) }

func (m *model) mayFork() bool {
	return locked(m, func() bool { return m.current != nil && m.current.mayFork })
}

// isForked reports whether any timeline has lost changes in a way that no node could prevent.
func (m *model) isForked() bool {
	return locked(m, func() bool { return slices.ContainsFunc(m.timelines, func(l *timeline) bool { return l.forked }) })
}

// contradiction reports responses that are inconsistent with each other. The caller holds m.mu.
func (m *model) contradiction(l *timeline, format string, args ...any) {
	switch {
	case l.forked:
	case l.mayFork:
		l.forked = true
		m.journal.step("legitimate loss", format, args...)
	default:
		m.journal.violation(format, args...)
	}
}

// newChange returns a change with an id that is larger than its parent's.
func (m *model) newChange(table int, parent *change, key string) *change {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := &change{id: len(m.changes), table: table, parent: parent, key: key}
	m.changes = append(m.changes, c)
	return c
}

// timelineOf returns the timeline of a cluster id. The caller holds m.mu.
func (m *model) timelineOf(node, id string) *timeline {
	for _, l := range m.timelines {
		if l.id == id {
			return l
		}
	}
	l := &timeline{id: id, sums: make(map[uint64]checksum)}
	l.known.timeline = l
	m.timelines = append(m.timelines, l)
	if m.current != nil {
		m.journal.violation("%s is in a new cluster %s, which nobody asked for", node, id)
	}
	m.current = l
	return l
}

// observe checks a state against all earlier acknowledgments and reads.
func (m *model) observe(node string, v *state.View) (p point, err error) {
	record, ok, err := v.Cluster()
	if err != nil || !ok {
		return p, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.timelineOf(node, record.GetId())
	p = point{timeline: l, index: v.Index, timeMs: v.Calendar.Steady(v.TimeMs)}
	for i := range p.tables {
		table, number, ok, err := v.Table(warehouse, namespace, tableName(i))
		if err != nil {
			return p, err
		}
		if !ok {
			continue
		}
		id, err := strconv.Atoi(table.GetMetadataLocation())
		if err != nil || id >= len(m.changes) {
			m.journal.violation("%s shows a change that nobody has made: %v", node, table)
			continue
		}
		p.tables[i] = m.changes[id]
		m.commit(node, l, p.tables[i], number)
	}
	if p.index >= l.known.index && p.timeMs < l.known.timeMs || p.index <= l.known.index && p.timeMs > l.known.timeMs {
		m.contradiction(l, "steady time goes back: %s shows %v beside %v", node, p, l.known)
	}
	if p.index > l.known.index {
		l.known.index, l.known.timeMs = p.index, p.timeMs
	}
	return p, m.checkResponses(node, v, p)
}

// checkResponses checks invariant I4 in DESIGN.md for the latest changes. A state must contain both a change and the change's idempotency
// record, or neither. If the record may have expired, it may be missing. The caller holds m.mu.
func (m *model) checkResponses(node string, v *state.View, p point) error {
	for _, c := range m.changes[max(0, len(m.changes)-4):] {
		if c.key == "" {
			continue
		}
		_, responded, err := v.IdempotencyRecord(principal, c.key)
		if err != nil {
			return err
		}
		first := p.tables[c.table].withKey(c.key)
		if made := first != nil; made != responded {
			m.journal.violation("I4: at %v, %s has the change of key %s: %t, and its answer: %t", p, node, c.key, made, responded)
		}
	}
	return nil
}

// commit records that a change was applied with a revision. The caller holds m.mu.
func (m *model) commit(node string, l *timeline, c *change, number uint64) {
	at := revision{c.table, number}
	if other, ok := m.revisions[at]; ok && other != c {
		m.contradiction(l, "revision %d names change %v on %s, and named change %v before", number, c, node, other)
	}
	m.revisions[at] = c
	known := l.known.tables[c.table]
	if known.includes(c) {
		return
	}
	if !c.includes(known) {
		m.contradiction(l, "I2: %s has change %v, which does not follow the committed change %v", node, c, known)
		return
	}
	l.known.tables[c.table] = c
	for ; c != known; c = c.parent {
		if c.refusedIn == l {
			m.contradiction(l, "I2: %s has change %v, which was refused", node, c)
		}
		if c.key != "" && c.parent.withKey(c.key) != nil {
			m.journal.violation("I4: %s has a second change %v for key %s", node, c, c.key)
		}
	}
}

// acknowledged records that a client was told that its change was applied.
func (m *model) acknowledged(node string, l *timeline, c *change, number uint64) {
	totals.add("acknowledged change")
	m.update(func() { m.commit(node, l, c, number) })
}

// refused records that a client was told that its change will never apply.
func (m *model) refused(node string, l *timeline, c *change) {
	totals.add("refused change")
	m.mu.Lock()
	defer m.mu.Unlock()
	c.refusedIn = l
	if l.known.tables[c.table].includes(c) {
		m.contradiction(l, "I2: %s has refused change %v, which is committed", node, c)
	}
}

// lowerBound is the minimum state that a read must return. It is captured when the read begins.
type lowerBound struct {
	shown point
	known []point // one point per timeline, because a new node's timeline is not known yet; empty for a stale read
}

func (m *model) lowerBoundOf(node string, linearizable bool) lowerBound {
	m.mu.Lock()
	defer m.mu.Unlock()
	f := lowerBound{shown: m.shown[node]}
	if linearizable {
		for _, l := range m.timelines {
			f.known = append(f.known, l.known)
		}
	}
	return f
}

// checkRead checks the result of a read. Once a node has returned a change from a read, its later reads must include that change. This holds even
// if the model allows a data loss, because that node is the only one that can detect the loss.
func (m *model) checkRead(node string, f lowerBound, p point) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !p.covers(f.shown) {
		m.journal.violation("%s goes back from %v to %v", node, f.shown, p)
	}
	if shown := m.shown[node]; p.timeline != nil && (p.timeline != shown.timeline || p.index > shown.index) {
		m.shown[node] = p
	}
	for _, known := range f.known {
		if known.timeline == p.timeline && !p.covers(known) {
			m.contradiction(p.timeline, "I6: a linearizable read on %s shows %v after %v", node, p, known)
		}
	}
}

// checkSum checks that all nodes have the same state checksum and the same term after the log entry at the given index (invariant I1 in
// DESIGN.md).
func (m *model) checkSum(l *timeline, index uint64, own checksum) {
	m.mu.Lock()
	defer m.mu.Unlock()
	first, ok := l.sums[index]
	if !ok {
		l.sums[index] = own
	} else if first.sum != own.sum || first.term != own.term {
		m.contradiction(l, "I1: after entry %d, %s has checksum %x in term %d, and %s had %x in term %d",
			index, own.node, own.sum[:4], own.term, first.node, first.sum[:4], first.term)
	}
}
