package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/internal/base/tick"
)

// handshakeInterval is how often a node compares its committed entries with each member's, and saves the result.
const handshakeInterval = 2 * time.Second

const lostChangesWarning = "ACKNOWLEDGED CHANGES WERE LOST: another node has committed an entry that this one lacks; " + raftstore.LostChangesPage

var (
	errConflict = errors.New("the node has committed other entries than this one")
	errStarting = errors.New("this node is starting")
)

// handshakes detects two situations that Raft assumes never happen: a node that has forgotten entries or votes, and two
// nodes that have committed different entries. The section "Old copies" of DESIGN.md has the reasons.
type handshakes struct {
	self        string
	identity    *identity
	admission   *admission
	termHistory *termHistory
	divergence  *divergenceDetector
	log         *raftstore.Log
	caller      *calls.Caller
	// raft is nil until Raft has started. Raft may dial other nodes before the field is set.
	raft atomic.Pointer[raft.Raft]
	// stop stops this node permanently.
	stop     func(error)
	saveSoon chan<- struct{}
	// roundSoon triggers an early round of handshakes after a new conflict.
	roundSoon chan struct{}
	logger    *slog.Logger
}

// leadingTerm returns the term in which this node leads; 0 if it does not.
func (h *handshakes) leadingTerm() uint64 {
	r := h.raft.Load()
	if r == nil {
		return 0
	}
	term := r.CurrentTerm()
	if r.State() != raft.Leader || r.CurrentTerm() != term {
		return 0
	}
	return term
}

// newHandshake returns the handshake message that describes this node to another one.
func (h *handshakes) newHandshake(to string) *Handshake {
	r := h.raft.Load()
	spans := h.termHistory.list()
	applied, _ := h.termHistory.machine.Applied()
	own := &Handshake{
		Id: h.self, To: to, ClusterId: h.identity.clusterID(), Recovered: h.identity.recovered.Load(), HasLog: r.LastIndex() > 0,
		Leads: h.leadingTerm() > 0, Spans: spans, Remembered: h.divergence.markOf(to), Readmitted: h.admission.readmitted.Load(),
	}
	if own.GetHasLog() {
		// Read the term after the spans, which describe the committed entries. This order guarantees that the reported term is at least the term
		// in which any of those entries was committed.
		own.Own = &LogMark{Index: applied, Term: r.CurrentTerm()}
	}
	return own
}

// exchange performs a handshake with another node, and returns an error if the two must not exchange Raft messages.
// Nodes with a binary that is too old for handshakes are accepted.
func (h *handshakes) exchange(ctx context.Context, id, address string) error {
	_, err := h.call(ctx, id, address, 0)
	return err
}

// call performs one handshake. It returns the index of an entry that the other node has committed and this node lacks;
// 0 if there is none.
func (h *handshakes) call(ctx context.Context, id, address string, lacks uint64) (uint64, error) {
	if h.raft.Load() == nil {
		return 0, errStarting
	}
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	own, peer := h.newHandshake(id), &Handshake{}
	own.Lacks = lacks
	if err := h.caller.Call(ctx, address, pathHandshake, own, peer); err != nil {
		return 0, err
	}
	return h.compare(own, peer)
}

func (h *handshakes) handleHandshake(_ context.Context, peer *Handshake) (*Handshake, error) {
	if peer.GetTo() != h.self {
		return nil, fmt.Errorf("%w: %q", errOtherNode, peer.GetTo())
	}
	own := h.newHandshake(peer.GetId())
	if err := h.admission.minVoteIndex.check(max(own.GetOwn().GetIndex(), h.raft.Load().LastIndex()), peer); err != nil {
		return nil, err
	}
	if index := peer.GetLacks(); index > 0 && index <= lastOf(own.GetSpans()) {
		h.stop(fmt.Errorf("%w: this node has applied entry %d, which the leader %s lacks", ErrLostChanges, index, peer.GetId()))
	}
	if _, err := h.compare(own, peer); err != nil && !errors.Is(err, errConflict) {
		return nil, err
	}
	return own, nil // the caller finds a conflict by itself
}

