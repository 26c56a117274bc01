package ledger

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// MaxTransactionBytes limits the size of one transaction. It is far larger than any table commit.
const MaxTransactionBytes = 48 << 20

// Plan is one attempt at a change: a transaction, and the callbacks for its outcome. Its slices may be changed
// directly.
type Plan struct {
	// View is the state that the plan is made from. Add a precondition for each record that the plan relies on.
	View *state.View

	Preconditions []*command.Precondition
	Writes        []*command.Write
	Events        []*state.Event
	// ForgetThrough asks to delete the history up to this revision. One transaction deletes only a limited number of
	// rows.
	ForgetThrough uint64
	// Nothing means that there is nothing to change. Then only the idempotency record of a request with an
	// Idempotency-Key is written.
	Nothing bool
	// IdempotencyRecord is the response to store for retries of a request with an Idempotency-Key. Default: a record
	// that only says that the request succeeded.
	IdempotencyRecord *state.IdempotencyRecord

	joined    []Change        // see Join
	guarded   map[string]bool // keys of the guards that Join has already added
	applied   []func(Result)
	abandoned []func()
}

// Require adds preconditions.
func (p *Plan) Require(conditions ...*command.Precondition) {
	p.Preconditions = append(p.Preconditions, conditions...)
}

// Write adds writes.
func (p *Plan) Write(writes ...*command.Write) { p.Writes = append(p.Writes, writes...) }

// RequireUnchanged adds the precondition that a key still has its revision in the plan's
// view, or is still absent. It returns that revision.
func (p *Plan) RequireUnchanged(key []byte) (revision uint64, err error) {
	value, _, err := p.View.Get(key)
	if err != nil {
		return 0, Unreadable(err)
	}
	p.Require(command.KeyUnchanged(key, value.Revision))
	return value.Revision, nil
}

// Put adds the write of a record.
func (p *Plan) Put(key []byte, record proto.Message) error { return p.put(key, record, 0) }

// PutExpiring adds the write of a record that expires at the replicated time expiresMs. An expired record counts as absent. If
// expiresMs is 0, the record never expires.
func (p *Plan) PutExpiring(key []byte, record proto.Message, expiresMs uint64) error {
	return p.put(key, record, p.View.Calendar.Steady(expiresMs))
}

func (p *Plan) put(key []byte, record proto.Message, steadyMs uint64) error {
	data, err := state.Encode(record)
	if err != nil {
		return err
	}
	p.Write(command.PutExpiring(key, data, steadyMs))
	return nil
}

// Join adds another request to the plan's transaction. The request's guards become preconditions, and a retry with the request's
// Idempotency-Key gets the plan's stored response. Join returns false, and the request needs a plan of its own, in these cases:
//   - A guard does not hold.
//   - The request already has an idempotency record.
//   - The request was withdrawn; see Ledger.Delegate.
func (p *Plan) Join(ch Change) bool {
	if checkGuards(p.View, ch) != nil || ch.Receipt.ID != "" && !ch.Receipt.open(p.View) {
		return false
	}
	if ch.Key != "" {
		same := func(other Change) bool { return other.Key == ch.Key && other.Principal == ch.Principal }
		_, found, err := p.View.IdempotencyRecord(ch.Principal, ch.Key)
		if err == nil {
			ch.warehouseID, err = warehouseID(p.View, ch.warehouse)
		}
		if err != nil || found || slices.ContainsFunc(p.joined, same) {
			return false
		}
	}
	if p.guarded == nil {
		p.guarded = make(map[string]bool)
	}
	for _, g := range ch.Guards {
		if !p.guarded[string(g.Key)] {
			p.Require(g.Precondition())
			p.guarded[string(g.Key)] = true
		}
	}
	p.joined = append(p.joined, ch)
	return true
}

// Event adds an event.
func (p *Plan) Event(event *state.Event) { p.Events = append(p.Events, event) }

// OnApplied registers a function to call once the plan was applied.
func (p *Plan) OnApplied(do func(Result)) { p.applied = append(p.applied, do) }

// OnAbandoned registers a function to call if the plan was certainly not applied and never will be, for example to
// delete files that were written for it.
func (p *Plan) OnAbandoned(do func()) { p.abandoned = append(p.abandoned, do) }

func (p *Plan) finish(res Result) Result {
	for _, do := range p.applied {
		do(res)
	}
	return res
}

func (p *Plan) abandon() {
	for _, do := range p.abandoned {
		do()
	}
}

// transaction returns the transaction of a plan. The transaction also includes the change's guards and its idempotency record, so
// that they are atomic with the plan.
func (l *Ledger) transaction(ch Change, p *Plan) (*command.Transaction, error) {
	tx := &command.Transaction{Preconditions: p.Preconditions, Writes: p.Writes, ForgetThrough: p.ForgetThrough}
	for _, g := range ch.Guards {
		tx.Preconditions = append(tx.Preconditions, g.Precondition())
	}
	for _, ch := range append(p.joined, ch) {
		if ch.Receipt.ID != "" {
			ch.Receipt.addTo(tx)
		}
		if ch.Key != "" {
			absent, write, err := l.storeIdempotencyRecord(ch, p.IdempotencyRecord)
			if err != nil {
				return nil, err
			}
			tx.Preconditions = append(tx.Preconditions, absent)
			tx.Writes = append(tx.Writes, write)
		}
	}
	for _, event := range p.Events {
		if event.Principal == "" {
			event.Principal, event.PrincipalName = ch.Principal, ch.PrincipalName
		}
		payload, err := state.Encode(event)
		if err != nil {
			return nil, err
		}
		tx.Events = append(tx.Events, &command.Event{Payload: payload})
	}
	switch size := proto.Size(tx); {
	case size > MaxTransactionBytes:
		return nil, Refuse(KindTooLarge, "The change is too large: %d bytes, at most %d are possible", size, MaxTransactionBytes)
	case l.opts.MaxChangeBytes > 0 && size > l.opts.MaxChangeBytes:
		return nil, Refuse(KindTooLarge, "The change is too large: %d bytes, and --memory-mb leaves %d for one change; raise that setting", size, l.opts.MaxChangeBytes)
	}
	for _, w := range tx.Writes {
		if size := len(w.GetPut().GetValue()); size > command.MaxValueBytes {
			return nil, Refuse(KindTooLarge, "A part of the change is too large: %d bytes, at most %d are possible", size, command.MaxValueBytes)
		}
	}
	return tx, nil
}
