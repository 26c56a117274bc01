package audit_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestARecordKeepsAllThatItHas(t *testing.T) {
	t.Parallel()
	sink, c := &testSink{}, newClock()
	log := open(t, audit.Options{Sinks: []audit.Sink{sink}, OnFailure: audit.Refuse, Now: c.Now})
	want := audit.Record{
		Event: audit.Decision, RequestID: "r-1", Principal: "key-1", PrincipalName: "etl", PrincipalType: "service", Tenant: "acme", Groups: []string{"writer", "eu"},
		Source: "2001:db8::1", Action: "CommitTable", Resource: &audit.Resource{Kind: "Table", Warehouse: "w", Namespace: []string{"a.b", "c"}, Name: "t"},
		Operation: "RotateKey", Object: &audit.Resource{Kind: audit.KindKey, Name: "etl", ID: "key-1"}, To: &audit.Resource{Kind: audit.KindKey, ID: "key-2"},
		Decision: audit.Allow, Reason: "why", Policies: []string{"p0", "p1"}, PolicyVersion: "7", Context: json.RawMessage(`{"time":12,"tags":["x",true,null]}`),
		Status: 200, Error: "SomeException", Index: 99, Count: 3,
	}
	if err := log.AddBefore(t.Context(), want); err != nil {
		t.Fatal(err)
	}
	sink.mu.Lock()
	raw := sink.lines[1]
	sink.mu.Unlock()
	got := parse(t, raw)
	want.Time, want.Node = c.Now().Add(1), "n1" // the previous record already has the clock's exact time
	if diff := cmp.Diff(want, got.Record); diff != "" {
		t.Errorf("written (-) and read (+):\n%s", diff)
	}
	if got.Seq != 2 {
		t.Errorf("the second record is number %d", got.Seq)
	}
}

// Untrusted input is escaped, so that a record stays on one line and its special characters are visible.
func TestNothingBreaksOutOfALine(t *testing.T) {
	t.Parallel()
	sink := &testSink{}
	log := open(t, audit.Options{Sinks: []audit.Sink{sink}, OnFailure: audit.Refuse})
	hostile := []string{
		"a\nb", "a\r\nb", "\x1b[2Jgone", "quote\"and\\", "\u202eesrever", "zero\u200bwidth", "\u2028line", "\x00", "\x7f\u0085", "\xff\xfe", "</script>",
		strings.Repeat("long", 10_000), strings.Repeat("\x00", 10_000), strings.Repeat("\x80", 600), strings.Repeat("ж", 600), "\U000e0001tag",
	}
	for _, text := range hostile {
		r := audit.Record{Event: audit.Decision, Principal: text, Tenant: text, Groups: []string{text}, Resource: &audit.Resource{Kind: "Table", Namespace: []string{text}, Name: text}}
		if err := log.AddBefore(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	if err := log.AddBefore(t.Context(), audit.Record{Event: audit.Decision, Groups: slices.Repeat([]string{strings.Repeat("\x00", 1000)}, 1000)}); err != nil {
		t.Fatal(err)
	}
	sink.mu.Lock()
	defer sink.mu.Unlock()
	if len(sink.lines) != len(hostile)+2 {
		t.Fatalf("%d lines of %d records", len(sink.lines), len(hostile)+2)
	}
	for i, raw := range sink.lines {
		if len(raw) > audit.MaxLine {
			t.Errorf("a line of %d bytes", len(raw))
		}
		line := parse(t, raw)
		for _, r := range raw {
			if r < ' ' || r == 0x7f || r == 0x85 || r != '…' && r >= 0x200b && r <= 0x202e || r == 0xFFFD || r == 0xE0001 {
				t.Errorf("%.60q holds %U as it is", raw, r)
			}
		}
		if i > 0 && i <= len(hostile) && len(hostile[i-1]) < 512 && hostile[i-1] != "\xff\xfe" && line.Principal != hostile[i-1] {
			t.Errorf("%q came back as %q", hostile[i-1], line.Principal)
		}
	}
}

func TestContextThatIsNoneIsLeftOut(t *testing.T) {
	t.Parallel()
	sink := &testSink{}
	log := open(t, audit.Options{Sinks: []audit.Sink{sink}, OnFailure: audit.Refuse})
	for i, context := range []string{`{`, `[]`, `"x"`, `{"a":"` + strings.Repeat("x", 5000) + `"}`, strings.Repeat(`{"a":`, 200)} {
		if err := log.AddBefore(t.Context(), audit.Record{Event: audit.Decision, Context: json.RawMessage(context)}); err != nil {
			t.Fatal(err)
		}
		sink.mu.Lock()
		if got := string(parse(t, sink.lines[i+1]).Context); got != `{"omitted":true}` {
			t.Errorf("%.20s: %s", context, got)
		}
		sink.mu.Unlock()
	}
}

// A change waits until its audit record is written, and is refused while a sink can't write.
func TestRefuse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		sink := &testSink{}
		var refused, lost atomic.Int64
		log := open(t, audit.Options{
			Sinks: []audit.Sink{sink}, OnFailure: audit.Refuse, Timeout: 10 * time.Second,
			Observer: audit.Observer{Refused: func() { refused.Add(1) }, Lost: func(_ string, n uint64) { lost.Add(int64(n)) }},
		})
		change := audit.Record{Event: audit.Decision, Decision: audit.Allow}
		if err := log.AddBefore(t.Context(), change); err != nil {
			t.Fatal(err)
		}
		sink.setFail(true)
		log.Add(audit.Record{Event: audit.Decision, Decision: audit.Deny})
		await.True(t, "the failure to be noticed", func() bool { return len(problems(log)) == 1 })
		if err := log.AddBefore(t.Context(), change); !errors.Is(err, audit.ErrUnavailable) || !errors.Is(err, errTrial) {
			t.Fatalf("got %v", err)
		}
		if refused.Load() != 1 {
			t.Errorf("%d were counted as refused", refused.Load())
		}
		sink.setFail(false)
		await.True(t, "the sink to be well again", func() bool { return len(problems(log)) == 0 })
		if err := log.AddBefore(t.Context(), change); err != nil {
			t.Fatal(err)
		}
		// No record was lost during the outage, not even those of the refused changes.
		if diff := cmp.Diff([]audit.Event{audit.Begin, audit.Decision, audit.Decision, audit.Decision, audit.Decision}, sink.events(t)); diff != "" || lost.Load() != 0 {
			t.Errorf("%d lost; wanted (-), got (+):\n%s", lost.Load(), diff)
		}
	})
}

