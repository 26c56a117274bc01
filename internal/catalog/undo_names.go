package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// This file enforces one rule: an undo never leaves a name empty, even between two of its transactions, if the name has a table or
// view now and also had one at the target point in time.

// nameOf returns a path as the key of a map.
func nameOf(p Path) string { return string(state.NamespaceKey("", p)) }

// fills reports whether the step puts a table or view under a name, by an undrop or a rename.
func (s *UndoStep) fills() bool { return s.Kind != NamespaceObject && (s.Undrops() || s.Renames()) }

// vacatedBy returns the table and view names that the steps free by a drop or a rename.
func vacatedBy(steps []*UndoStep) map[string]bool {
	vacated := map[string]bool{}
	for _, s := range steps {
		if s.vacates() {
			vacated[nameOf(s.Today)] = true
		}
	}
	return vacated
}

// keepNamesFilled skips the steps that would leave a name empty. A step is skipped if it frees a name that had a table or view at the
// target point in time, and no other step brings that object back. The result is true if a step was skipped.
func (f *finder) keepNamesFilled(possible []*UndoStep) (found bool, err error) {
	filled := map[string]bool{}
	for _, s := range possible {
		if s.fills() {
			filled[nameOf(s.Then)] = true
		}
	}
	for _, s := range possible {
		if !s.vacates() || filled[nameOf(s.Today)] {
			continue
		}
		for _, kind := range []ObjectKind{TableObject, ViewObject} {
			earlier, err := findObject(f.then, f.wh.Name, kind, s.Today)
			if err != nil {
				return false, err
			}
			if earlier != nil {
				s.Skipped, found = "The table or view that had the name "+s.Today.String()+" does not come back", true
			}
		}
	}
	return found, nil
}

// withUndrops adds undrops to the steps of the next transaction. The parameter next has those steps, and the parameter later has the remaining
// ones. If a step in next frees a name, withUndrops adds the undrop that restores this name, so that both happen in the same transaction.
func withUndrops(next, later []*UndoStep) []*UndoStep {
	vacated := vacatedBy(next)
	for _, s := range later {
		// All renames must be in the same transaction.
		if s.Renames() && vacated[nameOf(s.Then)] {
			renames := slices.DeleteFunc(slices.Clone(later), func(s *UndoStep) bool { return s.phase() > renaming })
			return withUndrops(slices.Concat(next, renames), later[len(renames):])
		}
	}
	return slices.Concat(next, slices.DeleteFunc(slices.Clone(later), func(s *UndoStep) bool { return !s.fills() || !vacated[nameOf(s.Then)] }))
}
