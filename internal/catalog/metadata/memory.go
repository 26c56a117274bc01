package metadata

import (
	"context"
	"sync"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/ledger"
)

// reserve adds memory to the account of a request. It refuses more than any request can get.
func reserve(ctx context.Context, what string, bytes int64) error {
	if err := CheckMemory(ctx, what, bytes); err != nil {
		return err
	}
	return reserveStored(ctx, bytes)
}

// reserveStored is reserve for a table or view that exists. It is never too large, or nobody could make it smaller.
func reserveStored(ctx context.Context, bytes int64) error {
	if err := budget.Of(ctx).Grow(bytes); err != nil {
		return ledger.Refuse(ledger.KindBusy, "Too many large requests are under way: %v", err)
	}
	return nil
}

// CheckMemory refuses more memory than any request can get. The refusal begins with what.
func CheckMemory(ctx context.Context, what string, bytes int64) error {
	if err := budget.Of(ctx).Check(bytes); err != nil {
		return ledger.RefuseBecause(ledger.KindTooLarge, budget.ErrTooLarge, "%s: %v", what, err)
	}
	return nil
}

// ReserveFor reserves the memory for changing a stored table or view, until the plan is abandoned or the request ends.
func ReserveFor(ctx context.Context, p *ledger.Plan, bytes int64) error {
	if err := reserveStored(ctx, bytes); err != nil {
		return err
	}
	p.OnAbandoned(func() { budget.Of(ctx).Shrink(bytes) })
	return nil
}

// ReserveText is ReserveFor for the text of a stored table. A commit does not copy the text, but keeps it in memory even if
// the cache drops it. So commits whose client has no room may together keep as much as the cache holds.
func (c *Cache) ReserveText(ctx context.Context, p *ledger.Plan, bytes int64) error {
	err := ReserveFor(ctx, p, bytes)
	if err == nil || !c.lent.TryAcquire(bytes) {
		return err
	}
	release := sync.OnceFunc(func() { c.lent.Release(bytes) })
	context.AfterFunc(ctx, release)
	p.OnAbandoned(release)
	return nil
}
