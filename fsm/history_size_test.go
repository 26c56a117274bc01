package fsm_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// largeText is just long enough for the history to store it as a patch. The text contains no repeated sections.
var largeText = func() string {
	var text strings.Builder
	for i := 0; text.Len() < 2100; i++ {
		fmt.Fprint(&text, i*i, ",")
	}
	return text.String()
}()

func openWithPatches(t *testing.T) *fsm.Machine {
	t.Helper()
	m := open(t, vfs.NewMem())
	t.Cleanup(func() { closeMachine(t, m) })
	apply(t, m, 1, raise(1, command.PatchesVersion))
	return m
}

func presentOf(t *testing.T, m *fsm.Machine) *state.View {
	t.Helper()
	v, err := m.View()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(v.Close)
	return v
}

// edited returns a copy of value with a few random edits. Each edit replaces, removes, repeats or adds some bytes.
func edited(r *rand.Rand, value []byte) []byte {
	for range 1 + r.IntN(3) {
		at, from := r.IntN(len(value)-100), r.IntN(len(value)-100)
		added := [][]byte{nil, fmt.Append(nil, r.Uint64()), value[from : from+r.IntN(100)], bytes.Repeat([]byte("x"), r.IntN(100))}[r.IntN(4)]
		value = slices.Concat(value[:at], added, value[at+r.IntN(50):])
	}
	return value
}

func TestSmallChangesOfALargeValueNeedLittleHistory(t *testing.T) {
	t.Parallel()
	m, r := openWithPatches(t), rand.New(rand.NewPCG(3, 4))
	const size, changes = 40_000, 600
	values := [][]byte{make([]byte, size)}
	for i := range values[0] {
		values[0][i] = byte(r.Uint32())
	}
	for i := range uint64(changes) {
		values = append(values, edited(r, values[i]))
		applyTransaction(t, m, 2+i, 1, transaction(1+i, command.PutValue(headKey("a"), values[i+1])))
	}
	v := presentOf(t, m)
	if each := v.History.Bytes / changes; each > size/40 {
		t.Errorf("a change takes %d bytes", each)
	}
	for revision := uint64(1); revision <= changes; revision++ {
		if got, _, err := v.At(revision).Get(headKey("a")); err != nil || !bytes.Equal(got.Data, values[revision]) || got.Revision != revision {
			t.Fatalf("revision %d has another value: %v", revision, err)
		}
	}
	old := state.SpaceRange(state.SpaceOldValue)
	whole := 0
	if err := v.Scan(old, func(_ []byte, row state.Value) bool {
		if !row.Patch {
			whole++
		}
		return true
	}); err != nil || whole == 0 {
		t.Errorf("no whole value ends the chain of patches: %v", err)
	}
}

// writeInTurn writes a large namespace record six times, alternating between the warehouses a and b. The writes get revisions 1 to 6.
func writeInTurn(t *testing.T, m *fsm.Machine) {
	t.Helper()
	for i := range uint64(6) {
		value := fmt.Append(nil, i, largeText[:700], i, largeText[700:])
		applyTransaction(t, m, 2+i, 10+i, transaction(1+i, command.PutValue(state.NamespaceKey("ab"[i%2:i%2+1], []string{"n"}), value), event("e")))
	}
}

func shortening(id uint64, warehouse string, revisions ...uint64) *command.Transaction {
	tx := transaction(id)
	tx.Shorten = &command.Shorten{Warehouse: warehouse, Revisions: revisions}
	return tx
}

func TestHorizonRefusesThePastOfOneWarehouse(t *testing.T) {
	t.Parallel()
	m := openWithPatches(t)
	writeInTurn(t, m)
	applyTransaction(t, m, 8, 20, shortening(7, "a", 3, 5, 99))
	applyTransaction(t, m, 9, 20, shortening(8, "a", 1))
	want := func(warehouse string, revision uint64, first string, oldest uint64) {
		t.Helper()
		then := presentOf(t, m).At(revision)
		got, _, err := then.Get(state.NamespaceKey(warehouse, []string{"n"}))
		_, errScan := then.Empty(state.NamespacesOf(warehouse))
		for _, err := range []error{err, errScan} {
			if gone, ok := errors.AsType[*state.ForgottenError](err); oldest == 0 && err != nil || oldest != 0 && (!ok || gone.History.Oldest != oldest) {
				t.Errorf("%s at revision %d: %v; want the horizon %d", warehouse, revision, err, oldest)
			}
		}
		if !bytes.HasPrefix(got.Data, []byte(first)) {
			t.Errorf("%s at revision %d has %.10q", warehouse, revision, got.Data)
		}
	}
	want("a", 4, "", 5)
	want("a", 5, "4", 0)
	want("b", 2, "1", 0)

	// A recovery renumbers all revisions after 2, including the horizon (see state.HorizonKey).
	if err := m.SkipRevisions(identity(9), 2); err != nil {
		t.Fatal(err)
	}
	skip := presentOf(t, m).Revision - 6
	want("a", skip+4, "", skip+5)
	want("a", skip+5, "4", 0)
	want("b", skip+4, "3", 0)

	forget := transaction(10)
	forget.ForgetThrough = skip + 6
	applyTransaction(t, m, 10, 20, forget)
	if horizons, err := presentOf(t, m).Horizons(); horizons != nil || err != nil || historyOf(t, m).Bytes != 0 {
		t.Errorf("after all history was deleted: %v, %v, %+v", horizons, err, historyOf(t, m))
	}
	verify(t, m)
}

// The stored history must match the golden file, because all releases must write the same bytes. This covers the encoding of patches and
// horizons, and the choice between a patch and a full value.
func TestGoldenHistory(t *testing.T) {
	t.Parallel()
	m := openWithPatches(t)
	writeInTurn(t, m)
	applyTransaction(t, m, 8, 20, shortening(7, "a", 1, 3))
	var got strings.Builder
	for row := range strings.Lines(rowsOf(t, dump(t, m))) {
		fmt.Fprintf(&got, "%.200s\n", strings.TrimSpace(row))
	}
	r, value := rand.New(rand.NewPCG(5, 6)), []byte(strings.Repeat(largeText, 2))
	for i := range uint64(200) {
		value = edited(r, value)
		applyTransaction(t, m, 9+i, 20, transaction(8+i, command.PutValue(headKey("a"), value)))
	}
	sum, at := m.Checksum()
	fmt.Fprintf(&got, "checksum at %d: %x\n", at, sum)
	if diff := cmp.Diff(string(golden(t, "testdata/history.v5.txt", []byte(got.String()))), got.String()); diff != "" {
		t.Errorf("the replicated format changed (-golden +now)\n%s", diff)
	}
}
