package fsm_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
)

// writeStream returns a transaction that stores a snapshot stream in the state, in two pieces.
func writeStream(n uint64, stream []byte) *command.Transaction {
	cut := len(stream) / 3
	return transaction(n, put("stream 1", string(stream[:cut])), put("stream 2", string(stream[cut:])))
}

func restoreTransaction(n uint64, parts ...any) *command.Transaction {
	tx := transaction(n, parts...)
	tx.Restore = &command.Restore{Stream: rangeOf("stream", "streams")}
	return tx
}

// A restore replaces the whole state, except for the records that the log itself needs. The writes and events of the
// restore's transaction are applied afterwards.
func TestRestoreByEntry(t *testing.T) {
	t.Parallel()
	theirs := machineWithHistory(t, "their cluster")
	stream := dump(t, theirs)
	m := open(t, vfs.NewMem())
	applyTransaction(t, m, 1, 5_000, transaction(100, put("mine", "1"), event("mine")))
	applyTransaction(t, m, 2, 5_000, writeStream(101, stream))

	before, err := m.View()
	if err != nil {
		t.Fatal(err)
	}
	defer before.Close()
	got := applyTransaction(t, m, 3, 5_001, restoreTransaction(102, put("mine", "again"), event("restored")))
	if got.Outcome != command.Applied || got.Index != 3 || got.Revision < 1<<32+3 { // TestModel checks the exact skip.
		t.Fatalf("got %+v", got)
	}
	want := contents(t, theirs)
	delete(want, "b") // it has expired
	want["mine"] = fmt.Sprint("again@", got.Revision)
	if diff := cmp.Diff(want, contents(t, m)); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
	if _, ok := viewContents(t, before)["stream 1"]; !ok {
		t.Error("a view of the old state has changed")
	}
	verify(t, m)
	if index, term := m.Applied(); index != 3 || term != 1 {
		t.Errorf("applied is %d in term %d", index, term)
	}
	if ms := m.TimeMs(); ms != 5_001 {
		t.Errorf("time went to %d", ms)
	}
	v, err := m.View()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	if rec, ok, err := v.Cluster(); err != nil || !ok || rec.GetId() != "their cluster" {
		t.Errorf("the cluster is %v, %v, %v", rec, ok, err)
	}

	// Duplicates of earlier transactions, and of the restore itself, get their original results.
	if again := applyTransaction(t, m, 4, 5_002, restoreTransaction(102)); again != got {
		t.Errorf("a copy got %+v instead of %+v", again, got)
	}
	if again := applyTransaction(t, m, 5, 5_002, transaction(100, put("mine", "1"))); again.Index != 1 {
		t.Errorf("a copy of a transaction from before was decided anew: %+v", again)
	}
	applyTransaction(t, m, 6, 5_003, transaction(103, atRevision("mine", got.Revision), put("mine", "goes on")))
	if next := contents(t, m)["mine"]; next != fmt.Sprint("goes on@", got.Revision+1) {
		t.Errorf("the next write: %s", next)
	}
	verify(t, m)
}

// An invalid restore is rejected deterministically on every node, and changes nothing.
func TestRestoreByEntryRefused(t *testing.T) {
	t.Parallel()
	stream := dump(t, machineWithHistory(t, "c"))
	flipped := bytes.Clone(stream)
	flipped[len(flipped)-40] ^= 1
	for name, broken := range map[string][]byte{
		"nothing": {}, "cut short": stream[:len(stream)-1], "flipped": flipped, "more": append(bytes.Clone(stream), 0), "no snapshot": []byte("something else altogether"),
	} {
		m := open(t, vfs.NewMem())
		applyTransaction(t, m, 1, 1, writeStream(1, broken))
		want := contents(t, m)
		got := applyTransaction(t, m, 2, 2, restoreTransaction(2, put("a", "1")))
		if got.Outcome != command.Rejected || got.Failed != command.Malformed {
			t.Errorf("%s: %+v", name, got)
		}
		if diff := cmp.Diff(want, contents(t, m)); diff != "" {
			t.Errorf("%s: (-want +got)\n%s", name, diff)
		}
		verify(t, m)
	}

	m := open(t, vfs.NewMem())
	applyTransaction(t, m, 1, 1, writeStream(101, stream))
	if got := applyTransaction(t, m, 2, 2, restoreTransaction(3)); got.Failed != command.Malformed {
		t.Errorf("a snapshot that knows what comes after it: %+v", got)
	}
	if got := applyTransaction(t, m, 3, 2, restoreTransaction(102, present("missing"))); got.Outcome != command.Rejected || got.Failed != 0 {
		t.Errorf("a precondition that does not hold: %+v", got)
	}
	// A restore that shares its entry with another command is malformed. Only a faulty proposer could write such an entry.
	logs := []*raft.Log{{Index: 4, Term: 1, Type: raft.LogCommand, Data: rawEntry(t, at(3, transaction(103, put("x", "1"))), at(3, restoreTransaction(104)))}}
	results, ok := m.ApplyBatch(logs)[0].([]command.Result)
	if !ok || results[0].Outcome != command.Applied || results[1].Failed != command.Malformed {
		t.Errorf("not alone: %+v", results)
	}
	if _, err := command.Encode(&command.Entry{Commands: []*command.Command{at(3, transaction(3)), at(3, restoreTransaction(4))}}, command.FirstVersion); !errors.Is(err, command.ErrInvalid) {
		t.Errorf("encoding it: %v", err)
	}
	if _, err := command.Encode(&command.Entry{Commands: []*command.Command{at(3, &command.Transaction{Id: identity(9), Restore: &command.Restore{}})}}, command.FirstVersion); !errors.Is(err, command.ErrInvalid) {
		t.Errorf("encoding a restore of nothing: %v", err)
	}
}

