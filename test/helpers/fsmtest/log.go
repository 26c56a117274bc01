// Package fsmtest provides a log with a real state machine for tests.
package fsmtest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// Log is a log shared by all nodes of a test. Propose applies a transaction before it
// returns, so all nodes are always up to date.
type Log struct {
	machine *fsm.Machine
	mu      sync.Mutex
	index   uint64
	// Clock returns the steady time in milliseconds. Steady time never jumps or goes back. Default: this machine's time.
	Clock func() uint64
	// ClocksAhead is how far the nodes' clocks have jumped ahead of replicated time, in milliseconds. Replicated time is the cluster's date,
	// which users see.
	ClocksAhead atomic.Int64
}

// NewLog returns a log with a new state machine. Like a new cluster, the log uses the newest command version from the start. The log is closed when
// the test ends.
func NewLog(t testing.TB) *Log {
	t.Helper()
	return NewLogAt(t, command.NewestVersion)
}

// NewLogAt returns a log that uses the given command version, like a cluster with members of an older release.
// Use it only if that version, or the upgrade from it, is the subject of the test.
func NewLogAt(t testing.TB, version uint32) *Log {
	t.Helper()
	machine, err := fsm.Open(fsm.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := machine.Close(); err != nil {
			t.Error(err)
		}
	})
	l := &Log{machine: machine}
	if version > command.FirstVersion {
		l.raiseVersion(t, version)
	}
	return l
}

// Machine returns the state machine.
func (l *Log) Machine() *fsm.Machine { return l.machine }

// Propose applies a transaction.
func (l *Log) Propose(_ context.Context, tx *command.Transaction) (command.Result, error) {
	id := uuid.New()
	tx.Id = id[:]
	if tx.DeadlineMs == 0 {
		tx.DeadlineMs = l.SteadyMs() + 60_000
	}
	return l.apply(&command.Command{Kind: &command.Command_Transaction{Transaction: tx}})
}

func (l *Log) apply(c *command.Command) (command.Result, error) {
	c.TimeMs = l.SteadyMs()
	l.mu.Lock()
	defer l.mu.Unlock()
	inUse, _ := l.machine.CommandVersions()
	data, err := command.Encode(&command.Entry{Commands: []*command.Command{c}}, inUse)
	if err != nil {
		return command.Result{}, err
	}
	l.index++
	responses := l.machine.ApplyBatch([]*raft.Log{{Index: l.index, Term: 1, Type: raft.LogCommand, Data: data}})
	results, ok := responses[0].([]command.Result)
	if !ok || len(results) != 1 {
		return command.Result{}, fmt.Errorf("unexpected answer %v", responses)
	}
	return results[0], nil
}

// RaiseVersion raises the command version of a log from NewLogAt to the newest, as a cluster does when all
// members support it.
func (l *Log) RaiseVersion(t testing.TB) {
	t.Helper()
	l.raiseVersion(t, command.NewestVersion)
}

func (l *Log) raiseVersion(t testing.TB, version uint32) {
	t.Helper()
	raise := &command.RaiseVersion{Version: version}
	if _, err := l.apply(&command.Command{Kind: &command.Command_RaiseVersion{RaiseVersion: raise}}); err != nil {
		t.Fatal(err)
	}
}

// Index returns the index of the last log entry.
func (l *Log) Index() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.index
}

// State returns a view of the current state. The caller must close it.
func (l *Log) State() (*state.View, error) { return l.machine.View() }

// Borrow returns a view of the same state as v, with its command version and history. Closing the new view leaves v open, so a test can serve v's
// state repeatedly to simulate a lagging node.
func Borrow(v *state.View) *state.View {
	borrowed := state.NewView(v.Reader, v.Index, v.TimeMs, nil)
	borrowed.CommandVersion, borrowed.Calendar = v.CommandVersion, v.Calendar
	borrowed.Revision, borrowed.History = v.Revision, v.History
	return borrowed
}

// WaitApplied returns once the log is applied up to index.
func (l *Log) WaitApplied(ctx context.Context, index uint64) error {
	return l.machine.WaitApplied(ctx, index)
}

// NowMs returns the replicated time.
func (l *Log) NowMs() uint64 { return l.Calendar().Time(l.SteadyMs()) }

// Calendar returns the mapping from steady time to replicated time.
func (l *Log) Calendar() calendar.Calendar { return l.machine.Calendar() }

// LeapMs returns the time that the nodes' clocks show after a jump: the replicated time plus ClocksAhead. If ClocksAhead is 0, LeapMs returns
// 0.
func (l *Log) LeapMs() uint64 {
	if by := l.ClocksAhead.Load(); by != 0 {
		return l.NowMs() + uint64(by)
	}
	return 0
}

// Leap makes replicated time jump, as a leader does when it follows a clock jump.
func (l *Log) Leap(t testing.TB, by time.Duration) {
	t.Helper()
	res, err := l.Propose(t.Context(), &command.Transaction{SetTime: &command.SetTime{OffsetMs: l.Calendar().OffsetMs + by.Milliseconds()}})
	if err != nil || res.Outcome != command.Applied {
		t.Fatalf("setting the time: %v, %v", res, err)
	}
}

// SteadyMs returns the steady time.
func (l *Log) SteadyMs() uint64 {
	if l.Clock != nil {
		return l.Clock()
	}
	return uint64(time.Now().UnixMilli())
}

// Put writes a record.
func (l *Log) Put(t testing.TB, key []byte, record proto.Message) {
	t.Helper()
	data, err := state.Encode(record)
	if err != nil {
		t.Fatal(err)
	}
	l.PutBytes(t, key, data)
}

// PutBytes writes raw bytes instead of a record.
func (l *Log) PutBytes(t testing.TB, key, value []byte) {
	t.Helper()
	l.write(t, command.PutValue(key, value))
}

// Delete removes a record.
func (l *Log) Delete(t testing.TB, key []byte) {
	t.Helper()
	l.write(t, command.DeleteKey(key))
}

func (l *Log) write(t testing.TB, write *command.Write) {
	t.Helper()
	res, err := l.Propose(t.Context(), &command.Transaction{Writes: []*command.Write{write}})
	if err != nil || res.Outcome != command.Applied {
		t.Fatalf("writing a record: %v, %v", res, err)
	}
}
