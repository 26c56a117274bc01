package warehouse

import (
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Delete deletes an empty warehouse with its policies and their history, and returns the log
// index of the deletion. It deletes no files in the object store.
func (w *Warehouses) Delete(ctx context.Context, ch ledger.Change, name string, wanted *uint64) (uint64, error) {
	res, err := w.ledger.Transact(ctx, ch.In(name).On(state.WarehouseKey(name)), func(_ context.Context, p *ledger.Plan) error {
		v := p.View
		rec, generation, err := find(v, name)
		if err != nil {
			return err
		}
		if err := checkGeneration(name, wanted, generation); err != nil {
			return err
		}
		if fromSettings(rec) {
			return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: warehouse %s comes from the nodes' settings and can't be deleted", name)
		}
		key, inside := state.WarehouseKey(name), state.NamespacesOf(name)
		empty, err := v.Empty(inside)
		if err != nil {
			return ledger.Unreadable(err)
		}
		if !empty {
			return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: warehouse %s is not empty; drop its namespaces first", name)
		}
		p.Require(command.KeyUnchanged(key, generation), command.RangeEmpty(inside.Start, inside.End))
		if err := checkPurges(v, p, rootsOf(rec)); err != nil {
			return err
		}
		if err := checkWaitingPurges(v, name, rootsOf(rec), nil); err != nil {
			return err
		}
		if err := requireNoChange(p); err != nil {
			return err
		}
		if err := forgetDropped(p, rec); err != nil {
			return err
		}
		deletePolicies(p, name)
		p.Write(command.DeleteKeys(state.GrantCountKey(name), state.GrantsOf(name).End))
		p.Write(command.DeleteKeys(state.RulesMarkKey(name), state.RuleScope{Warehouse: name}.Tree().End))
		labels := state.LabelsIn(name)
		p.Write(command.DeleteKeys(labels.Start, labels.End))
		p.Write(command.DeleteKey(key), command.DeleteKey(state.WarehouseCreatedKey(name)), command.DeleteKey(state.UnownedFilesKey(name)))
		p.Event(&state.Event{Kind: "warehouse.delete", Warehouse: name})
		return nil
	})
	return res.Index, err
}
