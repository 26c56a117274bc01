package cluster

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm"
)

const (
	// verifyWait is how long a node may take to reach the index of a comparison.
	verifyWait = 5 * time.Second
	// verifyTries limits the attempts of a comparison. Each attempt compares the states at the latest applied index. If a node has restarted or
	// restored a snapshot after that index, the node has no checksum for the index. Another attempt is then needed.
	verifyTries = 3
	// maxDiskVerifyTime limits how long a member may take to verify its disk.
	maxDiskVerifyTime = time.Hour
)

// VerifyResult is the result of a comparison for one node.
type VerifyResult string

// The possible results of a comparison.
const (
	VerifiedOK          VerifyResult = "ok"
	VerifiedDifferent   VerifyResult = "different"
	VerifiedDamaged     VerifyResult = "damaged"
	VerifiedUnreachable VerifyResult = "unreachable"
)

// Verification is a comparison of the state of all members at one index.
type Verification struct {
	Index uint64
	// Checksum is the checksum that most responding members have; empty if there is a tie.
	Checksum []byte
	Deep     bool
	Nodes    []NodeVerification
	At       time.Time
}

// NodeVerification is the result of one member in a comparison.
type NodeVerification struct {
	ID    string
	Voter bool
	// Index is how far the member has applied the log; 0 if it did not respond.
	Index uint64
	// Checksum is the member's checksum at the index of the comparison; empty if it did not respond.
	Checksum []byte
	Result   VerifyResult
	// Why explains a result that is not ok.
	Why string

	term uint64
}

// OK reports whether all members responded and have the same state.
func (v *Verification) OK() bool {
	return !slices.ContainsFunc(v.Nodes, func(n NodeVerification) bool { return n.Result != VerifiedOK })
}

