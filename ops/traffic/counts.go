// Package traffic holds a node's request counts of the last hour in memory, and sums the counts of all nodes. It
// samples the existing metrics, so it adds no work to a request.
package traffic

import "slices"

// Buckets are the upper bounds of the latency histogram, in seconds. They range from the latency of a cached table load to a
// request's deadline. Nodes exchange counts by bucket index, so changing the buckets requires a new Service name.
var Buckets = [...]float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30}

// Counts are numbers of completed requests.
type Counts struct {
	Requests uint64 `json:"requests,omitempty"`
	// ClientErrors have a status from 400 to 499, and ServerErrors a higher one.
	ClientErrors uint64 `json:"client_errors,omitempty"`
	ServerErrors uint64 `json:"server_errors,omitempty"`
	// Within is a cumulative histogram: Within[i] counts the requests that took at most Buckets[i] seconds.
	Within [len(Buckets)]uint64 `json:"within,omitzero"`
}

// addDifference adds now minus before to each count in c.
func (c *Counts) addDifference(now, before *Counts) {
	c.Requests += now.Requests - before.Requests
	c.ClientErrors += now.ClientErrors - before.ClientErrors
	c.ServerErrors += now.ServerErrors - before.ServerErrors
	for i := range c.Within {
		c.Within[i] += now.Within[i] - before.Within[i]
	}
}

// Quantile estimates a latency quantile in seconds, as Prometheus does; share is between 0 and 1. It returns nil if
// there are no requests.
func (c *Counts) Quantile(share float64) *float64 {
	if c.Requests == 0 {
		return nil
	}
	rank := share * float64(c.Requests)
	i := slices.IndexFunc(c.Within[:], func(n uint64) bool { return float64(n) >= rank })
	if i < 0 {
		return new(Buckets[len(Buckets)-1])
	}
	var lower, below float64
	if i > 0 {
		lower, below = Buckets[i-1], float64(c.Within[i-1])
	}
	return new(lower + (Buckets[i]-lower)*(rank-below)/(float64(c.Within[i])-below))
}