// A hanging sink never blocks a read, and blocks a change only until a timeout.
func TestASinkThatHangs(t *testing.T) {
	t.Parallel()
	for _, way := range []audit.OnFailure{audit.Refuse, audit.Count} {
		t.Run(string(way), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				sink := &testSink{hold: make(chan struct{})}
				well := &testSink{}
				var lost atomic.Int64
				log := open(t, audit.Options{
					Sinks: []audit.Sink{well, sink}, OnFailure: way, Timeout: time.Millisecond,
					Observer: audit.Observer{Lost: func(_ string, n uint64) { lost.Add(int64(n)) }},
				})
				err := log.AddBefore(t.Context(), audit.Record{Event: audit.Decision})
				if (way == audit.Refuse) != errors.Is(err, audit.ErrUnavailable) {
					t.Errorf("got %v", err)
				}
				const many = 20_000 // more than the queue holds
				for range many {
					log.Add(audit.Record{Event: audit.Decision, Decision: audit.Deny})
				}
				if lost.Load() == 0 {
					t.Error("nothing was lost, or not counted")
				}
				await.True(t, "the hanging write to be noticed", func() bool { return len(problems(log)) == 1 })
				close(sink.hold)
				await.True(t, "the sink to be well again", func() bool {
					s := log.Status()
					return len(problems(log)) == 0 && s[0].Waiting+s[1].Waiting == 0
				})
				log.Add(audit.Record{Event: audit.Outcome})
				await.True(t, "the record of what was lost", func() bool {
					events := sink.events(t)
					return slices.Contains(events, audit.Lost) && slices.Contains(events, audit.Outcome)
				})
				// The hash chain is unbroken, and reports the number of dropped records.
				told := uint64(0)
				sink.mu.Lock()
				for i, raw := range sink.lines {
					line := parse(t, raw)
					if line.Seq != uint64(i+1) {
						t.Fatalf("line %d has number %d", i+1, line.Seq)
					}
					if line.Event == audit.Lost {
						told += line.Count
					}
				}
				sink.mu.Unlock()
				status := log.Status()
				if told != status[1].Lost {
					t.Errorf("%d are told as lost, %d were", told, status[1].Lost)
				}
				if n := uint64(lost.Load()); n != status[0].Lost+status[1].Lost {
					t.Errorf("%d were counted, %d were lost", n, status[0].Lost+status[1].Lost)
				}
			})
		})
	}
}

func TestSlowDiskRefusesNoChange(t *testing.T) {
	t.Parallel()
	for _, withdrawn := range []error{nil, errTrial} {
		synctest.Test(t, func(t *testing.T) {
			sink := &testSink{hold: make(chan struct{})}
			log := open(t, audit.Options{Sinks: []audit.Sink{sink}, OnFailure: audit.Refuse, Withdrawn: func() error { return withdrawn }})
			time.AfterFunc(8*time.Second, func() { close(sink.hold) })
			result := make(chan error)
			time.AfterFunc(2*time.Second, func() { result <- log.AddBefore(t.Context(), audit.Record{Event: audit.Decision}) })
			if err := <-result; !errors.Is(err, withdrawn) {
				t.Errorf("got %v, want %v", err, withdrawn)
			}
			if err := log.Close(t.Context()); err != nil || !slices.Contains(sink.events(t), audit.Decision) {
				t.Errorf("closing: %v, with the records %v", err, sink.events(t))
			}
		})
	}
}

