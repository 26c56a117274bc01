package api_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// An undo can't revert a format upgrade, so after the undo's first transaction the table still differs from its target state. This
// difference must not block the undo's second transaction.
func TestWhatAnUndoKeepsDoesNotStopItsNextTransaction(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	l := newLake(t)
	l.create("n.a", "")
	l.create("n.b", "")
	at := l.now()
	const property = `{"action":"set-properties","updates":{"k":"v"}}`
	l.alter("n.a", `{"action":"upgrade-format-version","format-version":3}`, property)
	l.alter("n.b", property)
	for i := range 999 {
		l.create(fmt.Sprint("n.t", i), "")
	}
	req := l.undoOf("n", at)
	for _, want := range [][2]int{{1000, 1}, {1, 0}} {
		if got := apitest.Decode[management.UndoResult](t, l.do(200, "POST", ownPath+"/undo", req)); [2]int{got.Done, got.Left} != want {
			t.Fatalf("%+v, want %v", got, want)
		}
	}
}
