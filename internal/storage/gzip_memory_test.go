//go:build !race

package storage_test

import (
	"errors"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
)

func TestDecompressIsBounded(t *testing.T) {
	t.Parallel()
	bomb := compress(t, make([]byte, 64<<20))
	for _, limit := range []int64{-1, 0, 1, 64<<20 - 1} {
		if _, err := storage.Decompress(bomb, limit); !errors.Is(err, storage.ErrTooLarge) {
			t.Errorf("Decompress with %d allowed: %v, want ErrTooLarge", limit, err)
		}
	}
}
