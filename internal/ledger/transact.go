package ledger

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
)

// Change has the request data that every mutation carries besides its own arguments.
type Change struct {
	// Principal is the caller. Each principal has Idempotency-Keys of its own.
	Principal string
	// PrincipalName is the caller's display name, or "".
	PrincipalName string
	// Key is the Idempotency-Key, or "".
	Key string
	// Guards are the records that the caller's authorization depends on: the change
	// applies only if each still has its revision.
	Guards []Guard
	// LateGuards is called after an attempt at the change, and returns the complete list of guards. The list includes the guards that permission
	// checks have added during the attempt. Optional.
	LateGuards func() []Guard
	// ExpectedUUID is the UUID that a table or view must have to be dropped, renamed or labelled. Optional.
	ExpectedUUID string
	// ExpectedMetadata is the metadata file that a table must have to be unregistered or overwritten. Optional.
	ExpectedMetadata string
	// LiftsRules allows a rename after which masks or filters no longer apply to the table or view. The caller must
	// have permission to drop those masks and filters.
	LiftsRules bool
	// Fingerprint is the hash of the request's method, path and body. A retry with the same Idempotency-Key must match
	// it.
	Fingerprint []byte
	// Recorded waits until the request's audit records are written. The change is proposed only after that. Optional.
	Recorded func(context.Context) error
	// Permissions checks the caller's permissions. If it is nil, every check is denied.
	Permissions Permissions
	// Receipt is set by Delegate.
	Receipt Receipt

	names       [][]byte // the entities that the change modifies; set by On
	warehouse   string   // the warehouse to which the change is bound; set by In
	warehouseID []byte   // distinguishes the warehouse from deleted warehouses of the same name
}

// On returns a copy of the change, with the names of the entities to be modified. Changes that share a name are serialized on this node. A
// name is usually the entity's key. If a change should not wait for other changes of the entity, pass a name that differs from the key.
func (ch Change) On(names ...[]byte) Change {
	ch.names = names
	return ch
}

// In returns a copy of the change that is bound to a warehouse. A response that was stored for a deleted warehouse of
// the same name is then not replayed.
func (ch Change) In(warehouse string) Change {
	ch.warehouse = warehouse
	return ch
}

// Guard is a key of the replicated state and the revision that it must still have.
// Revision 0 means that the key must still be absent.
type Guard struct {
	Key      []byte
	Revision uint64
}

// Holds reports whether the key still has the revision.
func (g Guard) Holds(v *state.View) (bool, error) {
	got, ok, err := v.Get(g.Key)
	return err == nil && ok == (g.Revision != 0) && (!ok || got.Revision == g.Revision), err
}

// Precondition converts the guard to a precondition for a transaction.
func (g Guard) Precondition() *command.Precondition {
	return command.KeyUnchanged(g.Key, g.Revision)
}

// Result is the outcome of a change that succeeded.
type Result struct {
	// IdempotencyRecord is the stored response if an earlier request with the same Idempotency-Key made the change; nil
	// if this one did.
	IdempotencyRecord *state.IdempotencyRecord
	// Index is the log index that the outcome reflects.
	Index uint64
	// Revision is the revision of the written records, or 0 if nothing was changed.
	Revision uint64
}

// maxAttempts bounds how often a change is retried after conflicts.
const maxAttempts = 50

// Transact carries out a change. It calls the function attempt, which reads the plan's view and then either fills the plan or refuses with an
// *Error. Transact calls attempt again after a conflict, and after a refusal that was based on a possibly stale state. DESIGN.md has the
// details.
func (l *Ledger) Transact(ctx context.Context, ch Change, attempt func(context.Context, *Plan) error) (Result, error) {
	res, contended, err := l.transactInQueue(ctx, ch, attempt)
	if err == nil && contended {
		// Delay the response for fairness. Otherwise this client would learn the new state first, and win the next
		// conflict before the other clients have reloaded.
		backoff.Sleep(ctx, firstGrace)
	}
	return res, err
}

