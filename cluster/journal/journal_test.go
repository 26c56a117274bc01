package journal_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/cluster/journal"
	"github.com/floeberg/floeberg/test/helpers/long"
	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

// database simulates the database to which the journal's values are moved. It also records the values that the journal has accepted.
type database struct {
	path     string
	journal  journal.Journal
	position journal.Position
	moved    uint64 // the last index that has moved
	accepted [][]byte
}

func open(t testing.TB) *database {
	t.Helper()
	d := &database{path: filepath.Join(t.TempDir(), "journal")}
	if err := d.journal.Create(d.path); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.journal.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := d.journal.Append(1, [][]byte{{1}}); !errors.Is(err, journal.ErrFull) {
		t.Fatalf("an append before the database has the position: %v", err)
	}
	d.move()
	return d
}

func (d *database) move() { d.moveAfter(func() {}) }

// moveAfter gets the pending batches, calls meanwhile, and then moves only those batches.
func (d *database) moveAfter(meanwhile func()) {
	batches, last, _ := d.journal.Pending()
	meanwhile()
	for _, b := range batches {
		d.moved = b.First + uint64(len(b.Values)) - 1
	}
	d.position = last
	d.journal.Release(last)
}

// append returns false if the journal was full.
func (d *database) append(values ...[]byte) (bool, error) {
	err := d.journal.Append(uint64(len(d.accepted))+1, values)
	if err == nil {
		d.accepted = append(d.accepted, values...)
	}
	if errors.Is(err, journal.ErrFull) {
		return false, nil
	}
	return err == nil, err
}

// readFrom simulates a crash that leaves the journal file with the given content. It returns how many values survive.
func (d *database) readFrom(t rapid.TB, file []byte) (int, error) {
	t.Helper()
	if err := os.WriteFile(d.path+"-crashed", file, 0o600); err != nil {
		t.Fatal(err)
	}
	return d.read(t, d.path+"-crashed")
}

// read returns the total number of values in the database and in the journal file at path. It fails the test if a value in
// the file differs from the accepted one.
func (d *database) read(t rapid.TB, path string) (int, error) {
	t.Helper()
	batches, err := journal.Read(path, d.position)
	next := d.moved + 1
	for _, b := range batches {
		if b.First != next {
			t.Fatalf("a batch begins with value %d instead of %d", b.First, next)
		}
		for _, value := range b.Values {
			if next > uint64(len(d.accepted)) || !bytes.Equal(value, d.accepted[next-1]) {
				t.Fatalf("value %d is %.40q", next, value)
			}
			next++
		}
	}
	return int(next) - 1, err
}