// compare checks the peer's committed entries against this node's entries. There is a conflict if the two nodes have committed different
// entries at one index. There is also a conflict if this node leads and lacks an entry that the peer has committed. For a conflict, compare
// returns the entry's index and errConflict. Otherwise it goes on to check whether this node was started from an old copy of its data
// directory; see checkOwnMark.
func (h *handshakes) compare(own, peer *Handshake) (lacks uint64, err error) {
	if predates(own, peer) || predates(peer, own) {
		return 0, port.ErrOtherCluster
	}
	sameCluster := own.GetClusterId() != "" && own.GetClusterId() == peer.GetClusterId()
	if sameCluster {
		if lacks = contradiction(own.GetSpans(), peer.GetSpans()); lacks == 0 {
			lacks = h.missingInLog(lastOf(own.GetSpans()), peer)
		}
	}
	if lacks > 0 {
		if h.divergence.recordConflict(peer.GetId(), lacks) {
			h.logger.Error(lostChangesWarning, "id", peer.GetId(), "index", lacks)
			wake.One(h.roundSoon)
			wake.One(h.saveSoon)
		}
		return lacks, fmt.Errorf("%s, entry %d: %w", peer.GetId(), lacks, errConflict)
	}
	h.checkOwnMark(peer)
	h.divergence.recordMark(peer)
	if sameCluster && peer.GetLeads() {
		h.termHistory.adopt(peer.GetSpans())
	}
	return 0, nil
}

// predates reports whether the first node still has a log from before a recovery, while the other node belongs to the recovered
// cluster. A log without a cluster id must be from before the recovery, because a recovered cluster begins with a snapshot that
// contains its id.
func predates(node, other *Handshake) bool {
	return node.GetClusterId() == "" && node.GetHasLog() && other.GetRecovered()
}

// missingInLog returns the index of an entry that the peer has committed, but that is missing or different in this leader's log. Raft requires
// a leader to have all entries that were committed in its term or before. Only indexes greater than the parameter known are checked. The
// result is 0 if there is no such entry, or if this node does not lead.
func (h *handshakes) missingInLog(known uint64, peer *Handshake) (lacks uint64) {
	term := h.leadingTerm()
	if term == 0 || term < peer.GetOwn().GetTerm() {
		return 0
	}
	differs := func(index uint64, equal func(*raft.Log) bool) bool {
		var entry raft.Log
		return index > known && (index > h.raft.Load().LastIndex() || h.log.Read(index, &entry) == nil && !equal(&entry))
	}
	for _, s := range peer.GetSpans() {
		switch {
		case lacks > 0:
		case differs(s.GetOpenedAt(), func(e *raft.Log) bool { return e.Term == s.GetTerm() && openingOf(e) == s.GetOpening() }):
			lacks = s.GetOpenedAt()
		case differs(s.GetLast(), func(e *raft.Log) bool { return e.Term == s.GetTerm() }):
			lacks = s.GetLast()
		}
	}
	if h.leadingTerm() != term {
		return 0 // another leader may have replaced the entries meanwhile
	}
	return lacks
}

// checkOwnMark compares this node's term and last index with the values that the peer remembers from earlier handshakes. If either value has
// decreased, checkOwnMark records that this node runs on an old copy of its data directory.
func (h *handshakes) checkOwnMark(peer *Handshake) {
	r, was := h.raft.Load(), peer.GetRemembered()
	applied, _ := h.termHistory.machine.Applied() // a snapshot updates this index before it updates raft's LastIndex
	term, last := r.CurrentTerm(), max(applied, r.LastIndex())
	if (term < was.GetTerm() || last < was.GetIndex()) && h.admission.markOldCopy() {
		h.logger.Warn(oldCopyHint, "witness", peer.GetId(), "term", term, "had_term", was.GetTerm(), "last_index", last, "had_index", was.GetIndex())
		wake.One(h.saveSoon)
	}
}

// run performs a handshake with each member periodically. A handshake may show that this node, as the leader, lacks an entry that
// the member has committed. In that case run calls confirm to verify the leadership, and then orders the member to stop.
func (h *handshakes) run(ctx context.Context, members func() ([]raft.Server, error), confirm func(context.Context) (uint64, error)) {
	due := tick.After(handshakeInterval)
	for {
		select {
		case <-due:
			due = tick.After(handshakeInterval)
		case <-h.roundSoon:
		case <-ctx.Done():
			return
		}
		servers, err := members()
		if err != nil || h.raft.Load().State() == raft.Shutdown {
			continue
		}
		fromEach(servers, func(s raft.Server) error {
			id, address := string(s.ID), string(s.Address)
			if id == h.self {
				return nil
			}
			lacks, err := h.call(ctx, id, address, 0)
			if lacks == 0 || h.leadingTerm() == 0 {
				return err
			}
			if _, err = confirm(ctx); err == nil {
				_, err = h.call(ctx, id, address, lacks)
			}
			return err // the next round tries again
		})
		h.divergence.keepOnly(servers)
	}
}
