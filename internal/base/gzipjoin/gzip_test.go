package gzipjoin_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/internal/base/gzipjoin"
	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

// A stream decompresses to the concatenation of its pieces, even if several pieces start at the same address.
func TestStream(t *testing.T) {
	t.Parallel()
	var text []byte
	for i := range 20_000 {
		text = fmt.Appendf(text, `{"snapshot-id":%d},`, i*i)
	}
	rapid.Check(t, func(t *rapid.T) {
		var pieces [][]byte
		for range rapid.IntRange(0, 8).Draw(t, "pieces") {
			from := rapid.SampledFrom([]int{0, 1000, 200_000}).Draw(t, "from")
			size := rapid.SampledFrom([]int{0, 1, 4095, 4096, 65_535, 65_536, 100_001}).Draw(t, "size")
			pieces = append(pieces, text[from:from+size])
		}
		s, err := gzipjoin.New(pieces)
		if err != nil {
			t.Fatal(err)
		}
		r, err := gzip.NewReader(bytes.NewReader(slices.Concat(append(s.Blocks, gzipjoin.End(s.Sum, s.Size))...)))
		if err != nil {
			t.Fatal(err)
		}
		r.Multistream(false)
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, slices.Concat(pieces...)) {
			t.Fatalf("%d pieces became %d bytes: %v", len(pieces), len(got), err)
		}
	})
}