func content(t rapid.TB, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// A crash may persist any subset of the sectors of the last write. All values that were accepted earlier must survive. The
// last write must survive completely or not at all.
func TestInterruptedWrite(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	const sector = 512
	d := open(t)
	rapid.Check(t, func(t *rapid.T) {
		for range rapid.IntRange(0, 10).Draw(t, "batches") {
			size := rapid.SampledFrom([]int{0, 10, 2_000, 4_044, 4_045, 30_000, 200_000}).Draw(t, "size")
			if ok, err := d.append(bytes.Repeat([]byte{byte(size) | 1}, size), []byte("second")); err != nil {
				t.Fatal(err)
			} else if !ok || rapid.IntRange(0, 9).Draw(t, "move") == 0 {
				d.move()
			}
		}
		before, accepted := content(t, d.path), len(d.accepted)
		value := slices.Repeat([]byte(fmt.Sprintf("value %d;", accepted)), rapid.SampledFrom([]int{1, 400, 2_000}).Draw(t, "repeated"))
		if ok, err := d.append(value, value); err != nil {
			t.Fatal(err)
		} else if !ok {
			d.move()
			return
		}
		after := content(t, d.path)
		if got, err := d.readFrom(t, after); err != nil || got != accepted+2 {
			t.Fatalf("whole: %d of %d values, %v", got, accepted+2, err)
		}
		var changed []int
		for at := 0; at < len(after); at += sector {
			if !bytes.Equal(before[at:at+sector], after[at:at+sector]) {
				changed = append(changed, at)
			}
		}
		torn, written := slices.Clone(before), 0
		for _, at := range changed {
			if rapid.Bool().Draw(t, "written") {
				copy(torn[at:at+sector], after[at:])
				written++
			}
		}
		// The batch can be complete even if sectors are missing, because its last sectors may contain only filler.
		got, err := d.readFrom(t, torn)
		if err != nil || got != accepted+2 && (got != accepted || written == len(changed)) {
			t.Fatalf("%d of %d sectors written: %d values, %d were accepted before, %v", written, len(changed), got, accepted, err)
		}
	})
}

// A journal refuses a batch that would overwrite values not yet moved to the database, wherever these values are in the file.
func TestFullJournal(t *testing.T) {
	t.Parallel()
	d := open(t)
	fill := func(most int) {
		for i := range most {
			ok, err := d.append(bytes.Repeat([]byte{byte(len(d.accepted)), 1}, 15_000+10_000*(i%9)))
			if err != nil {
				t.Fatal(err)
			}
			if !ok {
				break
			}
		}
		if got, err := d.read(t, d.path); err != nil || got != len(d.accepted) {
			t.Fatalf("%d of %d values, %v", got, len(d.accepted), err)
		}
		for i := d.moved; i < uint64(len(d.accepted)); i++ {
			if !bytes.Equal(d.journal.Get(i+1), d.accepted[i]) {
				t.Fatalf("value %d in memory is wrong", i+1)
			}
		}
	}
	for round := range 8 {
		fill(10 + round)
		d.moveAfter(func() { fill(100) })
		fill(100)
	}
	if first, last := d.journal.Bounds(); first != d.moved+1 || last != uint64(len(d.accepted)) {
		t.Errorf("the journal has values %d to %d, not %d to %d", first, last, d.moved+1, len(d.accepted))
	}
	if len(d.accepted) < 200 {
		t.Errorf("the journal took only %d values", len(d.accepted))
	}
}

// After a byte is flipped, Read returns no wrong value. Only the last batch can be missing without an error, because damage to
// that batch looks like an interrupted write.
func TestFlippedByte(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	d := open(t)
	const batches = 4
	for i := range batches {
		if ok, err := d.append(fmt.Appendf(nil, "value %d, %s", i, strings.Repeat("x", 300))); !ok || err != nil {
			t.Fatal(err)
		}
	}
	file, err := os.OpenFile(d.path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	flip := func(at int) {
		b := make([]byte, 1)
		_, err := file.ReadAt(b, int64(at))
		b[0] ^= 0x10
		if err == nil {
			_, err = file.WriteAt(b, int64(at))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	found := 0
	for i := range batches {
		for at := i * 4096; at < i*4096+400; at++ {
			if at%4096 > 60 && at%17 > 0 {
				continue // all of the header, and some of the rest
			}
			flip(at)
			got, err := d.read(t, d.path)
			flip(at)
			switch {
			case err != nil && i < batches-1:
				found++
			case err != nil, got < batches-1, got < batches && i < batches-1:
				t.Fatalf("byte %d of batch %d: %d values, %v", at%4096, i, got, err)
			}
		}
	}
	if err := file.Close(); err != nil || found < 70*(batches-1) {
		t.Errorf("%d flipped bytes were found; %v", found, err)
	}
}

// Zeros in place of the last batches are reported as damage. In a journal of an earlier release, such zeros count as unused space.
func TestZeroedEnd(t *testing.T) {
	t.Parallel()
	d := open(t)
	if ok, err := d.append(make([]byte, 2_000)); ok || err != nil {
		t.Fatalf("a batch that looks like damage was accepted: %t, %v", ok, err)
	}
	for range 3 {
		if ok, err := d.append([]byte("value")); !ok || err != nil {
			t.Fatal(err)
		}
	}
	for _, zeroed := range [][2]int{{2 * 4096, 2*4096 + 512}, {2*4096 + 20, 3 * 4096}, {4096, 4 << 20}, {0, 4 << 20}} {
		file := content(t, d.path)
		clear(file[zeroed[0]:zeroed[1]])
		if got, err := d.readFrom(t, file); err == nil {
			t.Errorf("zeros from byte %d to %d: %d values and no error", zeroed[0], zeroed[1], got)
		}
	}
	d.position.Journal |= 1
	if got, err := d.readFrom(t, make([]byte, 4<<20)); err != nil || got != 0 {
		t.Errorf("an unused journal of an earlier release: %d values, %v", got, err)
	}
}

// Whatever the disk does to the file, Read returns no value that was not written, and does not panic.
func TestDamagedFile(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	d := open(t)
	for i := range 20 {
		if ok, err := d.append(bytes.Repeat([]byte{byte(i + 1)}, 1_000*i)); !ok || err != nil {
			t.Fatal(err)
		}
	}
	whole := content(t, d.path)
	rapid.Check(t, func(t *rapid.T) {
		file := slices.Clone(whole)
		for range rapid.IntRange(1, 5).Draw(t, "damages") {
			from, to := rapid.IntRange(0, 60).Draw(t, "from")*4096, rapid.IntRange(0, 60).Draw(t, "to")*4096+rapid.IntRange(0, 60).Draw(t, "offset")
			copy(file[to:], whole[from:from+rapid.IntRange(1, 10_000).Draw(t, "bytes")])
		}
		_, _ = d.readFrom(t, file)
	})
	if err := os.Truncate(d.path, 4096); err != nil {
		t.Fatal(err)
	}
	if _, err := journal.Read(d.path, d.position); err == nil {
		t.Error("nobody noticed that the file is shorter")
	}
	if err := os.Remove(d.path); err != nil {
		t.Fatal(err)
	}
	if _, err := journal.Read(d.path, d.position); err == nil {
		t.Error("nobody noticed that the file is missing")
	}
}
