// Package metrics connects the parts of a node to its metrics: it records their events, and
// reads their state for each scrape.
package metrics

import (
	"errors"
	"time"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/ops"
	"github.com/floeberg/floeberg/ops/audit"
)

// ClusterEvents records the events of the cluster.
func ClusterEvents(m *ops.Metrics) cluster.Events {
	return cluster.Events{
		LeaderChanged:    m.LeaderChanged,
		Forwarded:        m.Forwarded,
		Proposed:         m.Proposed,
		Applied:          m.Applied,
		ReadIndex:        func(took time.Duration, _ error) { m.ReadIndex(took) },
		SnapshotTaken:    m.SnapshotTaken,
		CertificatesRead: func(err error) { m.CertificatesRead("cluster", err == nil) },
	}
}

// StoreCall records a call to an object store. A missing object does not count as a failure.
func StoreCall(m *ops.Metrics) func(operation string, took time.Duration, err error) {
	return func(operation string, took time.Duration, err error) {
		m.ObjectStore(operation, took, err != nil && !errors.Is(err, storage.ErrNotFound))
	}
}

// CatalogObserver records the events of the catalog.
func CatalogObserver(m *ops.Metrics) catalog.Observer {
	return catalog.Observer{
		CacheLookup: m.CacheLookup,
		Reported:    func(r *catalog.Report) { tableReported(m, r) },
		OrphanKept:  func(string) { m.OrphanKept() },
	}
}

// AuditObserver records the events of the audit log, and reads the state of its sinks for each
// scrape.
func AuditObserver(m *ops.Metrics, sinks func() []audit.SinkStatus) audit.Observer {
	metrics := m.WatchAudit(func() []ops.AuditGauges {
		var out []ops.AuditGauges
		for _, s := range sinks() {
			out = append(out, ops.AuditGauges{Sink: s.Sink, Up: s.Problem == nil, Waiting: s.Waiting})
		}
		return out
	})
	return audit.Observer{
		Recorded: func(e audit.Event) { metrics.Recorded(string(e)) },
		Lost:     metrics.Lost,
		Refused:  metrics.Refused,
		Wrote:    func(sink string, took time.Duration, err error) { metrics.Wrote(sink, took, err != nil) },
	}
}

// APIEvents records the events of HTTP requests.
func APIEvents(m *ops.Metrics) middleware.Events {
	return middleware.Events{
		RequestDone: func(d middleware.Done) { m.Request(d.Method, d.Route, d.Status, d.Elapsed) },
		AuthFailed:  m.AuthFailure,
		Denied:      func(string) { m.AuthFailure("denied") },
		Panicked:    m.Panicked,
	}
}

// tableReported updates the metrics from a client's scan report or commit report. It ignores values that have no metric.
func tableReported(m *ops.Metrics, r *catalog.Report) {
	timer := func(name string) *time.Duration {
		if t, ok := r.Timers[name]; ok {
			return &t.Total
		}
		return nil
	}
	counter := func(names ...string) *int64 {
		for _, name := range names {
			if n, ok := r.Counters[name]; ok {
				return &n
			}
		}
		return nil
	}
	switch r.Kind {
	case catalog.ScanReport:
		m.ScanReported(ops.ScanReport{
			Planning: timer("total-planning-duration"), DataFiles: counter("result-data-files"),
			// Accept both names: Iceberg's clients write the first, but the specification has the second.
			FileBytes: counter("total-file-size-in-bytes", "total-file-size-bytes"),
		})
	case catalog.CommitReport:
		m.CommitReported(ops.CommitReport{Duration: timer("total-duration"), Attempts: counter("attempts")})
	}
}
