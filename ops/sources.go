package ops

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/floeberg/floeberg/internal/base/health"
)

// Sources holds the functions that each scrape calls, so each function must return at once from memory. If a function is nil, its
// metrics are left out.
type Sources struct {
	// Raft returns this node's Raft role and log position.
	Raft func() RaftGauges
	// Cluster is a summary of the cluster's status.
	Cluster func() ClusterGauges
	// Entities counts the catalog's objects. Because that may be costly, a result is reused for CountEvery.
	Entities func(context.Context) (EntityGauges, error)
	// CountEvery is how long a result of Entities is reused. Default 15 s.
	CountEvery time.Duration
	// Certificates returns the remaining validity of this node's certificates.
	Certificates func() []CertificateGauges
	// Gauges lists functions that return the values of additional series.
	Gauges []func() Gauges
}

// RaftGauges is a node's Raft role and log position.
type RaftGauges struct {
	// State is Follower, Candidate, Leader or Shutdown.
	State string
	// Term is the latest term seen.
	Term uint64
	// CommitIndex is the last log entry known to be on a majority.
	CommitIndex uint64
	// AppliedIndex is the last log entry applied to this node's state.
	AppliedIndex uint64
	// LastContact is the time since the last message from the leader; 0 on the leader.
	LastContact time.Duration
}

// ClusterGauges is a summary of the cluster's status.
type ClusterGauges struct {
	FailureTolerance, Warnings int
	// Voter is 1 if this node is a voter.
	Voter int
	// Members is the number of members by health.
	Members map[string]int
	// Proxies holds the metrics of HAProxy and keepalived. It is empty if there are no proxies.
	Proxies Gauges
	// Problems is the number of health problems of each kind.
	Problems map[ProblemLabels]int
}

// ProblemLabels identify a kind of health problem.
type ProblemLabels struct{ Code, Severity string }

// EntityGauges are the numbers of objects in the catalog.
type EntityGauges struct {
	Namespaces, Tables, Views int
	// Tasks is the number of background tasks by status.
	Tasks map[string]int
}

// CertificateGauges is the remaining validity of a certificate.
type CertificateGauges struct {
	// Use is the label that identifies the certificate.
	Use string
	// Left is negative if the certificate has expired.
	Left time.Duration
}

// countTimeout limits the time that counting may add to a scrape.
const countTimeout = 5 * time.Second

// Watch adds the metrics that are read from s. A later call replaces the sources of an earlier call.
func (m *Metrics) Watch(s Sources) {
	var all []collector
	if s.Raft != nil {
		all = append(all, func(out chan<- prometheus.Metric) { collectRaft(out, s.Raft()) })
	}
	if s.Cluster != nil {
		all = append(all, func(out chan<- prometheus.Metric) { collectCluster(out, s.Cluster()) })
	}
	if s.Entities != nil {
		if s.CountEvery == 0 {
			s.CountEvery = 15 * time.Second
		}
		c := &entityCounter{count: s.Entities, every: s.CountEvery}
		all = append(all, c.collect)
	}
	all = append(all, func(out chan<- prometheus.Metric) {
		if s.Certificates != nil {
			for _, f := range s.Certificates() {
				out <- certificateExpiry.value(f.Left.Seconds(), f.Use)
			}
		}
		for _, source := range s.Gauges {
			for series, value := range source() {
				out <- series.value(value)
			}
		}
	})
	if m.watched.Swap(&all) != nil {
		return
	}
	m.registry.MustRegister(collector(func(out chan<- prometheus.Metric) {
		var slow sync.WaitGroup // run the collectors concurrently, because each may block on the disk
		for _, collect := range *m.watched.Load() {
			slow.Go(func() { collect(out) })
		}
		slow.Wait()
	}))
}

// collector adds metrics that are read at each scrape. Its Describe method sends nothing, because the set of metrics
// depends on the sources.
type collector func(out chan<- prometheus.Metric)

// Describe implements prometheus.Collector.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(out chan<- prometheus.Metric) { c(out) }

func collectRaft(out chan<- prometheus.Metric, f RaftGauges) {
	for _, state := range []string{"Follower", "Candidate", "Leader", "Shutdown"} {
		out <- raftState.value(boolValue(state == f.State), state)
	}
	out <- raftTerm.value(float64(f.Term))
	out <- raftCommitIndex.value(float64(f.CommitIndex))
	out <- raftAppliedIndex.value(float64(f.AppliedIndex))
	out <- raftLastContact.value(f.LastContact.Seconds())
}

func collectCluster(out chan<- prometheus.Metric, f ClusterGauges) {
	out <- clusterVoter.value(float64(f.Voter))
	out <- clusterFailureTolerance.value(float64(f.FailureTolerance))
	out <- clusterWarnings.value(float64(f.Warnings))
	for series, value := range f.Proxies {
		out <- series.value(value)
	}
	for label, n := range f.Members {
		out <- clusterMembers.value(float64(n), label)
	}
	for labels, n := range f.Problems {
		out <- healthProblems.value(float64(n), labels.Code, labels.Severity)
	}
	for _, kind := range health.Kinds() {
		if kind.Alert != "" {
			out <- healthAlertInfo.value(1, kind.Code, kind.Alert)
		}
	}
}

// entityCounter keeps the last counts, so that frequent scrapes don't each read the whole state.
type entityCounter struct {
	count func(context.Context) (EntityGauges, error)
	every time.Duration

	mu      sync.Mutex
	counted time.Time
	last    EntityGauges
}

func (c *entityCounter) collect(out chan<- prometheus.Metric) {
	f, err := c.latest()
	if err != nil {
		for _, s := range []*Series{namespaces, tables, views, tasks} {
			out <- prometheus.NewInvalidMetric(s.desc, err)
		}
		return
	}
	out <- namespaces.value(float64(f.Namespaces))
	out <- tables.value(float64(f.Tables))
	out <- views.value(float64(f.Views))
	for status, n := range f.Tasks {
		out <- tasks.value(float64(n), status)
	}
}

func (c *entityCounter) latest() (EntityGauges, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.counted.IsZero() && time.Since(c.counted) < c.every {
		return c.last, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), countTimeout)
	defer cancel()
	f, err := c.count(ctx)
	if err != nil {
		return f, err
	}
	c.last, c.counted = f, time.Now()
	return f, nil
}

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
