package history

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// model describes one table or one name. An append succeeds if and only if its parent is the table's current snapshot, so
// a spurious conflict is a violation too.
var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		by := map[string][]porcupine.Operation{}
		for _, op := range history {
			entity := op.Input.(Operation).Entity
			by[entity] = append(by[entity], op)
		}
		var parts [][]porcupine.Operation
		for _, part := range by {
			parts = append(parts, part)
		}
		return parts
	},
	// For a table, the state is the id of its current snapshot. For a name, the state is 1 if the name exists, and
	// otherwise 0.
	Init: func() any { return int64(0) },
	Step: func(state, input, _ any) (bool, any) {
		ok, after := step(state.(int64), input.(Operation))
		return ok, after
	},
	DescribeOperation: func(input, _ any) string { return input.(Operation).String() },
	DescribeState:     func(state any) string { return fmt.Sprint(state) },
}

// step reports whether an operation's recorded response is valid in the given state, and returns the next state.
func step(now int64, op Operation) (ok bool, after int64) {
	switch op.Kind {
	case Load:
		return op.Current == now, now
	case Look:
		return (op.Outcome == Done) == (now == 1), now
	}
	from, to := op.Parent, op.ID
	switch op.Kind {
	case Create:
		from, to = 0, 1
	case Drop:
		from, to = 1, 0
	}
	switch op.Outcome {
	case Done:
		return now == from, to
	case Refused:
		return now != from, now
	default:
		// An operation with an unknown outcome may take effect at any time after its call, even after all other
		// operations.
		if now == from {
			return true, to
		}
		return true, now
	}
}
