package fsm_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// pastModel has a copy of the state for each revision that the machine must be able to show.
type pastModel struct {
	*node
	rt         *rapid.T
	index, now uint64
	revision   uint64
	states     map[uint64]map[string]string
	times      map[uint64]uint64 // the time of each revision
	lost       []uint64
}

// pastNames includes names that are prefixes of other names, and bytes that the key encoding escapes.
var pastNames = []string{"a", "a\x00", "a\x00\x01", "a\x01", "ab", "b", "\xff"}

func headKey(name string) []byte { return state.HeadKey([]byte(name)) }

func (p *pastModel) apply(tx *command.Transaction) command.Result {
	p.index++
	p.now += rapid.Uint64Range(0, 2).Draw(p.rt, "passes")
	tx.Id, tx.DeadlineMs = identity(p.index), forever
	result := applyTransaction(p.t, p.machine, p.index, p.now, tx)
	if result.Outcome != command.Applied {
		p.rt.Fatalf("%+v", result)
	}
	return result
}

func (p *pastModel) write() {
	next, tx := maps.Clone(p.states[p.revision]), &command.Transaction{Events: []*command.Event{event("e")}}
	for range rapid.IntRange(1, 3).Draw(p.rt, "writes") {
		switch name := rapid.SampledFrom(pastNames).Draw(p.rt, "name"); rapid.IntRange(0, 5).Draw(p.rt, "write") {
		case 0:
			tx.Writes = append(tx.Writes, command.DeleteKey(headKey(name)))
			delete(next, name)
		case 1:
			tx.Writes = append(tx.Writes, command.DeleteKeys(headKey(name), headKey("\xff\xff")))
			maps.DeleteFunc(next, func(other, _ string) bool { return other >= name })
		default:
			next[name] = fmt.Sprint(p.index, len(tx.Writes))
			if at := rapid.IntRange(-1000, len(largeText)).Draw(p.rt, "place in a large value"); at >= 0 {
				next[name] = largeText[:at] + next[name] + largeText[at:]
			}
			tx.Writes = append(tx.Writes, command.PutValue(headKey(name), []byte(next[name])))
		}
	}
	p.reached(p.apply(tx).Revision, next)
}

func (p *pastModel) reached(revision uint64, content map[string]string) {
	p.revision, p.states[revision], p.times[revision] = revision, content, p.now
}

// restoreBackup takes a backup, changes the state, and then restores the backup through the log.
func (p *pastModel) restoreBackup() {
	backup, at := dump(p.t, p.machine), p.revision
	p.write()
	p.lost = append(p.lost, p.revision)
	delete(p.states, p.revision)
	p.apply(&command.Transaction{Writes: []*command.Write{put("stream 1", string(backup))}})
	p.reached(p.apply(&command.Transaction{Restore: &command.Restore{Stream: rangeOf("stream", "streams")}}).Revision-1, p.states[at])
}

// recover simulates a recovery: it picks a revision as the last one known to be committed, and renumbers all later
// revisions.
func (p *pastModel) recover() {
	committed := rapid.SampledFrom(slices.Sorted(maps.Keys(p.states))).Draw(p.rt, "committed")
	before := p.present().Revision
	if err := p.machine.SkipRevisions(identity(p.index<<32|uint64(len(p.lost))), committed); err != nil {
		p.rt.Fatal(err)
	}
	skip := p.present().Revision - before
	for i := range p.lost {
		if p.lost[i] > committed {
			p.lost[i] += skip
		}
	}
	for _, revision := range slices.Backward(slices.Sorted(maps.Keys(p.states))) {
		if revision > committed {
			p.states[revision+skip], p.times[revision+skip] = p.states[revision], p.times[revision]
			p.lost = append(p.lost, revision)
			delete(p.states, revision)
		}
	}
	if p.revision > committed {
		p.revision += skip
	}
	p.lost = append(p.lost, committed+1)
	p.write()
}

func (p *pastModel) forget() {
	through := rapid.SampledFrom(slices.Sorted(maps.Keys(p.states))).Draw(p.rt, "through")
	p.apply(&command.Transaction{ForgetThrough: through})
	maps.DeleteFunc(p.states, func(revision uint64, _ map[string]string) bool { return revision < through })
	if oldest := p.present().History.Oldest; oldest != through {
		p.rt.Fatalf("the oldest revision is %d, want %d", oldest, through)
	}
}

// shorten writes two revisions. It then shortens the history of warehouse w, so that the history begins at the first of these revisions. All
// keys of the test belong to that warehouse.
func (p *pastModel) shorten() {
	p.write()
	through, s := p.revision, &command.Shorten{Warehouse: "w", Revisions: slices.Sorted(maps.Keys(p.states))}
	p.write()
	p.apply(&command.Transaction{Shorten: s})
	maps.DeleteFunc(p.states, func(revision uint64, _ map[string]string) bool { return revision < through })
	if oldest := p.present().History.Oldest; oldest != through {
		p.rt.Fatalf("the oldest revision of the warehouse is %d, want %d", oldest, through)
	}
}

func (p *pastModel) view() *state.View {
	v, err := p.machine.View()
	if err == nil {
		v, err = v.In("w")
	}
	if err != nil {
		p.rt.Fatal(err)
	}
	return v
}

