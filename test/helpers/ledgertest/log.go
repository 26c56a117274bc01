// Package ledgertest provides a ledger.Log for tests, backed by one real state machine.
package ledgertest

import (
	"context"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

// Log implements ledger.Log. All nodes of a test share it, so no node ever lags.
type Log struct{ *fsmtest.Log }

// NewLog returns a log that is closed when the test ends.
func NewLog(t testing.TB) Log {
	t.Helper()
	return Log{fsmtest.NewLog(t)}
}

// NewLogAt returns a log that uses the given command version; see fsmtest.NewLogAt.
func NewLogAt(t testing.TB, version uint32) Log {
	t.Helper()
	return Log{fsmtest.NewLogAt(t, version)}
}

// View returns the current state, regardless of the requested consistency level.
func (l Log) View(context.Context, cluster.Consistency, time.Duration) (*state.View, error) {
	return l.State()
}
