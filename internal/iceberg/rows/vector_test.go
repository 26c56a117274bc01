package rows

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// randomValue returns width random bytes. If width is 0, it picks a size that is an edge case for appendArray or for a varint.
func randomValue(random *rand.Rand, width int) []byte {
	if width == 0 {
		sizes := []int{0, 1, 7, 8, 15, 16, 17, 31, 32, 33, 127, 128, 16383, 16384}
		width = sizes[random.IntN(len(sizes))]
	}
	value := make([]byte, width)
	for i := range value {
		value[i] = byte(random.Uint32())
	}
	return value
}

func equalValues(a, b *values) bool {
	return bytes.Equal(a.data, b.data) && slices.Equal(a.offsets, b.offsets)
}

func TestAppendArrayEqualsAppend(t *testing.T) {
	source := randomValue(rand.New(rand.NewPCG(1, 1)), 40)
	for capacity := range len(source) {
		for size := range capacity + 1 {
			for spare := range len(source) {
				dst, value := append(make([]byte, 0, 1+spare), 7), source[:size:capacity]
				want := slices.Concat(dst, value)
				if got := appendArray(dst, value); !bytes.Equal(got, want) {
					t.Fatalf("capacity %d, %d spare bytes: got %x, want %x", capacity, spare, got, want)
				}
			}
		}
	}
}

func TestAddIndexedEqualsAddingEachEntry(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, width := range []int{0, 1, 4, 8, 16} {
		var entries, got, want values
		entries.reset(width)
		got.reset(width)
		want.reset(width)
		for range 6 {
			entries.add(randomValue(random, width))
		}
		for _, indexes := range [][]int32{{}, {5}, {0, 1, 2, 3, 4, 5}, {2, 3, 4}, {0, 2, 1, 3}, {0, 1, 1, 3}, {1, 2, 4}, {3, 3}, {5, 4}} {
			for _, i := range indexes {
				want.add(entries.at(int(i)))
			}
			fits := got.addIndexed(&entries, indexes)
			if !fits || !equalValues(&got, &want) {
				t.Fatalf("width %d: the indexes %v gave other values", width, indexes)
			}
		}
	}
}
