package folders

import (
	"bytes"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// RemainsKey is state.RemainsKey for any spelling of a canonical directory.
func RemainsKey(directory string, tableID []byte) []byte {
	return state.RemainsKey(indexed(directory), tableID)
}

// requireNoRemains refuses a canonical directory or file if another table than own has left files at, above or below it, and one of
// today's masks or filters would restrict the caller on that table.
func (x *Index) requireNoRemains(location string, own []byte) error {
	v, directory := x.plan.View, indexed(location)
	if none, err := v.Empty(state.SpaceRange(state.SpaceRemains)); err == nil && none {
		return nil
	}
	around := []state.KeyRange{state.PurgesBelow(directory)}
	root, _ := x.wh.rootOf(directory)
	for _, above := range storage.Ancestors(root, directory) {
		around = append(around, state.PurgesAt(above))
	}
	for _, keys := range around {
		for e, err := range state.All[state.Remains](v, state.RemainsIn(keys)) {
			if err != nil {
				return ledger.Unreadable(err)
			}
			if id, _ := state.PurgeTaskID(e.Key); bytes.Equal(id, own) {
				continue
			}
			if err := x.requireUnrestricted(e.Record, location); err != nil {
				return err
			}
		}
	}
	return nil
}

// requireUnrestricted does not name the table, which may be hidden from the caller.
func (x *Index) requireUnrestricted(left *state.Remains, location string) error {
	rules, err := x.plan.View.RulesOver(state.RuleScope{Warehouse: left.Warehouse, Namespace: left.Namespace, Entry: left.Name})
	if err != nil {
		return ledger.Unreadable(err)
	}
	for _, rule := range rules {
		if slices.Contains(left.Columns, iceberg.FoldName(rule.Column)) && (x.may == nil || !x.may.IsExemptFrom(rule)) {
			return ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: a table has left files at, above or below %q, and its mask or filter restricts you; "+
				"choose another location, or ask a writer who is exempt", usertext.Excerpt(location))
		}
	}
	return nil
}
