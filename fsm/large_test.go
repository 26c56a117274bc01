//go:build !race

package fsm_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

// A snapshot with many frames and several sorted tables is restored completely.
func TestLargeSnapshot(t *testing.T) {
	t.Parallel()
	from := open(t, vfs.NewMem())
	block := make([]byte, 1<<10)
	for index := range uint64(40) {
		var writes []any
		for n := range 100 {
			copy(block, spread(index*1000+uint64(n)))
			writes = append(writes, put(fmt.Sprintf("%03d-%d", n, index), string(block)))
		}
		writes = append(writes, put(fmt.Sprintf("huge-%d", index), strings.Repeat("x", 100_000)))
		applyTransaction(t, from, index+1, 1, transaction(index+1, writes...))
	}
	applyTransaction(t, from, 41, 1, transaction(100, put("larger than a frame", strings.Repeat("y", 3<<20))))
	to := open(t, vfs.NewMem())
	stream := dump(t, from)
	if err := restore(to, stream); err != nil {
		t.Fatal(err)
	}
	verify(t, to)
	if diff := cmp.Diff(contents(t, from), contents(t, to)); diff != "" {
		t.Error("the states differ")
	}
}

// Two machines apply the same log, and must end with the same bytes. The first applies one entry at a time, without
// interruptions. The second applies batches, with restarts, power losses, snapshots and restores at random points.
func TestSameBytes(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		logs := logOf(rt, t, history(rt))
		peaceful := open(t, vfs.NewMem())
		defer closeMachine(t, peaceful)
		sums := map[uint64][16]byte{}
		results := map[uint64]any{}
		for _, log := range logs {
			results[log.Index] = peaceful.Apply(log)
			sums[log.Index], _ = peaceful.Checksum()
		}

		n := &node{t: t, fs: vfs.NewCrashableMem(), rng: rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))}
		n.open()
		defer func() { closeMachine(t, n.machine) }()
		for {
			applied, _ := n.machine.Applied()
			sum, index := n.machine.Checksum()
			if index != applied || (applied > 0 && sums[applied] != sum) {
				rt.Fatalf("checksum %x at %d differs", sum, index)
			}
			rest := after(logs, applied)
			if len(rest) == 0 {
				break
			}
			// A batch may begin with entries that were already applied, as happens after a restart.
			again := rapid.IntRange(0, min(2, len(logs)-len(rest))).Draw(rt, "again")
			size := rapid.IntRange(1, len(rest)).Draw(rt, "batch")
			from := len(logs) - len(rest)
			batch := logs[from-again : from+size]
			for i, result := range n.machine.ApplyBatch(batch) {
				if i < again {
					continue
				}
				if diff := cmp.Diff(results[batch[i].Index], result); diff != "" {
					rt.Fatalf("entry %d (-alone +batch)\n%s", batch[i].Index, diff)
				}
			}
			n.disturb(rapid.SampledFrom(disturbances).Draw(rt, "disturbance"))
		}
		if !bytes.Equal(dump(t, peaceful), dump(t, n.machine)) {
			rt.Fatal("the states differ")
		}
		verify(t, n.machine)
		before, _ := peaceful.CommandVersions()
		if after, _ := n.machine.CommandVersions(); before != after {
			rt.Fatalf("command version %d instead of %d", after, before)
		}
		if diff := cmp.Diff(contents(t, peaceful), contents(t, n.machine)); diff != "" {
			rt.Fatalf("(-peaceful +disturbed)\n%s", diff)
		}
	})
}

// A flipped byte at any position is either reported as damage or harmless.
func TestFlippedByte(t *testing.T) {
	t.Parallel()
	whole := usedFolder(t)
	names, err := whole.List("data/state-000001")
	if err != nil {
		t.Fatal(err)
	}
	reference := open(t, whole.CrashClone(vfs.CrashCloneCfg{}))
	want := contents(t, reference)
	noticed := 0
	for _, name := range names {
		path := "data/state-000001/" + name
		data := readFile(t, whole, path)
		for step := range 12 {
			if len(data) == 0 {
				continue
			}
			fs := whole.CrashClone(vfs.CrashCloneCfg{})
			bad := bytes.Clone(data)
			place := step * len(data) / 12
			bad[place] ^= 0x10
			writeFile(t, fs, path, string(bad))
			found := readAll(t, fs, want)
			if found == nil {
				continue
			}
			noticed++
			if strings.HasSuffix(name, ".sst") && !strings.Contains(found.Error(), strings.TrimSuffix(name, ".sst")) {
				t.Errorf("%s, byte %d: the error does not name the file: %v", name, place, found)
			}
			if !strings.Contains(found.Error(), "data/state-000001") && !strings.Contains(found.Error(), strings.TrimSuffix(name, ".sst")) {
				t.Errorf("%s, byte %d: the error does not name the folder: %v", name, place, found)
			}
		}
	}
	if noticed == 0 {
		t.Error("no damage was noticed at all")
	}
}
