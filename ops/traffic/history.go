package traffic

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"
)

const (
	// Step is the length of an interval. Intervals begin at multiples of Step, so they are aligned across nodes.
	Step = 15 * time.Second
	// Span is how long a node keeps an interval.
	Span = time.Hour
)

// Interval holds the request counts for a period of length Step.
type Interval struct {
	Start time.Time `json:"start"`
	Counts
}

// History holds the recent request counts of one node, by interval.
type History struct {
	read func() Counts

	mu sync.Mutex
	// counted is the last result of read.
	counted Counts
	// intervals are in the order of time. The last one is still running.
	intervals []Interval
}

// NewHistory returns an empty History. The parameter read is a function that returns the current request counts. These counts must never
// decrease.
func NewHistory(read func() Counts) *History {
	return &History{read: read, intervals: []Interval{{Start: currentStart()}}}
}

func currentStart() time.Time { return time.Now().UTC().Truncate(Step) }

// Run ends each interval on time, until the context ends.
func (h *History) Run(ctx context.Context) {
	for {
		select {
		case <-time.After(time.Until(currentStart().Add(Step))):
			h.sample()
		case <-ctx.Done():
			return
		}
	}
}

// sample adds the new requests to the running interval, begins the next one if it is due, and
// returns all intervals.
func (h *History) sample() []Interval {
	h.mu.Lock()
	defer h.mu.Unlock()
	running, counts := &h.intervals[len(h.intervals)-1], h.read()
	running.addDifference(&counts, &h.counted)
	h.counted = counts
	if start := currentStart(); !start.Equal(running.Start) {
		// Drop expired intervals, and intervals in the future, which exist if the clock was set back.
		h.intervals = slices.DeleteFunc(h.intervals, func(i Interval) bool { return !i.Start.Before(start) || start.Sub(i.Start) > Span })
		h.intervals = append(h.intervals, Interval{Start: start})
	}
	return slices.Clone(h.intervals)
}

// Handle serves a request that Gather sends from any node. The response lists this node's intervals.
func (h *History) Handle(context.Context, []byte) ([]byte, error) { return json.Marshal(h.sample()) }
