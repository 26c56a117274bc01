package audit_test

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/floeberg/floeberg/ops/audit"
)

// This test counts allocations, so it is not parallel.
func TestSearchByCallerParsesFewLines(t *testing.T) {
	file, err := audit.OpenFile(audit.FileOptions{Path: filepath.Join(t.TempDir(), "audit.jsonl"), Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{file}, OnFailure: audit.Refuse, Recent: 5})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close(context.Background()) })
	const others = 1000
	records := []audit.Record{{Principal: "oidc:https://idp#7", PrincipalName: "ann@example.com"}, {Principal: "owner"}, {Principal: "owner", KeyID: "rotated"}, {Principal: `corp\jörg`}}
	for _, r := range append(records, make([]audit.Record, others)...) {
		r.Event, r.Decision = audit.Decision, audit.Allow
		log.Add(r)
	}
	if err := log.AddBefore(t.Context(), audit.Record{Event: audit.Decision}); err != nil {
		t.Fatal(err)
	}
	find := func(q audit.Query, want int) {
		if found, err := log.Find(t.Context(), q, audit.Position{}, 10); err != nil || len(found.Records) != want {
			t.Fatalf("%+v: %+v, %v", q, found, err)
		}
	}
	find(audit.Query{Caller: "oidc:https://idp#7"}, 1)
	find(audit.Query{Caller: "Ann@EXAMPLE.com"}, 1)
	find(audit.Query{Caller: "rotated", KeyOwner: "owner"}, 2)
	find(audit.Query{Caller: `corp\jörg`}, 1)
	if n := testing.AllocsPerRun(1, func() { find(audit.Query{Caller: "ann@example.com"}, 1) }); n > others {
		t.Errorf("%v allocations for %d lines", n, others)
	}
}
