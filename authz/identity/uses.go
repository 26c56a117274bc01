package identity

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// useInterval is the shortest time between two updates of a key's stored last use. The limit applies to the whole cluster, not to each node.
	useInterval = time.Hour
	// flushInterval is how often Run calls Flush.
	flushInterval = time.Minute
	// usesAtOnce limits how many uses one transaction stores.
	usesAtOnce = 256
)

// Uses collects in memory when each key was last used, and stores these times periodically. A log entry for each request would
// cost more than the request itself. If a node stops, the uses that it has not stored are lost.
type Uses struct {
	ledger *ledger.Ledger
	logger *slog.Logger
	seen   sync.Map // key id → *atomic.Uint64, replicated time
}

// NewUses makes a Uses.
func NewUses(l *ledger.Ledger, logger *slog.Logger) *Uses { return &Uses{ledger: l, logger: logger} }

// Note remembers that a key was used.
func (u *Uses) Note(id string, nowMs uint64) {
	last, known := u.seen.Load(id)
	if !known {
		last, _ = u.seen.LoadOrStore(id, &atomic.Uint64{})
	}
	last.(*atomic.Uint64).Store(nowMs)
}

// Run calls Flush every minute until the context ends.
func (u *Uses) Run(ctx context.Context) {
	tick := time.NewTicker(flushInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if err := u.Flush(ctx); err != nil && ctx.Err() == nil {
			u.logger.DebugContext(ctx, "failed to store when API keys were last used; retrying", "error", err)
		}
	}
}

// Flush stores the last use of each key, if that use is at least useInterval later than the stored one.
func (u *Uses) Flush(ctx context.Context) error {
	due, err := u.due()
	if err != nil {
		return err
	}
	for some := range slices.Chunk(due, usesAtOnce) {
		_, err := u.ledger.Transact(ctx, ledger.Change{}.On(state.KeyUseKey("")), func(_ context.Context, p *ledger.Plan) error {
			return planUses(p, some)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// use is the last use of a key.
type use struct {
	id string
	ms uint64
}

// due returns the uses to store and forgets the others.
func (u *Uses) due() ([]use, error) {
	v, err := u.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	var due []use
	u.seen.Range(func(id, last any) bool {
		one := use{id.(string), last.(*atomic.Uint64).Load()}
		var key *stored
		if key, err = one.isDue(v); key != nil {
			due = append(due, one)
		} else if err == nil {
			u.seen.Delete(id)
		}
		return err == nil
	})
	return due, err
}

// isDue returns the key if this use should be stored now, and nil otherwise.
func (u use) isDue(v *state.View) (*stored, error) {
	key, err := find(v, authz.Principal{}, u.id)
	switch {
	case ledger.KindOf(err) == ledger.KindNoSuchKey:
		return nil, nil
	case err != nil || u.ms < key.use.GetUsedMs()+uint64(useInterval.Milliseconds()):
		return nil, err
	}
	return key, nil
}

func planUses(p *ledger.Plan, uses []use) error {
	p.Nothing = true
	for _, u := range uses {
		key, err := u.isDue(p.View)
		if err != nil {
			return err
		}
		if key == nil {
			continue
		}
		// The record of the last use must expire together with the key, so the key's expiry must not change meanwhile. A revocation
		// or rotation changes the expiry, but also rewrites the key's index entry. So require that the index entry is unchanged.
		p.Require(command.KeyUnchanged(state.KeyIDKey(u.id), key.entry))
		if _, err := p.RequireUnchanged(state.KeyUseKey(u.id)); err != nil {
			return err
		}
		if err := p.PutExpiring(state.KeyUseKey(u.id), &state.KeyUse{UsedMs: u.ms}, key.KeptUntilMs()); err != nil {
			return err
		}
		p.Nothing = false
	}
	return nil
}
