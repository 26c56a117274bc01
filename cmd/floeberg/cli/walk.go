package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/base/parallel"
)

// readsAtOnce limits the concurrent requests of ReadEach.
const readsAtOnce = 8

var errNotRead = errors.New("the item was not read")

// ReadEach calls read for several items at once, and returns the results in the order of the items. After an error it starts no later
// items, and returns the first error in the order of the items. Some results are then missing.
//
// Concurrent requests compete for a rate limit, so one of them can lose all its retries. ReadEach then reads the unfinished items one at
// a time. So read must be safe to repeat, and must not hide an error for which client.IsRateLimited is true.
func ReadEach[T, R any](ctx context.Context, items []T, read func(context.Context, T) (R, error)) ([]R, error) {
	results, errs := make([]R, len(items)), slices.Repeat([]error{errNotRead}, len(items))
	// The reads keep the caller's context, so that the error of a later item cancels no earlier one.
	stopped := parallel.Each(ctx, parallel.AtOnce(readsAtOnce), items, func(_ context.Context, i int, item T) error {
		results[i], errs[i] = read(ctx, item)
		return errs[i]
	})
	for i := 0; stopped != nil && i < len(items); i++ {
		if errors.Is(errs[i], errNotRead) || client.IsRateLimited(errs[i]) {
			results[i], errs[i] = read(ctx, items[i])
		}
		if errs[i] != nil {
			return results, errs[i]
		}
	}
	return results, nil
}

// Walk calls visit for the namespace top, and then for each child that a call of visit returns. An empty top is the warehouse. Walk
// visits the namespaces of one depth with ReadEach. The results are in depth-first order, and begin with that of top.
func Walk[R any](ctx context.Context, top client.Name, visit func(context.Context, client.Name) (_ R, children []client.Name, _ error)) ([]R, error) {
	root := &walked[R]{name: top}
	for level := []*walked[R]{root}; len(level) > 0; {
		below, err := ReadEach(ctx, level, func(ctx context.Context, w *walked[R]) (children []client.Name, err error) {
			w.result, children, err = visit(ctx, w.name)
			return children, err
		})
		if err != nil {
			return nil, err
		}
		var next []*walked[R]
		for i, w := range level {
			for _, name := range below[i] {
				w.children = append(w.children, &walked[R]{name: name})
			}
			next = append(next, w.children...)
		}
		level = next
	}
	return root.appendResults(nil), nil
}

// walked is a namespace in the tree that Walk builds.
type walked[R any] struct {
	name     client.Name
	result   R
	children []*walked[R]
}

func (w *walked[R]) appendResults(results []R) []R {
	results = append(results, w.result)
	for _, child := range w.children {
		results = child.appendResults(results)
	}
	return results
}

// NamespacesBelow returns all namespaces below top, or those of the whole warehouse if top is empty. Parents come before their children.
func NamespacesBelow(ctx context.Context, c *client.Client, top client.Name) ([]client.Name, error) {
	names, err := Walk(ctx, top, func(ctx context.Context, namespace client.Name) (client.Name, []client.Name, error) {
		children, err := AllNames(c.Namespaces(ctx, namespace))
		// The namespace was dropped after it was listed, or the server has no nested namespaces.
		if len(namespace) > len(top) && client.IsUnsupported(err) {
			err = nil
		}
		return namespace, children, err
	})
	if err != nil {
		return nil, err
	}
	return names[1:], nil
}
