package ledger

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"sync"
	"time"
)

const (
	// busyFor is how long after a conflict the changes of an entity take turns.
	busyFor = 10 * time.Second
	// turnLease ends a turn that its node does not give back, and turnPatience the wait for one.
	turnLease, turnPatience = time.Second, 5 * time.Second
	// firstGrace is the time for refused clients to come back. It doubles with each turn that a node could not use.
	firstGrace, longestGrace = 10 * time.Millisecond, 160 * time.Millisecond
)

// turns lets the nodes change a busy entity one after the other, so that a loser is refused before it writes files. A turn
// only saves work: without one, the preconditions decide as always. DESIGN.md has the rules.
type turns struct {
	// send takes a request to the leader's desk.
	send func(context.Context, turnRequest) error

	mu   sync.Mutex
	busy map[string]*busyEntity // by name
}

// busyEntity is an entity that has had a conflict. Only the change that is first in the entity's queue on this node uses
// the fields after forget.
type busyEntity struct {
	forget *time.Timer

	turn  turnRequest
	grace time.Duration
	// keepUntil is set by the first refusal in a turn. kept gives the turn back then, unless a change has taken it over.
	keepUntil time.Time
	kept      *time.Timer
}

// noteConflict makes an entity busy.
func (t *turns) noteConflict(name []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.busy[string(name)]; e != nil {
		e.forget.Reset(busyFor)
		return
	}
	t.busy[string(name)] = &busyEntity{grace: firstGrace, forget: time.AfterFunc(busyFor, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.busy, string(name))
	})}
}

// take waits for this node's turn at a busy entity, which the caller must end. It returns nil if the entity is not busy.
func (t *turns) take(ctx context.Context, name []byte) *busyEntity {
	t.mu.Lock()
	e := t.busy[string(name)]
	t.mu.Unlock()
	if e == nil || e.kept != nil && e.kept.Stop() {
		return e
	}
	e.turn, e.keepUntil = turnRequest{Name: name, ID: rand.Text()}, time.Time{}
	ctx, cancel := context.WithTimeout(ctx, turnPatience)
	defer cancel()
	_ = t.send(ctx, e.turn) // The leader may be gone or run an older program. The change goes on without a turn then.
	return e
}

// end gives a turn back. After a conflict, the node keeps it a little for its next change: otherwise the clients of the
// node that hears of a change first would always win.
func (t *turns) end(ctx context.Context, e *busyEntity, conflict bool) {
	switch {
	case !conflict:
		e.grace, e.keepUntil = firstGrace, time.Time{}
	case e.keepUntil.IsZero():
		e.grace, e.keepUntil = min(2*e.grace, longestGrace), time.Now().Add(e.grace)
	}
	back := turnRequest{ID: e.turn.ID}
	giveBack := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), turnLease)
		defer cancel()
		_ = t.send(ctx, back) // The lease ends the turn otherwise.
	}
	if left := time.Until(e.keepUntil); left > 0 {
		e.kept = time.AfterFunc(left, giveBack)
		return
	}
	e.kept = nil
	go giveBack()
}

// turnRequest asks for the turn at the entity Name. Without a name, it gives the turn ID back.
type turnRequest struct {
	Name []byte `json:"name,omitempty"`
	ID   string `json:"id"`
}

// turnDesk hands out turns in the order of the requests. All nodes use the leader's.
type turnDesk struct {
	queues *Queues
	held   sync.Map // the function that ends a turn, by its id
}

func (d *turnDesk) serve(ctx context.Context, r turnRequest) error {
	if r.Name == nil {
		d.end(r.ID)
		return nil
	}
	leave, err := d.queues.Enter(ctx, string(r.Name))
	if err != nil {
		return err
	}
	d.held.Store(r.ID, leave)
	time.AfterFunc(turnLease, func() { d.end(r.ID) })
	return nil
}

func (d *turnDesk) end(id string) {
	if leave, ok := d.held.LoadAndDelete(id); ok {
		leave.(func())() //nolint:forcetypeassert // serve stores nothing else
	}
}

// sendTurn takes a request to the leader's desk.
func (l *Ledger) sendTurn(ctx context.Context, r turnRequest) error {
	if l.opts.AskForTurn == nil || l.opts.Leads() {
		return l.desk.serve(ctx, r)
	}
	question, err := json.Marshal(r)
	if err == nil {
		_, err = l.opts.AskForTurn(ctx, question)
	}
	return err
}

// AnswerTurn answers another node's Options.AskForTurn.
func (l *Ledger) AnswerTurn(ctx context.Context, question []byte) ([]byte, error) {
	var r turnRequest
	if err := json.Unmarshal(question, &r); err != nil {
		return nil, err
	}
	if r.Name != nil {
		l.turns.noteConflict(r.Name) // so that this node's own changes queue too
	}
	return nil, l.desk.serve(ctx, r)
}
