package metadata

import (
	"context"
	"sync"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/ledger"
)

// reserve adds memory to the account of a request. It refuses an amount that exceeds the limit for a single request.
func reserve(ctx context.Context, what string, bytes int64) error {
	if err := CheckMemory(ctx, what, bytes); err != nil {
		return err
	}
	return reserveStored(ctx, bytes)
}

// reserveStored is like reserve, for an existing table or view. It never refuses the object as too large. Otherwise even a request that makes
// the object smaller would be refused.
func reserveStored(ctx context.Context, bytes int64) error {
	if err := budget.Of(ctx).Grow(bytes); err != nil {
		return ledger.Refuse(ledger.KindBusy, "Too many large requests are under way: %v", err)
	}
	return nil
}

// CheckMemory refuses an amount of memory that exceeds the limit for a single request. The error message begins with the given text.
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

// ReserveText is like ReserveFor, for the JSON text of a stored table. A commit shares the text with the cache. The text costs extra memory
// only in the rare case that the cache evicts it during the commit. So if the client's account is full, the commit may borrow from a shared
// allowance. The allowance is as large as the table cache.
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
