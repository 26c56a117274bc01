package catalog

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxTransactionTables bounds the tables of one transaction: far above common use, and
// low enough that one request does not block a node.
const maxTransactionTables = 1000

// CommitTransaction changes several tables atomically and returns the log index of the change. A commit with the
// requirement assert-create creates its staged table.
func (c *Catalog) CommitTransaction(ctx context.Context, ch ledger.Change, warehouse string, reqs []CommitTable) (uint64, error) {
	if len(reqs) > maxTransactionTables {
		return 0, ledger.Refuse(ledger.KindTooLarge, "Too many tables in one transaction: %d, at most %d are possible", len(reqs), maxTransactionTables)
	}
	warehouse = c.warehouseName(warehouse)
	names := make([][]byte, 0, len(reqs))
	seen := make(map[string]bool, len(reqs))
	for _, req := range reqs {
		if err := CheckIdentifier(req.Identifier); err != nil {
			return 0, err
		}
		name := state.TableKey(warehouse, req.Namespace, req.Name)
		if seen[string(name)] {
			return 0, ledger.Refuse(ledger.KindInvalid, "Invalid transaction: table %s is in it twice; put all of its updates into one change", req.Identifier)
		}
		seen[string(name)] = true
		names = append(names, name)
	}
	if len(reqs) == 1 {
		// DuckDB sends its appends as single-table transactions.
		if index, err := c.Appends.commit(ctx, ch, warehouse, reqs[0]); index != 0 || err != nil {
			return index, err
		}
	}
	res, err := c.transact(ctx, ch.On(names...), warehouse, func(ctx context.Context, p *plan) error {
		drafts, err := p.draftAll(ctx, reqs)
		if err != nil {
			return err
		}
		p.Nothing = len(drafts) == 0
		return p.storeAll(ctx, drafts)
	})
	return res.Index, err
}

// storeAll writes the drafts' metadata files concurrently, and plans each draft as its table's next version.
func (p *plan) storeAll(ctx context.Context, drafts []*draft) error {
	checked := make([]checkedDraft, 0, len(drafts))
	for _, d := range drafts {
		passed, err := p.check(ctx, d)
		if err != nil {
			return inTable(d.id, err)
		}
		checked = append(checked, passed)
	}
	// An error does not cancel the other writes, because a canceled write could still complete after the cleanup has
	// deleted its file.
	err := parallel.Each(ctx, p.core.calls, checked, func(_ context.Context, _ int, d checkedDraft) error { return inTable(d.id, p.write(ctx, d)) })
	// Add the written drafts even after an error, so that the plan deletes their files when it is abandoned.
	for _, d := range checked {
		if d.doc != nil {
			errAdd := p.add(d)
			err = cmp.Or(err, errAdd)
		}
	}
	return err
}

// draftAll evaluates the whole transaction before any file is written.
func (p *plan) draftAll(ctx context.Context, reqs []CommitTable) ([]*draft, error) {
	var drafts []*draft
	var committed *Identifier
	var refusal error
	var held int64
	for i := range reqs {
		d, _, err := p.draft(ctx, reqs[i])
		switch {
		case errors.Is(err, errAlreadyCommitted):
			committed = &reqs[i].Identifier
		case err != nil && refusal == nil:
			refusal = inTable(reqs[i].Identifier, err)
		case refusal == nil && d != nil: // after a refusal, the loop only looks for errAlreadyCommitted
			if drafts = append(drafts, d); d.base != nil {
				held += d.base.TextBytes() + d.base.ChangeCost(reqs[i].Updates)
			}
			if len(drafts) > 1 {
				refusal = metadata.CheckMemory(ctx, "The tables of the transaction are too large together", held)
			}
		}
	}
	if committed != nil {
		// This looks like a retry of a committed transaction, so discard the drafts that change no content, such as
		// those that set a property to its current value.
		drafts = slices.DeleteFunc(drafts, func(d *draft) bool { return d.base != nil && d.table.SameContent(d.base) })
	}
	switch {
	case committed != nil && (refusal != nil || len(drafts) > 0):
		// One table already contains the transaction's snapshots, whose ids are unique, but other tables lack its
		// changes. Either the transaction was committed and those tables have changed since, or the snapshots were
		// committed separately. So the outcome is unknown. Reporting a failure would make the client delete files that
		// the table refers to, and reporting success could lose the changes to the other tables.
		return nil, ledger.RefuseBecause(ledger.KindCommitUnknown, refusal,
			"Table %s has the changes of this transaction already and other tables do not have them, or no longer: load the tables to check", committed)
	case refusal != nil:
		return nil, refusal
	}
	return drafts, nil
}

// inTable adds the table's name to a refusal, unless the message already names the table.
func inTable(id Identifier, err error) error {
	var e *ledger.Error
	if !errors.As(err, &e) {
		return err
	}
	switch e.Kind {
	case ledger.KindNoSuchTable, ledger.KindNoSuchNamespace, ledger.KindAlreadyExists:
		return err
	}
	return &ledger.Error{Kind: e.Kind, Message: id.String() + ": " + e.Message, Cause: e.Cause}
}
