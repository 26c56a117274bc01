package metrics

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/ops"
)

// statusPause is the minimum time between two reads of the cluster's status.
const statusPause = 2 * time.Second

// ClusterStatus summarizes the status of the cluster for scrapes. To read the status, a node asks all members, which takes a
// second if a member does not respond. So a scrape does not wait: it gets the last summary and triggers the next read.
type ClusterStatus struct {
	self   string
	read   func(context.Context) (*management.ClusterStatus, error)
	wanted chan struct{}
	last   atomic.Pointer[ops.ClusterGauges]
}

// NewClusterStatus returns a ClusterStatus that calls read to fetch the status. self is the id of this node.
func NewClusterStatus(self string, read func(context.Context) (*management.ClusterStatus, error)) *ClusterStatus {
	s := &ClusterStatus{self: self, read: read, wanted: make(chan struct{}, 1)}
	s.last.Store(summarize(self, &management.ClusterStatus{}))
	return s
}

// Run reads the status after each scrape, until the context ends.
func (s *ClusterStatus) Run(ctx context.Context) {
	for {
		select {
		case <-s.wanted:
		case <-ctx.Done():
			return
		}
		status, err := s.read(ctx)
		if err != nil {
			status = &management.ClusterStatus{} // for example, this node was removed
		}
		s.last.Store(summarize(s.self, status))
		select {
		case <-time.After(statusPause):
		case <-ctx.Done():
			return
		}
	}
}

func (s *ClusterStatus) gauges() ops.ClusterGauges {
	select {
	case s.wanted <- struct{}{}:
	default: // a read is due already
	}
	return *s.last.Load()
}

func summarize(self string, s *management.ClusterStatus) *ops.ClusterGauges {
	out := &ops.ClusterGauges{
		FailureTolerance: s.FailureTolerance, Warnings: len(s.Warnings), Proxies: proxyGauges(self, s), Problems: countProblems(s),
		Members: map[string]int{cluster.HealthHealthy: 0, cluster.HealthUnhealthy: 0, cluster.HealthUnreachable: 0},
	}
	for i := range s.Members {
		out.Members[s.Members[i].Health]++
		if s.Members[i].ID == self && s.Members[i].Role != "nonvoter" {
			out.Voter = 1
		}
	}
	return out
}

// countProblems counts the problems by kind. It includes kinds with a count of zero, so that their series exist.
func countProblems(s *management.ClusterStatus) map[ops.ProblemLabels]int {
	counts := make(map[ops.ProblemLabels]int)
	for _, kind := range health.Kinds() {
		counts[ops.ProblemLabels{Code: kind.Code, Severity: string(kind.Severity)}] = 0
	}
	for _, p := range s.Problems {
		counts[ops.ProblemLabels{Code: p.Code, Severity: p.Severity}]++
	}
	return counts
}

func proxyGauges(self string, s *management.ClusterStatus) ops.Gauges {
	out := ops.Gauges{}
	for _, p := range s.Proxies {
		if p.Node != self {
			continue
		}
		out[ops.ProxyProblems], out[ops.VirtualIPHeld] = float64(len(p.Problems)), 0
		if p.HoldsVirtualIP {
			out[ops.VirtualIPHeld] = 1
		}
		if p.Certificate != nil {
			out[ops.ProxyCertificateExpiry] = time.Until(p.Certificate.ExpiresAt).Seconds()
		}
	}
	if v := s.VirtualIP; v != nil {
		out[ops.VirtualIPHolders] = float64(len(v.Holders))
		if v.HeldByUnknown {
			out[ops.VirtualIPHolders] = 1
		}
	}
	return out
}
