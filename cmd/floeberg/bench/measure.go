package bench

import (
	"context"
	"math"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// schedule determines when the workers of a phase send their requests.
type schedule struct {
	began, end time.Time
	rate       float64 // requests per second; 0 for no fixed rate
	begun      atomic.Int64
}

// next returns the start time for measuring the next request's latency. At a fixed rate, this is the time at which the request was due, even
// if the request had to wait for a free connection. If that wait were not counted, a slow server would look faster than it is (coordinated
// omission). At a fixed rate, all scheduled requests are sent, even if that takes longer than planned.
func (s *schedule) next(ctx context.Context) (due time.Time, ok bool) {
	if s.rate == 0 {
		now := time.Now()
		return now, now.Before(s.end) && ctx.Err() == nil
	}
	due = s.began.Add(time.Duration(float64(s.begun.Add(1)-1) / s.rate * float64(time.Second)))
	if !due.Before(s.end) {
		return due, false
	}
	if wait := time.Until(due); wait > 0 {
		backoff.Sleep(ctx, wait)
		due = time.Now() // exclude the timer's lateness from the server's latency
	}
	return due, ctx.Err() == nil
}

// maxLatency is the largest latency that the histograms can record.
const maxLatency = time.Hour

// recorder collects the responses to one kind of request.
type recorder struct {
	mu     sync.Mutex
	times  *hdrhistogram.Histogram // latencies of successful requests, in microseconds
	errors map[string]int
	first  error
	last   time.Time // time of the last success, initially the start of the measurement
	gap    time.Duration
}

func (c *recorder) add(took time.Duration, at time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		code := "no answer"
		if n := status(err); n != 0 {
			code = strconv.Itoa(n)
		}
		c.errors[code]++
		if c.first == nil {
			c.first = err
		}
		return
	}
	_ = c.times.RecordValue(min(took, maxLatency).Microseconds()) // fails only for a value outside the histogram's range
	if at.After(c.last) {
		c.gap, c.last = max(c.gap, at.Sub(c.last)), at
	}
}

// measure repeatedly sends the requests of one part of a phase, over the given number of connections. It returns a result for
// each kind of request.
func (r *run) measure(ctx context.Context, part []*request, connections int) []Result {
	before, _ := r.usage(ctx) // nil if the server's resource usage is unavailable
	began := time.Now()
	s := &schedule{began: began, end: began.Add(r.Duration), rate: r.Rate}
	found := map[*request]*recorder{}
	for _, q := range part {
		found[q] = &recorder{times: hdrhistogram.New(1, maxLatency.Microseconds(), 3), errors: map[string]int{}, last: began}
	}
	var wg sync.WaitGroup
	for _, w := range r.workers[:connections] {
		wg.Go(func() { w.work(ctx, part, s, found) })
	}
	wg.Wait()
	ended := time.Now()
	after, _ := r.usage(ctx)

	var results []Result
	var all int64
	for _, q := range part {
		if c := found[q]; c != nil {
			delete(found, q) // report each request once, even if part lists it several times
			res := c.result(began, ended)
			res.Operation, res.Write, res.Connections = q.name, q.write, connections
			results = append(results, res)
			all += res.Requests + res.Failed
		}
	}
	// Omit the resource usage if the CPU counter has decreased, which means that the server was restarted.
	if before != nil && after != nil && after.cpuSeconds >= before.cpuSeconds && all > 0 {
		cpu, memory := math.Round((after.cpuSeconds-before.cpuSeconds)*1e6/float64(all))/1000, rounded(after.memoryBytes/1e6)
		for i := range results {
			results[i].CPUMs, results[i].MemoryMB = &cpu, &memory
		}
	}
	return results
}

func (c *recorder) result(began, ended time.Time) Result {
	ms := func(us int64) float64 { return rounded(float64(us) / 1000) }
	seconds := ended.Sub(began).Seconds()
	res := Result{
		Seconds: rounded(seconds), Requests: c.times.TotalCount(), Errors: c.errors,
		PerSecond: rounded(float64(c.times.TotalCount()) / seconds), MeanMs: rounded(c.times.Mean() / 1000),
		P50Ms: ms(c.times.ValueAtQuantile(50)), P95Ms: ms(c.times.ValueAtQuantile(95)),
		P99Ms: ms(c.times.ValueAtQuantile(99)), P999Ms: ms(c.times.ValueAtQuantile(99.9)),
		GapMs: ms(max(c.gap, ended.Sub(c.last)).Microseconds()),
	}
	for _, n := range c.errors {
		res.Failed += int64(n)
	}
	if c.first != nil {
		res.FirstError = c.first.Error()
	}
	return res
}
