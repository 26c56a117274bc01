package maintenance

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/storage"
)

// A readAhead reads aheadFiles files at a time. Those above aheadBytes are read when they are needed, to bound memory.
const aheadFiles, aheadBytes = 16, 1 << 20

// readAhead is a Reader that knows which files will be asked for, and reads several of them at a time.
type readAhead struct {
	store Reader
	// expected are the locations that were not read yet, in the order in which they will be asked for.
	expected []string
	// arrived is called with each file that was read ahead. Optional.
	arrived func(body []byte)

	ready map[string]answer
}

type answer struct {
	body []byte
	err  error
}

// Get implements Reader.
func (r *readAhead) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	if _, ok := r.ready[location]; !ok {
		if i := slices.Index(r.expected, location); i >= 0 {
			end := min(i+aheadFiles, len(r.expected))
			r.readAll(ctx, r.expected[i:end])
			r.expected = r.expected[end:]
		}
	}
	a, ok := r.ready[location]
	delete(r.ready, location)
	if !ok || errors.Is(a.err, storage.ErrTooLarge) {
		return r.store.Get(ctx, location, maxBytes)
	}
	return a.body, a.err
}

// readAll replaces the files that are ready.
func (r *readAhead) readAll(ctx context.Context, locations []string) {
	answers := make([]answer, len(locations))
	var reading sync.WaitGroup
	for i, location := range locations {
		reading.Go(func() {
			defer background.Recover(nil, &answers[i].err)
			answers[i].body, answers[i].err = r.store.Get(ctx, location, aheadBytes)
		})
	}
	reading.Wait()
	r.ready = make(map[string]answer, len(locations))
	for i, a := range answers {
		if r.ready[locations[i]] = a; a.err == nil && r.arrived != nil {
			r.arrived(a.body)
		}
	}
}
