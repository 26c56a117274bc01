package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// This file enforces one rule: if a name had a table or view at the target point in time and has one now, then it has
// one after each transaction of the undo.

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

// keepNamesFilled skips each step that would free a name without restoring the table or view that had this name at the
// target point in time. It reports whether it has skipped a step.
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

// withUndrops returns the steps of the argument next, extended by undrops from the argument later. It adds each
// undrop that restores a name which those steps free, so that both happen in the same transaction.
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
