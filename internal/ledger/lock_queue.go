package ledger

import (
	"context"
	"encoding/json"
	"sync"
	"time"
)

// lockRequest asks for the turn at the entity Name. Without a name, it gives the turn ID back.
type lockRequest struct {
	Name    []byte `json:"name,omitempty"`
	ID      string `json:"id"`
	LeaseMs int64  `json:"lease_ms,omitempty"`
}

// lockQueue hands out turns in the order of the requests. All nodes use the leader's.
type lockQueue struct {
	queues *Queues
	held   sync.Map // the function that ends a turn, by its id
}

func (d *lockQueue) serve(ctx context.Context, r lockRequest) error {
	if r.Name == nil {
		d.end(r.ID)
		return nil
	}
	leave, err := d.queues.Enter(ctx, string(r.Name))
	if err != nil {
		return err
	}
	d.held.Store(r.ID, leave)
	time.AfterFunc(time.Duration(r.LeaseMs)*time.Millisecond, func() { d.end(r.ID) })
	return nil
}

func (d *lockQueue) end(id string) {
	if leave, ok := d.held.LoadAndDelete(id); ok {
		leave.(func())() //nolint:forcetypeassert // serve stores nothing else
	}
}

// sendLockRequest takes a request to the leader's desk.
func (l *Ledger) sendLockRequest(ctx context.Context, r lockRequest) error {
	if l.opts.RequestLock == nil || l.opts.Leads() {
		return l.desk.serve(ctx, r)
	}
	request, err := json.Marshal(r)
	if err == nil {
		_, err = l.opts.RequestLock(ctx, request)
	}
	return err
}

// HandleLock answers another node's Options.RequestLock.
func (l *Ledger) HandleLock(ctx context.Context, request []byte) ([]byte, error) {
	var r lockRequest
	if err := json.Unmarshal(request, &r); err != nil {
		return nil, err
	}
	if r.Name != nil {
		l.locks.noteConflict(r.Name) // so that this node's own changes queue too
	}
	return nil, l.desk.serve(ctx, r)
}
