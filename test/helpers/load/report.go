package load

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// Report summarizes the requests of a load.
type Report struct {
	// Requests is the total number of requests. Codes counts them by status code.
	Requests int
	Codes    map[string]int
	// Failed lists the errors that a cluster may return during a fault. Wrong lists the responses that are always a bug.
	Failed, Wrong []error
	// Repeated is the number of changes that were sent again because their connection broke.
	Repeated int
	// Slowest is the longest time until a response.
	Slowest time.Duration
}

// Report summarizes the requests so far.
func (l *Load) Report() Report {
	a := &l.responses
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.report
	r.Codes = maps.Clone(r.Codes)
	r.Failed, r.Wrong = slices.Clone(r.Failed), slices.Clone(r.Wrong)
	return r
}

// String formats the report as one line.
func (r Report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d requests, %d changes repeated, slowest %s:", r.Requests, r.Repeated, r.Slowest.Round(time.Millisecond))
	for _, code := range slices.Sorted(maps.Keys(r.Codes)) {
		fmt.Fprintf(&b, " %d× %s,", r.Codes[code], code)
	}
	return strings.TrimSuffix(b.String(), ",")
}

// responses counts responses and is safe for concurrent use.
type responses struct {
	mu     sync.Mutex
	report Report
}

func (a *responses) add(got response, said reading) {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := &a.report
	if r.Codes == nil {
		r.Codes = map[string]int{}
	}
	r.Requests++
	r.Codes[said.code]++
	if got.err == nil && got.response.Unsure && got.op.Writes() {
		r.Repeated++
	}
	r.Slowest = max(r.Slowest, got.op.Returned.Sub(got.op.Called))
	switch {
	case said.wrong != "":
		r.Wrong = append(r.Wrong, fmt.Errorf("%s: %s", said.wrong, got))
	case !said.good:
		r.Failed = append(r.Failed, errors.New(got.String()))
	}
}

// last returns the latest wrong response or, if there is none, the latest failed one.
func (a *responses) last() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if all := slices.Concat(a.report.Failed, a.report.Wrong); len(all) > 0 {
		return all[len(all)-1]
	}
	return errors.New("all answers were good")
}
