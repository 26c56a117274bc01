package apitest

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/authorizer"
	"github.com/floeberg/floeberg/fsm/state"
)

// NewAuthorizer returns an authorizer that reads its policies from the state. The parameter view is a function that returns the state.
func NewAuthorizer(t testing.TB, view func() (*state.View, error)) *authorizer.Authorizer {
	t.Helper()
	states := func(context.Context) (*state.View, error) { return view() }
	j, err := authorizer.New(authorizer.Options{
		Local: states, MonotonicView: states, Current: states, DefaultWarehouse: func() string { return "default" },
		NowMs:  func() uint64 { return uint64(time.Now().UnixMilli()) },
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	return j
}

// ReadyMade returns an authorizer for an empty state, in which only the built-in policies apply.
func ReadyMade(t testing.TB) *authorizer.Authorizer {
	t.Helper()
	return NewAuthorizer(t, func() (*state.View, error) { return state.NewView(nothing{}, 1, 1, nil), nil })
}

// nothing is an empty state.
type nothing struct{}

func (nothing) Get([]byte) (state.Value, bool, error)                     { return state.Value{}, false, nil }
func (nothing) Scan(state.KeyRange, func([]byte, state.Value) bool) error { return nil }
