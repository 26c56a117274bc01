package tasks_test

import (
	"context"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/tasks"
)

func TestSuccessorEndsALease(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		results := make(chan [2]error, 1)
		n := s.node("n1", kind(func(ctx context.Context, a *tasks.Attempt) error {
			step := func(context.Context) error { return nil }
			before := a.Guard(ctx, step)
			s.log.Put(t, state.ClusterKey(), &state.Cluster{Id: "old", Successor: &state.Successor{Id: "new"}})
			after := a.Guard(ctx, step)
			select {
			case results <- [2]error{before, after}:
			default:
			}
			return after
		})).start()
		n.add(&state.Task{Kind: "test"})
		if got := <-results; got[0] != nil || got[1] == nil {
			t.Errorf("a step before the successor: %v; after it: %v", got[0], got[1])
		}
	})
}
