package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// leaderTimeout limits how long a node waits for the leader to commit a forwarded append. If the leader hangs, the node must
// have enough time left to try the append itself.
const leaderTimeout = 10 * time.Second

// askLeader sends an append to the leader, once.
func (q *Appends) askLeader(ctx context.Context, ch ledger.Change, warehouse string, req CommitTable) *cluster.ProposalResult {
	out := &AppendRequest{
		Warehouse: warehouse, Namespace: req.Namespace, Name: req.Name, Body: req.Body, Asked: req.Rebase == RebaseAlways,
		Principal: ch.Principal, PrincipalName: ch.PrincipalName, IdempotencyKey: ch.Key, Fingerprint: ch.Fingerprint,
		ReceiptId: ch.Receipt.ID, ReceiptDeadlineMs: ch.Receipt.DeadlineMs,
	}
	for _, g := range ch.Guards {
		out.Guards = append(out.Guards, &AppendGuard{Key: g.Key, Revision: g.Revision})
	}
	raw, err := proto.Marshal(out)
	if err != nil {
		return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_NOT_PROPOSED}
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	result := &cluster.ProposalResult{}
	switch raw, err = q.opts.AskLeader(ctx, raw); {
	case errors.Is(err, cluster.ErrUnavailable):
		return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_NOT_PROPOSED}
	case err != nil || proto.Unmarshal(raw, result) != nil:
		return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_UNKNOWN}
	}
	return result
}

// Handle serves an append that another node has forwarded, and combines it with other appends. If this node loses its store meanwhile,
// Handle responds at once. The forwarding node then withdraws the append by its receipt, and commits it itself.
func (q *Appends) Handle(ctx context.Context, request []byte) ([]byte, error) {
	in := &AppendRequest{}
	if err := proto.Unmarshal(request, in); err != nil {
		return nil, err
	}
	one := &pendingAppend{warehouse: in.Warehouse, table: Identifier{in.Namespace, in.Name}, change: ledger.Change{
		Principal: in.Principal, PrincipalName: in.PrincipalName, Key: in.IdempotencyKey, Fingerprint: in.Fingerprint,
		Receipt: ledger.Receipt{ID: in.ReceiptId, DeadlineMs: in.ReceiptDeadlineMs},
	}}
	for _, g := range in.Guards {
		one.change.Guards = append(one.change.Guards, ledger.Guard{Key: g.Key, Revision: g.Revision})
	}
	if in.Asked {
		one.rebase = RebaseAlways
	}
	ctx, end := q.opts.WhileStoreUsable(ctx, one.warehouse)
	defer end()
	one.abandoned = ctx.Done()
	if ctx.Err() != nil {
		return proto.Marshal(&cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_NOT_PROPOSED}) // the forwarding node commits it
	}
	var ok bool
	one.Append, ok = parseAppend(ctx, in.Body)
	if !ok {
		return proto.Marshal(declined())
	}
	return proto.Marshal(q.combine(ctx, one))
}

// parseAppend parses a commit's JSON body. It returns false unless the commit is a valid append.
func parseAppend(ctx context.Context, body []byte) (*iceberg.Append, bool) {
	var commit struct{ Requirements, Updates json.RawMessage }
	if json.Unmarshal(body, &commit) != nil {
		return nil, false
	}
	reqs, err := iceberg.ParseRequirements(commit.Requirements)
	if err != nil {
		return nil, false
	}
	ups, err := iceberg.ParseUpdates(ctx, commit.Updates)
	if err != nil {
		return nil, false
	}
	return iceberg.NewAppend(reqs, ups)
}