// A restore preserves the cluster's command version. It must not lower the version, nor raise it to one that a member
// may not support.
func TestRestoreByEntryKeepsTheCommandVersion(t *testing.T) {
	t.Parallel()
	theirs := machineWithHistory(t, "c")
	applied, _ := theirs.Applied()
	apply(t, theirs, applied+1, raise(90_000, newestTested-1))
	stream := dump(t, theirs)
	for name, tc := range map[string]struct {
		ours, knows uint32
		outcome     command.Outcome
	}{
		"older":                 {newestTested - 2, newestTested, command.Rejected},
		"older, and knows less": {newestTested - 2, newestTested - 2, command.Rejected},
		"same":                  {newestTested - 1, newestTested - 1, command.Applied},
		"newer":                 {newestTested, newestTested, command.Applied},
	} {
		opts := options(vfs.NewMem(), func(err error) { t.Errorf("%s: halted: %v", name, err) })
		opts.NewestCommand = tc.knows
		m, err := fsm.Open(opts)
		if err != nil {
			t.Fatal(err)
		}
		apply(t, m, 1, raise(1, tc.ours))
		applyTransaction(t, m, 2, 1, writeStream(101, stream))
		got := applyTransaction(t, m, 3, 100_000, restoreTransaction(102, put("mine", "1")))
		if got.Outcome != tc.outcome {
			t.Errorf("%s: %+v", name, got)
		}
		if now := inUse(m); now != tc.ours {
			t.Errorf("%s: version %d is in use, not %d any more", name, now, tc.ours)
		}
		verify(t, m)
		again := open(t, vfs.NewMem())
		if err := restore(again, dump(t, m)); err != nil || inUse(again) != tc.ours {
			t.Errorf("%s: its snapshot: %v, version %d", name, err, inUse(again))
		}
		closeMachine(t, m)
	}
}

// If two clusters restore the same backup, they continue at different revisions. All nodes of one cluster continue at the same revision.
func TestRestoresOfOneBackupShareNoRevision(t *testing.T) {
	t.Parallel()
	stream := dump(t, machineWithHistory(t, "c"))
	restored := func(id uint64) uint64 {
		m := open(t, vfs.NewMem())
		apply(t, m, 1, raise(1, command.NewestVersion))
		applyTransaction(t, m, 2, 1, writeStream(101, stream))
		return applyTransaction(t, m, 3, 100_000, restoreTransaction(id)).Revision
	}
	one, again, other := restored(102), restored(102), restored(103)
	if one != again || min(one, other) < 1<<40 || max(one, other)-min(one, other) < 1<<32 {
		t.Errorf("one restore continues at revisions %d and %d, another at %d", one, again, other)
	}
}

