package storeproxy

import (
	"net/http"
	"net/url"
	"slices"
	"time"
)

// Request is a request that the store has responded to. It lasts from its arrival at the proxy until the response begins.
type Request struct {
	Method       string
	URL          *url.URL
	Began, Ended time.Time
}

// Requests are the requests of a job, in any order.
type Requests []Request

// Record calls job, and returns the requests that the store has responded to meanwhile. Calls must not overlap.
func (p *Proxy) Record(job func()) Requests {
	var requests Requests
	p.recordInto(&requests)
	job()
	p.recordInto(nil)
	return requests
}

func (p *Proxy) recordInto(requests *Requests) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recorded = requests
}

func (p *Proxy) recordResponse(r *http.Request, began time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.recorded != nil {
		*p.recorded = append(*p.recorded, Request{Method: r.Method, URL: r.URL, Began: began, Ended: time.Now()})
	}
}

// InARow returns a longest chain of requests in which each began after the previous one had ended.
func (requests Requests) InARow() (chain Requests) {
	byEnd := slices.SortedFunc(slices.Values(requests), func(a, b Request) int { return a.Ended.Compare(b.Ended) })
	for _, r := range byEnd {
		if len(chain) == 0 || r.Began.After(chain[len(chain)-1].Ended) {
			chain = append(chain, r)
		}
	}
	return chain
}

// AtOnce returns the highest number of requests that were waiting for their responses at one time.
func (requests Requests) AtOnce() (most int) {
	var begins, ends []time.Time
	for _, r := range requests {
		begins, ends = append(begins, r.Began), append(ends, r.Ended)
	}
	slices.SortFunc(begins, time.Time.Compare)
	slices.SortFunc(ends, time.Time.Compare)
	for earlier, began := range begins {
		ended, _ := slices.BinarySearchFunc(ends, began, time.Time.Compare)
		most = max(most, earlier+1-ended)
	}
	return most
}
