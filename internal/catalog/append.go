package catalog

import (
	"context"
	"sync"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Rebase says whether the catalog may rebase an append onto the current snapshot if another commit came first.
type Rebase uint8

// The rebase modes that a client can choose.
const (
	// RebaseByTable rebases an append only if the table's property floeberg.rebase-appends allows that.
	RebaseByTable Rebase = iota
	// RebaseAlways is for a client whose appends depend on nothing that it has read.
	RebaseAlways
	// RebaseNever is for a client that must get a conflict if another commit came first.
	RebaseNever
)

// allows reports whether an append to a table may be rebased. Tables of format version 1 can't be rebased, because they
// lack sequence numbers.
func (r Rebase) allows(t *iceberg.Table) bool {
	return t.FormatVersion() > 1 && (r == RebaseAlways || r == RebaseByTable && t.RebasesAppends())
}

// Appends combines the appends that wait for the same table into one change. Each append gets its own snapshot, but all share one metadata
// file and one log entry. Any node can combine appends, but normally the other nodes forward their appends to the leader. Otherwise several
// nodes would write files for changes that conflict with each other.
type Appends struct {
	*core
	lists *newest.Cache[*manifest.List] // manifest lists of the last appended snapshots, by table and sequence number

	mu      sync.Mutex
	waiting map[string]chan *pendingAppend // queues by table key; each exists while a goroutine drains it
}

func newAppends(c *core) *Appends {
	lists := newest.New[*manifest.List](c.opts.CacheBytes / 2)
	return &Appends{core: c, lists: lists, waiting: make(map[string]chan *pendingAppend)}
}

// pendingAppend is an append that is queued for a batch commit.
type pendingAppend struct {
	*iceberg.Append
	warehouse string
	table     Identifier
	rebase    Rebase
	change    ledger.Change

	ctx   context.Context // the request's context, for the goroutine that commits the batch
	added *manifest.Appended
	done  chan *cluster.ProposalResult
	// abandoned ends the wait for done, although the batch may still apply the append. It is nil unless another node has forwarded the append.
	abandoned <-chan struct{}
	// version is the format version that the table had when this node read the append's manifests.
	version int
}

// local reads this node's own state.
var local = ledger.Read{Consistency: cluster.Local}

// findRebasable returns the files of a table whose appends may be rebased. It decides that from this node's local state, which may be stale,
// so Rebase.allows is checked again when the batch of appends commits.
func (q *Appends) findRebasable(ctx context.Context, warehouse string, id Identifier, rebase Rebase) (snapshotFiles, bool) {
	v, wh, err := q.view(ctx, local, warehouse)
	if err != nil {
		return snapshotFiles{}, false
	}
	defer v.Close()
	e, err := tables.find(v, wh.Name, id)
	if err != nil || ledger.RequireWritable(v) != nil { // An older leader would commit a forwarded append.
		return snapshotFiles{}, false
	}
	t, err := q.cache.Table(v, e.record.Id, e.revision)
	if err != nil || !rebase.allows(t) {
		return snapshotFiles{}, false
	}
	files, err := snapshotFilesOf(q.trial(v, wh), e, t)
	return files, err == nil
}

// commit applies req in a batch with other appends, if req is an append that may be rebased. It returns a log index that includes the
// commit. It returns 0 if req was not applied in a batch. The caller must then process req as a separate change, which may still
// succeed.
func (q *Appends) commit(ctx context.Context, ch ledger.Change, warehouse string, req CommitTable) (index uint64, err error) {
	a, ok := iceberg.NewAppend(req.Requirements, req.Updates)
	if !ok || req.Body == nil {
		return 0, nil
	}
	warehouse = q.warehouseName(warehouse)
	if _, ok := q.findRebasable(ctx, warehouse, req.Identifier, req.Rebase); !ok {
		return 0, nil
	}
	if !q.opts.Leads() {
		index, err = q.ledger.Delegate(ctx, ch, func(ch ledger.Change) *cluster.ProposalResult {
			return q.askLeader(ctx, ch, warehouse, req)
		})
		if index != 0 || err != nil {
			return index, err
		}
		// The leader did not apply the append. The cause may be just that the leader can't read the store, so try on this node. There
		// is no need to wait for a new leader here, because this node's own proposal waits for one.
	}
	return q.ledger.Delegate(ctx, ch, func(ch ledger.Change) *cluster.ProposalResult {
		return q.combine(ctx, &pendingAppend{Append: a, warehouse: warehouse, table: req.Identifier, rebase: req.Rebase, change: ch})
	})
}

// declined returns the result for an append that this node can't combine with others.
func declined() *cluster.ProposalResult {
	return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_DECIDED, Outcome: uint32(command.Rejected)}
}

// combine reads an append's manifests, then queues the append for a batch commit on this node, and waits for the result.
func (q *Appends) combine(ctx context.Context, one *pendingAppend) *cluster.ProposalResult {
	files, ok := q.findRebasable(ctx, one.warehouse, one.table, one.rebase)
	if !ok {
		return declined()
	}
	var err error
	files.store, err = q.files.Store(ctx, one.warehouse)
	if err == nil {
		one.added, err = files.appended(ctx, one.Snapshot)
	}
	if err != nil {
		return declined()
	}
	one.version = files.version
	one.ctx, one.done, one.change = ctx, make(chan *cluster.ProposalResult, 1), one.change.In(one.warehouse)
	if !q.enqueue(one) {
		return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_BUSY}
	}
	// Wait even if ctx ends, because only the batch knows whether it has proposed the append. The batch ends by the
	// deadline of its oldest append.
	select {
	case result := <-one.done:
		return result
	case <-one.abandoned:
		return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_UNKNOWN}
	}
}
