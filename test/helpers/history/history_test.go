package history_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/history"
)

// TestSucceeded checks that Succeeded counts only successful operations that began after the given time. The fault tests
// conclude from these counts that a cluster works.
func TestSucceeded(t *testing.T) {
	t.Parallel()
	fault := time.Unix(100, 0)
	before, after := fault.Add(-time.Second), fault.Add(time.Second)
	var h history.History
	for _, op := range []history.Operation{
		{Kind: history.Append, Outcome: history.Done, Called: before},
		{Kind: history.Load, Outcome: history.Done, Called: before},
		{Kind: history.Append, Outcome: history.Refused, Called: after},
		{Kind: history.Create, Outcome: history.Unknown, Called: after},
		{Kind: history.Append, Outcome: history.Done, Called: after},
		{Kind: history.Drop, Outcome: history.Done, Called: after},
		{Kind: history.Load, Outcome: history.Done, Called: after},
	} {
		op.Returned = after.Add(time.Second)
		h.Record(op)
	}
	if writes, reads := h.Succeeded(fault); writes != 2 || reads != 1 {
		t.Errorf("got %d changes and %d reads, want 2 and 1", writes, reads)
	}
}
