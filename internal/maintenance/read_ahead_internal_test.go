package maintenance

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
)

// sizes is a store whose files have only a size.
type sizes map[string]int64

func (s sizes) Get(_ context.Context, location string, maxBytes int64) ([]byte, error) {
	switch size, ok := s[location]; {
	case !ok:
		return nil, storage.ErrNotFound
	case size > maxBytes:
		return nil, storage.ErrTooLarge
	default:
		return make([]byte, size), nil
	}
}

// Reading ahead changes no answer: not of large or missing files, nor of those that are asked for out of order or twice.
func TestReadAhead(t *testing.T) {
	t.Parallel()
	store := sizes{"unexpected": 7}
	r := &readAhead{store: store}
	for i := range 3 * aheadFiles {
		store[fmt.Sprint(i)], r.expected = int64(i), append(r.expected, fmt.Sprint(i))
	}
	store["1"] = aheadBytes + 1
	delete(store, "2")
	for _, location := range []string{"0", "1", "2", "unexpected", "3", "3", "40", "20", "41", "47"} {
		want, wantErr := store.Get(t.Context(), location, maxFileBytes)
		if got, err := r.Get(t.Context(), location, maxFileBytes); len(got) != len(want) || !errors.Is(err, wantErr) {
			t.Errorf("%s: %d bytes, %v; want %d, %v", location, len(got), err, len(want), wantErr)
		}
	}
}