func (p *pastModel) present() *state.View {
	v := p.view()
	v.Close()
	return v
}

func (p *pastModel) check() {
	v := p.view()
	defer v.Close()
	from := rapid.SampledFrom(pastNames).Draw(p.rt, "from")
	for revision, want := range p.states {
		got, scanned := map[string]string{}, []string{}
		for _, name := range pastNames {
			if value, ok, err := v.At(revision).Get(headKey(name)); err != nil {
				p.rt.Fatal(err)
			} else if ok {
				got[name] = string(value.Data)
			}
		}
		err := v.At(revision).Scan(state.KeyRange{Start: headKey(from), End: headKey("b")}, func(key []byte, value state.Value) bool {
			scanned = append(scanned, string(key[1:]), string(value.Data))
			return true
		})
		inRange := []string{}
		for _, name := range slices.Sorted(maps.Keys(want)) {
			if name >= from && name < "b" {
				inRange = append(inRange, name, want[name])
			}
		}
		if diff := cmp.Diff(want, got) + cmp.Diff(inRange, scanned); diff != "" || err != nil {
			p.rt.Fatalf("revision %d: %v (-model +machine)\n%s", revision, err, diff)
		}
		if at, err := v.RevisionAt(p.times[revision]); err != nil || at < revision || p.states[at] != nil && p.times[at] != p.times[revision] {
			p.rt.Fatalf("the time of revision %d leads to %d, %v", revision, at, err)
		}
	}
	for _, revision := range p.lost {
		if next, err := v.EntryAfter(revision); revision >= v.History.Oldest && (err != nil || next == nil || next.LostFrom == 0 || next.LostFrom > revision) {
			p.rt.Fatalf("revision %d is lost, but the next entry is %+v, %v", revision, next, err)
		}
	}
	size := uint64(0)
	err := v.Scan(state.KeyRange{Start: []byte{byte(state.SpaceOldValue)}, End: []byte{byte(state.SpaceTimeline) + 1}}, func(key []byte, value state.Value) bool {
		size += uint64(len(key) + 10 + len(value.Data))
		return true
	})
	if err != nil || size != v.History.Bytes {
		p.rt.Fatalf("history has %d bytes and counts %d, %v", size, v.History.Bytes, err)
	}
}

// Reading a past revision returns the state as it was at that revision, regardless of later operations.
func TestPast(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		p := &pastModel{
			node: &node{t: t, fs: vfs.NewCrashableMem(), rng: rand.New(rand.NewPCG(1, 2))}, rt: rt, now: 1000,
			states: map[uint64]map[string]string{0: {}}, times: map[uint64]uint64{},
		}
		p.open()
		defer func() { closeMachine(t, p.machine) }()
		p.write()
		delete(p.states, 0) // Revision 0 predates the history.
		p.index++
		apply(t, p.machine, p.index, raise(p.now, rapid.SampledFrom([]uint32{command.PatchesVersion, command.HistoryVersion}).Draw(rt, "version")))
		for range rapid.IntRange(1, 12).Draw(rt, "steps") {
			switch rapid.IntRange(0, 9).Draw(rt, "step") {
			case 0:
				p.forget()
			case 1:
				p.restoreBackup()
			case 2:
				p.recover()
			case 3:
				p.disturb("restart")
			case 4:
				p.disturb("snapshot")
				p.disturb("new node")
			case 5:
				p.index++
				apply(t, p.machine, p.index, raise(p.now, command.PatchesVersion))
				p.shorten()
			default:
				for range rapid.SampledFrom([]int{1, 3, 70}).Draw(rt, "transactions") {
					p.write()
				}
			}
		}
		p.check()
		verify(t, p.machine)
	})
}

func TestRecordsWithSecretsHaveNoHistory(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	defer closeMachine(t, m)
	apply(t, m, 1, raise(1, command.HistoryVersion))
	for i := range uint64(2) {
		applyTransaction(t, m, 2+i, 1, transaction(i+1, put("warehouse", "secret"), command.PutValue(state.APIKeyKey([]byte("hash")), []byte("key"))))
	}
	if size := historyOf(t, m).Bytes; size != 0 {
		t.Errorf("history has %d bytes", size)
	}
}

func TestRestoreOfAnOlderBackupBeginsHistory(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	defer closeMachine(t, m)
	applyExactly(t, m, 1, at(1, transaction(1, command.PutValue(headKey("a"), nil), event("old"))))
	backup := dump(t, m)
	apply(t, m, 2, raise(2, command.HistoryVersion))
	applyTransaction(t, m, 3, 3, transaction(2, put("stream 1", string(backup)), command.DeleteKey(headKey("a"))))
	restore := transaction(3)
	restore.Restore = &command.Restore{Stream: rangeOf("stream", "streams")}
	result := applyTransaction(t, m, 4, 4, restore)
	if h := historyOf(t, m); h.Oldest != result.Revision-1 || h.Continued != h.Oldest || h.OldestMs != 4 || h.Bytes != 0 {
		t.Errorf("%+v after %+v", h, result)
	}
	verify(t, m)
}

func historyOf(t *testing.T, m *fsm.Machine) state.History {
	t.Helper()
	v, err := m.View()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	return v.History
}
