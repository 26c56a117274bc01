package state_test

import (
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

func TestGoldenKeysOfProblems(t *testing.T) {
	t.Parallel()
	for kind, want := range map[state.ProblemKind]string{state.ProblemDamaged: "\x58\x01id", state.ProblemStuck: "\x58\x02id", state.ProblemRetrying: "\x58\x03id"} {
		if got := state.TableProblemKey(kind, []byte("id")); string(got) != want || string(state.TableIDInProblem(got)) != "id" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
