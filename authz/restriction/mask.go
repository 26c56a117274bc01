package restriction

import (
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Action is a mask: how a reader must change a column's values. The names are those of the
// Iceberg REST protocol.
type Action string

// The actions.
const (
	// ReplaceWithNull replaces all values with null.
	ReplaceWithNull Action = "replace-with-null"
	// MaskToFixedValue replaces all values with a constant that depends on the column's type.
	MaskToFixedValue Action = "mask-to-fixed-value"
	// MaskAlphanum replaces letters and digits, and keeps some punctuation.
	MaskAlphanum Action = "mask-alphanum"
	// ShowFirst4 and ShowLast4 keep four characters and apply MaskAlphanum to the others.
	ShowFirst4 Action = "show-first-4"
	ShowLast4  Action = "show-last-4"
	// TruncateToYear and TruncateToMonth reduce the precision of times.
	TruncateToYear  Action = "truncate-to-year"
	TruncateToMonth Action = "truncate-to-month"
	// SHA256Global replaces a value with a hash that is equal everywhere.
	SHA256Global Action = "sha-256-global"
	// SHA256QueryLocal replaces a value with a hash that differs between queries.
	SHA256QueryLocal Action = "sha-256-query-local"
)

// nextStricter maps each action to the next stricter one. An action is stricter than another if its output can be computed from the other's output.
var nextStricter = map[Action]Action{
	ReplaceWithNull:  "",
	MaskToFixedValue: ReplaceWithNull,
	MaskAlphanum:     MaskToFixedValue,
	ShowFirst4:       MaskAlphanum,
	ShowLast4:        MaskAlphanum,
	TruncateToYear:   MaskToFixedValue,
	TruncateToMonth:  TruncateToYear,
	SHA256QueryLocal: MaskToFixedValue,
	SHA256Global:     SHA256QueryLocal,
}

// Actions returns all actions, sorted by name.
func Actions() []Action {
	out := make([]Action, 0, len(nextStricter))
	for a := range nextStricter {
		out = append(out, a)
	}
	slices.Sort(out)
	return out
}

// ActionNames is Actions as text.
func ActionNames() (names []string) {
	for _, a := range Actions() {
		names = append(names, string(a))
	}
	return names
}

// Strictest combines two actions. It returns the least strict action that is at least as strict as both a and b.
func Strictest(a, b Action) Action {
	for ; ; a = nextStricter[a] {
		for at := b; at != ""; at = nextStricter[at] {
			if at == a {
				return a
			}
		}
	}
}

// checkColumn returns an error if readers can't apply the action to a column.
func (a Action) checkColumn(c types.Column) error {
	for _, t := range c.Types {
		if !a.supportsType(t.Kind) {
			return fmt.Errorf("%s does not fit columns of type %s; %s and %s fit all types", a, t, MaskToFixedValue, ReplaceWithNull)
		}
	}
	return nil
}

// fitting returns the action itself if readers can apply it to the column. Otherwise it returns the first stricter action that they can apply.
func (a Action) fitting(c types.Column) Action {
	for a.checkColumn(c) != nil {
		a = nextStricter[a]
	}
	return a
}

func (a Action) supportsType(k types.Kind) bool {
	switch a {
	case MaskAlphanum, ShowFirst4, ShowLast4:
		return k == types.KindString
	case TruncateToYear, TruncateToMonth:
		switch k {
		case types.KindDate, types.KindTimestamp, types.KindTimestamptz, types.KindTimestampNs, types.KindTimestamptzNs:
			return true
		}
		return false
	case SHA256Global, SHA256QueryLocal:
		switch k {
		case types.KindString, types.KindInt, types.KindLong, types.KindBinary:
			return true
		}
		return false
	}
	return true
}

// forColumn returns the action for a column. A required column can't be null, so it gets a fixed value instead. A fixed value
// reveals no more than null does.
func (a Action) forColumn(c types.Column) Action {
	if a == ReplaceWithNull && c.Required {
		return MaskToFixedValue
	}
	return a
}
