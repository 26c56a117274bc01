package audit_test

import (
	"os"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/ops/audit"
)

// A change that a killed process has allowed may have been made. The next process lists it once, with an unknown outcome.
func TestChangesOfAKilledProcess(t *testing.T) {
	t.Parallel()
	dir, c := t.TempDir(), newClock()
	log := open(t, audit.Options{Sinks: []audit.Sink{openFile(t, dir, c)}, Now: c.Now, OnFailure: audit.Refuse})
	drop := func(event audit.Event, table string) audit.Record {
		r := audit.Record{Event: event, RequestID: "same", Principal: "thief", Operation: "DropTable", Object: &audit.Resource{Kind: "Table", Namespace: []string{"sales"}, Name: table}}
		if event == audit.Decision {
			r.Decision = audit.Allow
		} else {
			r.Status = 204
		}
		return r
	}
	for _, r := range []audit.Record{
		drop(audit.Decision, "done"), drop(audit.Outcome, "done"), drop(audit.Decision, ""), drop(audit.Decision, "open"), drop(audit.Decision, "open"),
		{Event: audit.Decision, Decision: audit.Allow, Action: "ReadAudit"},
	} {
		if err := log.AddBefore(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	killed := t.TempDir()
	if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		next := open(t, audit.Options{Sinks: []audit.Sink{openFile(t, killed, c)}, Now: c.Now})
		var got []string
		for _, r := range find(t, next, audit.Query{Caller: "thief", Changes: true}, audit.Position{}, 10) {
			got = append(got, r.Object.Name+" "+r.Result())
		}
		if want := []string{"open 500 CommitStateUnknownException node_killed", "done 204"}; !slices.Equal(got, want) {
			t.Errorf("the changes are %q, want %q", got, want)
		}
		if err := next.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}
