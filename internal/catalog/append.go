package catalog

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/newest"
)

const (
	// listBytes limits the cached manifest lists.
	listBytes = 32 << 20
	// leaderTries and leaderPause say how long an append waits for a new leader.
	leaderTries, leaderPause = 30, 100 * time.Millisecond
)

// appends combines the appends that wait for the same table into one change. Each gets its own
// snapshot, but they share the metadata file and the log entry. The leader does that for all
// nodes, so that these don't write files for changes that lose against each other.
type appends struct {
	lists *newest.Cache[*manifest.List] // of the last appended snapshots, by table and sequence number

	mu      sync.Mutex
	waiting map[string]chan *pendingAppend // by the table's key, while a goroutine carries them out
}

// pendingAppend is an append that waits for its change.
type pendingAppend struct {
	appendQuestion
	*iceberg.Append
	ctx   context.Context // of the request; another goroutine makes the change
	added *manifest.Appended
	done  chan appendAnswer
	// location and version are the table's location and format version when added was read.
	location string
	version  int
}

// appendQuestion is an append that a node asks the leader to combine with others.
type appendQuestion struct {
	Warehouse string
	Table     Identifier
	Change    ledger.Change
	Body      json.RawMessage
}

// appendAnswer has the log index of the change, or the refusal. Without either, the append needs a
// change of its own, which decides whether it is refused.
type appendAnswer struct {
	Index   uint64
	Refusal *ledger.Error
}

func newAppends() (*appends, error) {
	lists, err := newest.New[*manifest.List](listBytes)
	if err != nil {
		return nil, fmt.Errorf("catalog: cache of manifest lists: %w", err)
	}
	return &appends{lists: lists, waiting: make(map[string]chan *pendingAppend)}, nil
}

// rebasesAppends returns a table if it had the property when this node last heard of it. The change
// itself checks that again.
func (c *Catalog) rebasesAppends(ctx context.Context, warehouse string, id Identifier) (*tableEntry, *iceberg.Table, bool) {
	v, wh, err := c.view(ctx, local, warehouse)
	if err != nil {
		return nil, nil, false
	}
	defer v.Close()
	e, err := tables.find(v, wh, id)
	if err != nil || v.CommandVersion < command.AppendsVersion {
		return nil, nil, false
	}
	t, err := c.cache.table(v, e)
	return e, t, err == nil && t.RebasesAppends()
}

// local reads this node's own state.
var local = ledger.Read{Consistency: cluster.Stale}

// combineAppend has the leader carry out an append together with others.
func (c *Catalog) combineAppend(ctx context.Context, ch ledger.Change, warehouse string, req CommitTable, a *iceberg.Append) (*Table, error) {
	question := appendQuestion{c.warehouseName(warehouse), req.Identifier, ch, req.Body}
	var answer appendAnswer
	var err error
	unsure := false // whether an earlier question may have reached a leader
	for range leaderTries {
		if c.opts.Leads() {
			answer, err = c.answerAppend(ctx, question, a)
		} else {
			answer, err = c.askLeader(ctx, question)
		}
		if err == nil || ctx.Err() != nil {
			break
		}
		unsure = true
		time.Sleep(leaderPause)
	}
	switch {
	case answer.Refusal != nil:
		return nil, answer.Refusal
	case answer.Index == 0:
		t, refusal := c.commitAlone(ctx, ch, warehouse, req)
		if refusal != nil && (unsure || err != nil) {
			return nil, ledger.RefuseBecause(ledger.KindCommitUnknown, refusal, "The leader did not confirm the append; load the table to see whether it has the snapshot")
		}
		return t, refusal
	}
	if err = c.ledger.WaitApplied(ctx, answer.Index); err == nil {
		var t *Table
		if t, err = c.loadTable(ctx, warehouse, req.Identifier, LoadOptions{Read: local}); err == nil {
			return t, nil
		}
	}
	return nil, ledger.RefuseBecause(ledger.KindCommitUnknown, err, "The append was made, but the table can't be shown")
}

func (c *Catalog) askLeader(ctx context.Context, question appendQuestion) (answer appendAnswer, err error) {
	raw, err := json.Marshal(question)
	if err != nil {
		return answer, err
	}
	if raw, err = c.opts.AskLeader(ctx, raw); err != nil {
		return answer, err
	}
	return answer, json.Unmarshal(raw, &answer)
}

// AnswerAppend carries out an append of another node's client together with others.
func (c *Catalog) AnswerAppend(ctx context.Context, question []byte) ([]byte, error) {
	var q appendQuestion
	var body struct{ Requirements, Updates json.RawMessage }
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(q.Body, &body); err != nil {
		return nil, err
	}
	reqs, err := iceberg.ParseRequirements(body.Requirements)
	if err != nil {
		return nil, err
	}
	ups, err := iceberg.ParseUpdates(ctx, body.Updates)
	if err != nil {
		return nil, err
	}
	a, ok := iceberg.NewAppend(reqs, ups)
	if !ok {
		return json.Marshal(appendAnswer{})
	}
	answer, err := c.answerAppend(ctx, q, a)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

// answerAppend carries out an append together with others. It reads the manifest list before it
// waits for them.
func (c *Catalog) answerAppend(ctx context.Context, question appendQuestion, a *iceberg.Append) (answer appendAnswer, err error) {
	one := &pendingAppend{appendQuestion: question, Append: a, ctx: ctx, done: make(chan appendAnswer, 1)}
	one.Change = one.Change.In(one.Warehouse)
	if !c.readAppended(ctx, one) {
		return answer, nil
	}
	if !c.enqueue(one) {
		answer.Refusal = ledger.Refuse(ledger.KindBusy, "Too many appends to the same table are waiting; try again")
		return answer, nil
	}
	select {
	case answer = <-one.done:
		return answer, nil
	case <-ctx.Done():
		return answer, context.Cause(ctx)
	}
}
