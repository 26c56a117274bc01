package history

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// model describes one table or one name. An append succeeds if and only if the table is at the
// expected parent, so a conflict without a cause is a violation too.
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
	// The state is the current snapshot of a table, or 1 if a name exists.
	Init: func() any { return int64(0) },
	Step: func(state, input, _ any) (bool, any) {
		ok, after := step(state.(int64), input.(Operation))
		return ok, after
	},
	DescribeOperation: func(input, _ any) string { return input.(Operation).String() },
	DescribeState:     func(state any) string { return fmt.Sprint(state) },
}

// step reports whether an operation can get its response in a state, and returns the next state.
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
		// An operation with an unknown outcome may take effect at any time after its call, or
		// at the very end.
		if now == from {
			return true, to
		}
		return true, now
	}
}
