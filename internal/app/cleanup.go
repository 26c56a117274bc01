package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/floeberg/floeberg/internal/base/background"
)

// cleanup stops the parts of a node in the reverse order of their start.
type cleanup struct {
	running sync.Mutex
	steps   []step
}

// A step stops one part of a node. If stopping fails, the error begins with the step's name.
type step struct {
	name string
	stop func(context.Context) error
	// forRequests is true for a part that only serves requests and does no work of its own.
	forRequests bool
}

func (c *cleanup) add(name string, stop func(context.Context) error) {
	c.steps = append(c.steps, step{name: name, stop: stop})
}

// addForRequests adds a step for a part that requests need. The method stopWork skips such steps.
func (c *cleanup) addForRequests(name string, stop func(context.Context) error) {
	c.steps = append(c.steps, step{name, stop, true})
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

// run executes each step once. It continues after a step has failed, and after the context has ended. Concurrent calls wait for each other.
func (c *cleanup) run(ctx context.Context) error { return c.take(ctx, true) }

// stopWork is like run, but does not stop the parts that requests need.
func (c *cleanup) stopWork(ctx context.Context) error { return c.take(ctx, false) }

func (c *cleanup) take(ctx context.Context, all bool) error {
	c.running.Lock()
	defer c.running.Unlock()
	var errs []error
	for i := len(c.steps) - 1; i >= 0; i-- {
		last := c.steps[i]
		if last.forRequests && !all {
			continue
		}
		c.steps = slices.Delete(c.steps, i, i+1)
		if err := last.stop(ctx); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", last.name, err))
		}
	}
	return errors.Join(errs...)
}