// transactInQueue waits for this node's earlier changes of the same entities, and then carries out the change.
// contended is true if further changes of a busy entity are queued on this node.
func (l *Ledger) transactInQueue(ctx context.Context, ch Change, attempt func(context.Context, *Plan) error) (res Result, contended bool, err error) {
	leave, err := l.queues.EnterAll(ctx, ch.names)
	if err != nil {
		return Result{}, false, err
	}
	defer leave()
	if ch.Key != "" {
		// If a retry arrives while the original request is still running on this node, the retry waits here. If the retry arrives at another node,
		// a precondition stops the duplicate: the idempotency record must not exist yet.
		leave, err := l.idempotencyQueues.Enter(ctx, string(state.IdempotencyKey(ch.Principal, ch.Key)))
		if err != nil {
			return Result{}, false, err
		}
		defer leave()
	}
	held := &heldLocks{locks: l.locks, names: ch.names}
	res, err = l.attemptUntilDecided(ctx, ch, held, attempt)
	lost := KindOf(err) == KindCommitFailed
	if lost && len(ch.names) == 1 {
		l.locks.noteConflict(ch.names[0])
	}
	contended = slices.ContainsFunc(held.entities, func(e *busyEntity) bool { return l.queues.hasWaiters(string(e.name)) })
	held.end(ctx, lost)
	return res, contended, err
}

// attemptUntilDecided calls attempt() until the change succeeds or fails permanently. It first takes the locks of busy entities, which are
// entities with a recent conflict.
func (l *Ledger) attemptUntilDecided(ctx context.Context, ch Change, held *heldLocks, attempt func(context.Context, *Plan) error) (Result, error) {
	read, current := local, false // current becomes true once the state is known to include all changes from before the request
	last := conflict
	for tries := 0; ; tries++ {
		if tries == maxAttempts {
			attempt = giveUp
		}
		if last == conflict && held.take(ctx) {
			read, current = Read{}, true // the previous lock holder's change may not have reached this node yet
		}
		v, err := l.latestOwn(ctx, read)
		if err != nil {
			return Result{}, err
		}
		res, next, err := l.try(ctx, ch, v, current, attempt)
		switch next {
		case finished:
			return res, err
		case retryOnCurrent:
			read = Read{}
		case conflict:
			// The rejected transaction was logged after the request began, so the local state is current enough once it
			// includes that log entry. latestOwn waits until the entry is applied.
			read = local
			if tries > 2 {
				// Back off with jitter. A change needs this many tries only if many nodes change one entity at once.
				backoff.Sleep(ctx, time.Duration(1+rand.IntN(2*tries))*time.Millisecond)
			}
		}
		current, last = true, next
	}
}

// giveUp replaces the attempt function after maxAttempts. Its refusal is stored under the Idempotency-Key like any other refusal.
// The stored refusal keeps a duplicate request on another node from committing later, when the refused client has already deleted
// its files.
func giveUp(context.Context, *Plan) error {
	return Refuse(KindCommitFailed, "Commit failed: other changes of the same entity came first %d times; refresh and try again", maxAttempts)
}

// latestOwn returns a state that contains all changes that this node proposed.
func (l *Ledger) latestOwn(ctx context.Context, read Read) (*state.View, error) {
	if err := ctx.Err(); err != nil {
		return nil, RefuseBecause(KindUnavailable, err, "The change took too long; nothing was changed")
	}
	if err := l.log.WaitApplied(ctx, l.proposed.Load()); err != nil {
		return nil, RefuseBecause(KindUnavailable, err, "This node is behind the log and nothing was changed; ask another one")
	}
	if !l.synced.Load() {
		read.Consistency = cluster.Linearizable
	}
	return l.View(ctx, read)
}

// next is the step that follows an attempt.
type next uint8

const (
	finished       next = iota
	retryOnCurrent      // repeat the attempt on a state that is known to be current
	conflict            // another change came first: repeat the attempt
)