// If a restore's snapshot was written in a newer format, the node halts, as it does at an unknown command. Rejecting the restore
// would make the node diverge from newer nodes, which apply it.
func TestRestoreByEntryOfNewerFormat(t *testing.T) {
	t.Parallel()
	stream := dump(t, machineWithHistory(t, "c"))
	stream[9]++
	halted := make(chan error, 1)
	m, err := fsm.Open(options(vfs.NewMem(), func(err error) { halted <- err }))
	if err != nil {
		t.Fatal(err)
	}
	defer closeMachine(t, m)
	applyTransaction(t, m, 1, 1, writeStream(1, stream))
	if err, ok := m.Apply(entryLog(t, 2, at(2, restoreTransaction(2)))).(error); !ok || !errors.Is(err, fsm.ErrNewerFormat) {
		t.Errorf("the answer is %v", err)
	}
	if err := <-halted; !errors.Is(err, fsm.ErrNewerFormat) {
		t.Errorf("halted by %v", err)
	}
	if index, _ := m.Applied(); index != 1 {
		t.Errorf("applied up to %d", index)
	}
}

// A crash at any disk write leaves either the restored state or the previous state. In the second case, the log is replayed.
func TestRestoreByEntryCrash(t *testing.T) {
	t.Parallel()
	stream := dump(t, machineWithHistory(t, "c"))
	logs := []*raft.Log{
		entryLog(t, 1, raise(1, command.NewestVersion), at(1, transaction(101, put("mine", "1")))),
		entryLog(t, 2, at(2, writeStream(102, stream))),
		entryLog(t, 3, at(3, restoreTransaction(103, put("mine", "2")))),
		entryLog(t, 4, at(4, transaction(104, put("later", "1")))),
	}
	peaceful := open(t, vfs.NewMem())
	peaceful.ApplyBatch(logs)
	want := dump(t, peaceful)
	if got := contents(t, peaceful)["later"]; got == "" {
		t.Fatal("the last entry was not applied")
	}
	for percent := 0; percent <= 100; percent += 10 {
		fs := vfs.NewCrashableMem()
		m := open(t, fs)
		m.ApplyBatch(logs[:2])
		if percent%20 == 0 {
			if err := m.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		m.ApplyBatch(logs[2:])
		n := &node{t: t, fs: fs, machine: m, rng: rand.New(rand.NewPCG(uint64(percent), 0))}
		n.disturb("power loss")
		n.machine.ApplyBatch(logs)
		if !bytes.Equal(want, dump(t, n.machine)) {
			t.Errorf("%d%%: another state", percent)
		}
		verify(t, n.machine)
		if err := n.machine.Close(); err != nil {
			t.Error(err)
		}
	}
}

// Replay reproduces the machine's state at every index.
func TestReplay(t *testing.T) {
	t.Parallel()
	original := open(t, vfs.NewMem())
	sums := map[uint64][16]byte{}
	var entries []fsm.Entry
	var from []byte
	for i := uint64(1); i <= 20; i++ {
		log := entryLog(t, i, at(1_000+10*i, transaction(i, put("a", string(rune('a'+i))))))
		switch i {
		case 7:
			log = &raft.Log{Index: i, Term: 2, Type: raft.LogConfiguration, Data: []byte{1}}
		case 8:
			log = &raft.Log{Index: i, Term: 2, Type: raft.LogNoop}
		}
		if log.Type != raft.LogNoop {
			original.Apply(log)
		}
		sums[i], _ = original.Checksum()
		entries = append(entries, fsm.EntryOf(log))
		if i == 5 {
			from = dump(t, original)
		}
	}
	for to := 5; to <= 20; to++ {
		m := open(t, vfs.NewMem())
		if err := m.Restore(io.NopCloser(bytes.NewReader(from))); err != nil {
			t.Fatal(err)
		}
		if err := m.Replay(entries[3:to]); err != nil {
			t.Fatal(err)
		}
		if sum, _ := m.Checksum(); sum != sums[uint64(to)] {
			t.Errorf("at %d the state is another one", to)
		}
	}
	if ms, err := entries[3].TimeMs(); err != nil || ms != 1_040 {
		t.Errorf("time %d, %v", ms, err)
	}
	if ms, err := entries[7].TimeMs(); err != nil || ms != 0 {
		t.Errorf("time of an entry without any: %d, %v", ms, err)
	}
	m, err := fsm.Open(options(vfs.NewMem(), func(error) {}))
	if err != nil {
		t.Fatal(err)
	}
	defer closeMachine(t, m)
	if err := m.Replay([]fsm.Entry{{Index: 1, Term: 1, Type: entries[0].Type, Data: []byte{byte(newestTested + 1)}}}); !errors.Is(err, command.ErrUnknownCommand) {
		t.Errorf("an entry of another program: %v", err)
	}
}