// with returns the ids of the members that have the given result.
func (v *Verification) with(result VerifyResult) (ids []string) {
	for _, n := range v.Nodes {
		if n.Result == result {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// Different returns the ids of the members whose state differs from the others'.
func (v *Verification) Different() []string {
	if v == nil {
		return nil
	}
	return v.with(VerifiedDifferent)
}

func (v *Verification) node(id string) *NodeVerification {
	for i := range v.Nodes {
		if v.Nodes[i].ID == id {
			return &v.Nodes[i]
		}
	}
	return nil
}

// Verifier compares the states of all members, and stops a node whose state is wrong.
type Verifier struct {
	clusterIdentity
	self      string
	interval  time.Duration // time between the leader's comparisons
	life      *lifetime
	consensus interface {
		leads() bool
		servers() ([]raft.Server, error)
	}
	machine interface {
		applier
		ChecksumAt(index uint64) (sum [16]byte, term uint64, ok bool)
		VerifyDisk(ctx context.Context) (sum [16]byte, index uint64, err error)
	}
	caller *calls.Caller
	logger *slog.Logger
	log    *raftstore.Log
	// stop stops this node permanently.
	stop func(error)
	last atomic.Pointer[Verification]
}

// Verified returns the last automatic comparison that this node made as leader, or nil if there is none.
func (v *Verifier) Verified() *Verification { return v.last.Load() }

// Verify compares the state of all members at one index. If deep is set, each member also reads all its data from disk. A
// member that finds damage responds and then stops permanently. Verify can be called on any node.
func (v *Verifier) Verify(ctx context.Context, deep bool) (Verification, error) {
	ctx, cancel := v.life.withDeadline(ctx)
	defer cancel()
	var result Verification
	for range verifyTries {
		servers, err := v.consensus.servers()
		if err != nil {
			return result, fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
		if len(servers) == 0 {
			return result, fmt.Errorf("%w: not yet in a cluster", ErrNotReady)
		}
		index, _ := v.machine.Applied()
		responses, forgotten := v.checksums(ctx, servers, index)
		result = compare(index, responses)
		if !forgotten || ctx.Err() != nil {
			break
		}
	}
	if deep {
		v.verifyDisks(ctx, &result)
	}
	result.At = time.Now()
	return result, nil
}

// checksums asks all members for their checksum at the given index. The result named forgotten is true if a member has applied the entry at
// that index, but has no checksum for the entry. A retry at a later index may then succeed.
func (v *Verifier) checksums(ctx context.Context, servers []raft.Server, index uint64) (responses []NodeVerification, forgotten bool) {
	req := &VerifyRequest{Index: index, WaitMs: uint64(verifyWait.Milliseconds())}
	for _, response := range v.ask(ctx, servers, req, verifyWait+calls.DialTimeout) {
		resp, err := response.resp, response.err
		a := NodeVerification{ID: string(response.server.ID), Voter: isVoter(response.server)}
		switch {
		case err != nil:
			a.Result, a.Why = VerifiedUnreachable, err.Error()
		case !resp.GetKnown():
			a.Index, a.Result = resp.GetAppliedIndex(), VerifiedUnreachable
			a.Why = fmt.Sprintf("it has applied entry %d and does not know its checksum at entry %d", resp.GetAppliedIndex(), index)
			forgotten = forgotten || resp.GetAppliedIndex() >= index
		default:
			a.Index, a.Checksum, a.term, a.Result = resp.GetAppliedIndex(), resp.GetChecksum(), resp.GetTerm(), VerifiedOK
		}
		responses = append(responses, a)
	}
	return responses, forgotten
}

// verifyResponse is a member's response, or the error of the request.
type verifyResponse struct {
	server raft.Server
	resp   *VerifyResponse
	err    error
}

// ask sends a request to members, all at the same time.
func (v *Verifier) ask(ctx context.Context, servers []raft.Server, req *VerifyRequest, timeout time.Duration) []verifyResponse {
	// A node that finds damage on its disk stops when the request's context ends. For the local node, the deferred
	// cancel triggers that stop.
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return fromEach(servers, func(s raft.Server) verifyResponse {
		resp, err := calls.Ask(ctx, v.caller, string(s.ID), string(s.Address), pathVerify, v.handleVerify, req, &VerifyResponse{})
		return verifyResponse{s, resp, err}
	})
}

// compare finds the state that most members have. If there is a tie between two groups of members, the members of both groups
// count as different.
func compare(index uint64, responses []NodeVerification) Verification {
	v := Verification{Index: index, Nodes: responses}
	groups := make(map[string]int)
	for _, a := range responses {
		if a.Result == VerifiedOK {
			groups[a.state()]++
		}
	}
	most, tied := "", false
	for group, size := range groups {
		switch {
		case size > groups[most]:
			most, tied = group, false
		case size == groups[most]:
			tied = true
		}
	}
	for i := range responses {
		a := &responses[i]
		switch {
		case a.Result != VerifiedOK:
		case tied || a.state() != most:
			a.Result, a.Why = VerifiedDifferent, fmt.Sprintf("its state at entry %d differs from that of the other nodes", index)
		default:
			v.Checksum = a.Checksum
		}
	}
	return v
}

// state returns a key that is equal for members that have the same state.
func (a *NodeVerification) state() string { return fmt.Sprintf("%d %x", a.term, a.Checksum) }

// verifyDisks asks each member that has responded to verify its files on disk.
func (v *Verifier) verifyDisks(ctx context.Context, result *Verification) {
	result.Deep = true
	servers, err := v.consensus.servers()
	if err != nil {
		return // raft has stopped, so this node is stopping too
	}
	servers = slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool {
		return result.node(string(s.ID)) == nil || result.node(string(s.ID)).Result == VerifiedUnreachable
	})
	timeout := maxDiskVerifyTime
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	for _, response := range v.ask(ctx, servers, &VerifyRequest{Deep: true}, timeout) {
		a := result.node(string(response.server.ID))
		switch {
		case response.err != nil:
			a.Result, a.Why = VerifiedUnreachable, response.err.Error()
		case response.resp.GetDamage() != "":
			a.Result, a.Why = VerifiedDamaged, response.resp.GetDamage()
		}
	}
}

// handleVerify returns this node's checksum. For a deep request, it verifies the node's files instead. If the files are damaged, the node
// first responds, and then stops when the call's context ends.
func (v *Verifier) handleVerify(ctx context.Context, req *VerifyRequest) (*VerifyResponse, error) {
	resp := &VerifyResponse{}
	if req.GetDeep() {
		if err := v.verifyDisk(ctx); err != nil {
			resp.Damage = err.Error()
			if errors.Is(err, fsm.ErrCorrupt) || errors.Is(err, ErrDamaged) {
				context.AfterFunc(ctx, func() { v.stop(err) })
			}
		}
		return resp, nil
	}
	waitCtx, cancel := calls.Within(ctx, req.GetWaitMs())
	defer cancel()
	if err := v.machine.WaitApplied(waitCtx, req.GetIndex()); err == nil {
		sum, term, known := v.machine.ChecksumAt(req.GetIndex())
		resp.Known, resp.Checksum, resp.Term = known, sum[:], term
	}
	resp.AppliedIndex, _ = v.machine.Applied()
	return resp, nil
}

// verifyDisk reads the state and the log from disk.
func (v *Verifier) verifyDisk(ctx context.Context) error {
	if _, _, err := v.machine.VerifyDisk(ctx); err != nil {
		return err
	}
	first, last, err := v.log.Bounds()
	if err != nil {
		return err
	}
	for index := first; index > 0 && index <= last; index++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		var entry raft.Log
		if err := v.log.Read(index, &entry); err != nil && !errors.Is(err, raft.ErrLogNotFound) {
			return err
		}
	}
	return nil
}

// run periodically compares the members' states while this node leads.
func (v *Verifier) run(ctx context.Context) {
	if v.interval <= 0 {
		return
	}
	ticker := time.NewTicker(v.interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if !v.consensus.leads() {
			v.last.Store(nil) // only the current leader's comparison is up to date
			continue
		}
		result, err := v.Verify(ctx, false)
		if err == nil && len(result.Different()) > 0 {
			// A second comparison must confirm the difference before a node is stopped.
			result, err = v.Verify(ctx, false)
		}
		if err != nil || ctx.Err() != nil {
			continue
		}
		v.last.Store(&result)
		v.stopDifferent(ctx, &result)
	}
}

// stopDifferent logs the nodes whose state differs. It stops these nodes only if more than half of the voters agree on one state.
// Without such a quorum, it is unknown which state is right.
func (v *Verifier) stopDifferent(ctx context.Context, result *Verification) {
	different := result.Different()
	if len(different) == 0 {
		return
	}
	agreed, voters, agreeing := result.with(VerifiedOK), 0, 0
	attrs := []any{"index", result.Index, "different", different}
	for _, a := range result.Nodes {
		attrs = append(attrs, "checksum_of_"+a.ID, hex.EncodeToString(a.Checksum))
		if !a.Voter {
			continue
		}
		voters++
		if a.Result == VerifiedOK {
			agreeing++
		}
	}
	if 2*agreeing <= voters {
		v.logger.Error("THE STATES OF THE NODES DIFFER, and it is unknown which one is right; no node is stopped, see the manual", attrs...)
		return
	}
	v.logger.Error("THE STATE OF A NODE DIFFERS from that of the others; stopping the node", append(attrs, "agreed", agreed)...)
	servers, err := v.consensus.servers()
	if err != nil {
		return // raft has stopped; the next leader finds the difference too
	}
	for _, s := range servers {
		if a := result.node(string(s.ID)); a != nil && a.Result == VerifiedDifferent {
			v.stopNode(ctx, s, &CondemnRequest{Index: result.Index, Checksum: a.Checksum, AgreedChecksum: result.Checksum, Agreed: agreed})
		}
	}
}

// stopNode stops a node whose state differs.
func (v *Verifier) stopNode(ctx context.Context, s raft.Server, req *CondemnRequest) {
	if string(s.ID) == v.self {
		v.stop(divergence(req))
		return
	}
	ctx, cancel := context.WithTimeout(ctx, verifyWait)
	defer cancel()
	resp := &CondemnResponse{}
	err := v.caller.Call(ctx, string(s.Address), pathCondemn, req, resp)
	if err != nil || !resp.GetStopping() {
		v.logger.Error("stopping the node whose state differs failed; will retry", "id", s.ID, "error", err)
	}
}

// handleStop stops this node permanently at the leader's request. The request names the checksum that differs from the majority's. The node
// stops only if it really has that checksum.
func (v *Verifier) handleStop(ctx context.Context, req *CondemnRequest) (*CondemnResponse, error) {
	sum, _, known := v.machine.ChecksumAt(req.GetIndex())
	if !known || !bytes.Equal(sum[:], req.GetChecksum()) || bytes.Equal(req.GetChecksum(), req.GetAgreedChecksum()) {
		return &CondemnResponse{}, nil
	}
	context.AfterFunc(ctx, func() { v.stop(divergence(req)) })
	return &CondemnResponse{Stopping: true}, nil
}

// divergence returns the error with which a node stops if its state differs from the others'.
func divergence(req *CondemnRequest) error {
	return fmt.Errorf("%w: at entry %d it has checksum %s, and %s have %s", ErrDiverged, req.GetIndex(),
		hex.EncodeToString(req.GetChecksum()), strings.Join(req.GetAgreed(), " and "), hex.EncodeToString(req.GetAgreedChecksum()))
}
