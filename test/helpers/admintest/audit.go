package admintest

import (
	"context"
	"testing"

	"github.com/floeberg/floeberg/ops/audit"
)

// OpenAuditLog opens the audit log of a node. The end of the test closes it.
func OpenAuditLog(t testing.TB, node string, sinks ...audit.Sink) *audit.Log {
	t.Helper()
	log, err := audit.Open(audit.Options{Node: node, Sinks: sinks})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := log.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return log
}

// FindRecords returns the audit records that match a query.
func FindRecords(t testing.TB, log *audit.Log, q audit.Query, after audit.Position, most int) []audit.Record {
	t.Helper()
	found, err := log.Find(t.Context(), q, after, most)
	if err != nil {
		t.Fatal(err)
	}
	return found.Records
}
