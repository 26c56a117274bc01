package catalog

import (
	"context"
	"sync"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// reserve adds memory to the account of a request. It refuses more than any request can get.
func reserve(ctx context.Context, what string, bytes int64) error {
	if err := checkMemory(ctx, what, bytes); err != nil {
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

func checkMemory(ctx context.Context, what string, bytes int64) error {
	if err := budget.Of(ctx).Check(bytes); err != nil {
		return ledger.RefuseBecause(ledger.KindTooLarge, budget.ErrTooLarge, "%s: %v", what, err)
	}
	return nil
}

// reserve reserves the memory for changing a stored table or view, until the attempt is abandoned or the request ends.
func (p *plan) reserve(ctx context.Context, bytes int64) error {
	if err := reserveStored(ctx, bytes); err != nil {
		return err
	}
	p.OnAbandoned(func() { budget.Of(ctx).Shrink(bytes) })
	return nil
}

// reserveText is reserve for the text of a stored table. A commit does not copy the text, but keeps it in memory even if
// the cache drops it. So commits whose client has no room may together keep as much as the cache holds.
func (p *plan) reserveText(ctx context.Context, bytes int64) error {
	err := p.reserve(ctx, bytes)
	if err == nil || !p.cache.lent.TryAcquire(bytes) {
		return err
	}
	release := sync.OnceFunc(func() { p.cache.lent.Release(bytes) })
	context.AfterFunc(ctx, release)
	p.OnAbandoned(release)
	return nil
}

// checkGrowth keeps many commits from making a table that is too large to be changed. Snapshots do not count,
// so a table of any size takes appends. Old schemas count in full only for changes of the schema.
func checkGrowth(ctx context.Context, base, t *iceberg.Table, ups []iceberg.Update) error {
	if cost := t.ChangeCost(ups); budget.Of(ctx).Check(cost) != nil && cost > base.ChangeCost(ups) {
		return ledger.Refuse(ledger.KindTooLarge, "The table would have too many schemas, properties or references: a change of it would need %d MB, and --memory-mb leaves %d MB "+
			"for one request; raise that setting, or first remove old schemas (the update remove-schemas), properties or references", (cost+1<<20-1)>>20, budget.Of(ctx).Limit()>>20)
	}
	return nil
}
