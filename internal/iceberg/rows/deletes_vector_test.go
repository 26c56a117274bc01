package rows

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
)

// words returns the bytes of little-endian numbers of 16 bits.
func words(numbers ...uint16) (out []byte) {
	for _, n := range numbers {
		out = binary.LittleEndian.AppendUint16(out, n)
	}
	return out
}

func TestInvalidBitmaps(t *testing.T) {
	t.Parallel()
	one, two, lowest := words(1, 0, 0, 0), words(2, 0, 0, 0), words(0, 0)
	array := func(positions ...uint16) []byte {
		return slices.Concat(words(12346, 0, 1, 0, 0, uint16(len(positions)-1), 16, 0), words(positions...))
	}
	// A run is a start and the number of further positions.
	runs := func(positions uint16, runs ...uint16) []byte {
		return slices.Concat(words(12347, 0), []byte{1}, words(0, positions-1, uint16(len(runs)/2)), words(runs...))
	}
	for name, c := range map[string]struct {
		data []byte
		want string
	}{
		"valid":                {slices.Concat(two, lowest, array(1, 2), lowest, runs(3, 5, 2)), ""},
		"endless":              {words(0xFFFF, 0xFFFF, 0xFFFF, 0xFFFF), "invalid bitmap"},
		"many containers":      {slices.Concat(one, lowest, words(12346, 0, 0xFFFF, 0xFFFF)), "invalid bitmap"},
		"unsorted array":       {slices.Concat(one, lowest, array(2, 1)), "invalid bitmap"},
		"bitmap twice":         {slices.Concat(two, lowest, array(1), lowest, array(1)), "not sorted"},
		"overlapping runs":     {slices.Concat(one, lowest, runs(6, 5, 2, 6, 2)), "invalid bitmap"},
		"run past its end":     {slices.Concat(one, lowest, runs(3, 0xFFFF, 2)), "invalid bitmap"},
		"run of another size":  {slices.Concat(one, lowest, runs(3, 5, 3)), "does not match its runs"},
		"after the last row":   {slices.Concat(one, lowest, array(100)), "position 100 "},
		"position of 33 bits":  {slices.Concat(one, words(1, 0), array(1)), "position 4294967297 "},
		"position with a sign": {slices.Concat(one, words(0, 0x8000), array(1)), "invalid bitmap"},
	} {
		_, _, err := readBitmaps(c.data, &rowMask{rows: 100})
		if c.want == "" && err != nil || c.want != "" && (!errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// TestRandomBitmaps reads seeded bitmaps with all kinds of containers, and then each with a damaged byte.
func TestRandomBitmaps(t *testing.T) {
	t.Parallel()
	const rows = 5 << 16
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 300 {
		bitmap, want := roaring.New(), &rowMask{rows: rows}
		for range random.IntN(8) {
			first, step := random.Int64N(rows), 1+random.Int64N(3)
			for p := first; p < min(rows, first+step<<(i%14)); p += step {
				bitmap.Add(uint32(p))
				if err := want.set(p); err != nil {
					t.Fatal(err)
				}
			}
		}
		bitmap.RunOptimize()
		data, err := bitmap.ToBytes()
		if err != nil {
			t.Fatal(err)
		}
		data = append(words(1, 0, 0, 0, 0, 0), data...)
		got := &rowMask{rows: rows}
		if _, rest, err := readBitmaps(data, got); err != nil || len(rest) > 0 || !slices.Equal(got.bits, want.bits) {
			t.Fatalf("bitmap %d: other positions, or %d more bytes: %v", i, len(rest), err)
		}

		data[random.IntN(min(len(data), 60))] ^= 1 << random.IntN(8)
		got = &rowMask{rows: rows}
		positions, _, err := readBitmaps(data, got)
		for _, word := range got.bits {
			positions -= int64(bits.OnesCount64(word))
		}
		if err == nil && positions != 0 || err != nil && !errors.Is(err, ErrRefused) {
			t.Fatalf("damaged bitmap %d: the count is wrong by %d: %v", i, positions, err)
		}
	}
}
