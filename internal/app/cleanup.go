package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/floeberg/floeberg/internal/base/background"
)

// cleanup stops the parts of a node in the reverse order of their start.
type cleanup struct {
	running sync.Mutex
	steps   []step
}

// step stops one part. Its name is the prefix of its error.
type step struct {
	name string
	stop func(context.Context) error
}

func (c *cleanup) add(name string, stop func(context.Context) error) {
	c.steps = append(c.steps, step{name, stop})
}

// background runs f until the cleanup ends its context.
func (c *cleanup) background(name string, logger *slog.Logger, f func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	var group sync.WaitGroup
	group.Go(func() { background.Run(ctx, logger, f) })
	c.add(name, func(context.Context) error {
		cancel()
		group.Wait()
		return nil
	})
}

// run takes all steps once, also those after a failed one and after the end of the context.
// Concurrent calls wait for each other.
func (c *cleanup) run(ctx context.Context) error {
	c.running.Lock()
	defer c.running.Unlock()
	var errs []error
	for len(c.steps) > 0 {
		last := c.steps[len(c.steps)-1]
		c.steps = c.steps[:len(c.steps)-1]
		if err := last.stop(ctx); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", last.name, err))
		}
	}
	return errors.Join(errs...)
}