// try makes one attempt at the change, based on the view v. It closes v.
func (l *Ledger) try(ctx context.Context, ch Change, v *state.View, current bool, attempt func(context.Context, *Plan) error) (Result, next, error) {
	defer v.Close()
	if err := RequireWritable(v); err != nil {
		if !current {
			return Result{}, retryOnCurrent, nil
		}
		return Result{}, finished, err
	}
	// Check the guards first: nothing may be written for a caller that lacks the permission.
	ch.updateGuards()
	err := checkGuards(v, ch)
	if err == nil && ch.Key != "" {
		if ch.warehouseID, err = warehouseID(v, ch.warehouse); err != nil {
			return Result{}, finished, err
		}
		record, found, failed := findIdempotencyRecord(v, ch)
		switch {
		case found && !current:
			// Don't respond from a stale state: the caller's permission may have been revoked since.
			return Result{}, retryOnCurrent, nil
		case found || failed != nil:
			return Result{IdempotencyRecord: record, Index: v.Index}, finished, failed
		}
	}
	p := &Plan{View: v}
	if err == nil {
		if err = attempt(ctx, p); err != nil {
			p.abandon()
		}
		ch.updateGuards()
	}
	switch {
	case err == nil && p.Nothing && ch.Key == "":
		if !current {
			return Result{}, retryOnCurrent, nil
		}
		return p.finish(Result{Index: v.Index}), finished, nil
	case err == nil:
		return l.propose(ctx, ch, p)
	case !dependsOnState(err):
		return Result{}, finished, err
	case !current:
		return Result{}, retryOnCurrent, nil
	case ch.Key == "" || KindOf(err) == KindRevoked || KindOf(err) == KindCommitUnknown || KindOf(err) == KindReadOnly:
		// Don't store these errors under an Idempotency-Key, because they must not be replayed to a retry.
		return Result{}, finished, err
	}
	return l.storeRefusal(ctx, ch, err)
}

func (ch *Change) updateGuards() {
	if ch.LateGuards != nil {
		ch.Guards = ch.LateGuards()
	}
}

func checkGuards(v *state.View, ch Change) error {
	for _, g := range ch.Guards {
		holds, err := g.Holds(v)
		if err != nil {
			return Unreadable(err)
		}
		if !holds {
			return Refuse(KindRevoked, "The permission to do this changed during the request")
		}
	}
	return nil
}

// warehouseID returns the id of a warehouse, or nil if the warehouse does not exist or predates warehouse ids.
func warehouseID(v *state.View, name string) ([]byte, error) {
	if name == "" {
		return nil, nil
	}
	rec, _, _, err := v.Warehouse(name)
	if err != nil {
		return nil, Unreadable(err)
	}
	return rec.GetId(), nil
}

// dependsOnState reports whether a refusal could be different with another state.
func dependsOnState(err error) bool {
	switch KindOf(err) {
	case KindRevoked, KindNoSuchWarehouse, KindNoSuchNamespace, KindNoSuchTable, KindNoSuchView, KindNoSuchTask,
		KindNoSuchPolicyVersion, KindNoSuchGrant, KindPoliciesChanged, KindPolicyLockout,
		KindWarehouseRefused, KindWarehouseChanged, KindReadOnly,
		KindNoSuchKey, KindKeyRefused, KindKeyForbidden, KindGone, KindUndoRefused,
		KindAlreadyExists, KindNotEmpty, KindCommitFailed, KindCommitUnknown,
		KindInvalid, KindForbiddenLocation, KindTooLarge:
		return true
	}
	return false
}

// propose puts a plan into the log.
func (l *Ledger) propose(ctx context.Context, ch Change, p *Plan) (Result, next, error) {
	tx, err := l.transaction(ch, p)
	if err == nil && ch.Recorded != nil {
		err = ch.Recorded(ctx)
	}
	if err != nil {
		p.abandon()
		return Result{}, finished, err
	}
	res, err := l.Propose(ctx, tx)
	switch KindOf(err) {
	case "":
		l.acknowledged.record(res.Index)
		out := Result{Index: res.Index}
		if !p.Nothing {
			out.Revision = res.Revision
		}
		return p.finish(out), finished, nil
	case KindCommitUnknown:
		return Result{}, finished, err
	case KindCommitFailed:
		p.abandon()
		if l.opts.Conflict != nil && res.Outcome == command.Rejected {
			l.opts.Conflict()
		}
		if res.Outcome == command.Rejected && res.Failed < len(tx.Preconditions) {
			key := tx.Preconditions[res.Failed].GetAtRevision().GetKey()
			if slices.ContainsFunc(ch.names, func(name []byte) bool { return bytes.Equal(name, key) }) {
				l.locks.noteConflict(key)
			}
		}
		return Result{}, conflict, nil
	}
	p.abandon()
	return Result{}, finished, err
}