// A caller stops waiting for its record when its request is canceled.
func TestEnsureEndsWithItsRequest(t *testing.T) {
	t.Parallel()
	sink := &testSink{hold: make(chan struct{})}
	log := open(t, audit.Options{Sinks: []audit.Sink{sink}, OnFailure: audit.Refuse, Timeout: time.Hour})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := log.AddBefore(ctx, audit.Record{Event: audit.Decision}); !errors.Is(err, audit.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
	close(sink.hold)
}

// A sink that hangs forever does not block the node's shutdown.
func TestCloseLeavesAHangingSinkBehind(t *testing.T) {
	t.Parallel()
	sink := &testSink{hold: make(chan struct{}), inside: make(chan struct{}, 1)}
	defer close(sink.hold)
	log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{sink}})
	if err != nil {
		t.Fatal(err)
	}
	<-sink.inside
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := log.Close(ctx); err == nil {
		t.Error("a sink that took nothing was closed without a word")
	}
	log.Add(audit.Record{Event: audit.Decision}) // Add after Close is harmless
	if err := log.AddBefore(t.Context(), audit.Record{}); err != nil {
		t.Errorf("counting goes on: %v", err)
	}
}

// Authentication failures are combined, so that a client can't flood the log. Every failure is still counted.
func TestFailuresAreTakenTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		sink, c := &testSink{}, newClock()
		log := open(t, audit.Options{Sinks: []audit.Sink{sink}, Now: c.Now, OnFailure: audit.Refuse})
		total := 0
		fail := func(source, reason string, n int) {
			for range n {
				total++
				log.AddFailure(audit.Record{Source: source, Reason: reason})
			}
		}
		fail("10.0.0.1", "unknown", 500)
		fail("10.0.0.1", "missing", 3)
		for i := range 300 { // many addresses of one network count as one source
			fail(fmt.Sprintf("2001:db8::%x", i), "unknown", 2)
		}
		for i := range 5000 {
			fail(fmt.Sprintf("10.1.%d.%d", i/250, i%250), "unknown", 1)
		}
		c.advance(2 * time.Minute)
		await.True(t, "all failures to be on record", func() bool {
			told := uint64(0)
			sink.mu.Lock()
			defer sink.mu.Unlock()
			for _, raw := range sink.lines {
				if line := parse(t, raw); line.Event == audit.Authentication {
					told += max(line.Count, 1)
				}
			}
			return told == uint64(total)
		})
		sink.mu.Lock()
		written := len(sink.lines)
		sink.mu.Unlock()
		if written > 2000 {
			t.Errorf("%d records of %d failures", written, total)
		}
	})
}

func BenchmarkAdd(b *testing.B) {
	log := open(b, audit.Options{Sinks: []audit.Sink{openFile(b, b.TempDir(), newClock())}})
	r := audit.Record{
		Event: audit.Decision, RequestID: "0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99", Principal: "key-1", PrincipalName: "etl", Tenant: "acme", Groups: []string{"writer"},
		Source: "10.0.0.1", Action: "CommitTable", Resource: &audit.Resource{Kind: "Table", Warehouse: "w", Namespace: []string{"a", "b"}, Name: "t"}, Decision: audit.Allow,
	}
	b.ReportAllocs()
	for b.Loop() {
		log.Add(r)
	}
}

// BenchmarkEnsure measures how long a change waits for its audit record to be written.
func BenchmarkEnsure(b *testing.B) {
	log := open(b, audit.Options{Sinks: []audit.Sink{openFile(b, b.TempDir(), newClock())}, OnFailure: audit.Refuse})
	r := audit.Record{
		Event: audit.Decision, RequestID: "0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99", Principal: "key-1", PrincipalName: "etl", Tenant: "acme", Groups: []string{"writer"},
		Source: "10.0.0.1", Action: "CommitTable", Resource: &audit.Resource{Kind: "Table", Warehouse: "w", Namespace: []string{"a", "b"}, Name: "t"}, Decision: audit.Allow,
	}
	b.ReportAllocs()
	for b.Loop() {
		if err := log.AddBefore(b.Context(), r); err != nil {
			b.Fatal(err)
		}
	}
}

// The log combines authentication failures by API key. A combined record counts only the failures of its own key.
func TestFailuresAreCombinedByKey(t *testing.T) {
	t.Parallel()
	log, err := audit.Open(audit.Options{Node: "n1"})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]uint64{"key-1": 30, "key-2": 15}
	for key, n := range want {
		for range n {
			log.AddFailure(audit.Record{Source: "10.0.0.1", Reason: "revoked", KeyID: key})
		}
	}
	if err := log.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	for key, n := range want {
		found, err := log.Find(t.Context(), audit.Query{Caller: key}, audit.Position{}, 100)
		if err != nil {
			t.Fatal(err)
		}
		counted := uint64(0)
		for _, r := range found.Records {
			counted += max(r.Count, 1)
		}
		if counted != n {
			t.Errorf("%s: %d failures, want %d", key, counted, n)
		}
	}
}
