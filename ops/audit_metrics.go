package ops

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// AuditGauges is the state of one sink of the audit log.
type AuditGauges struct {
	Sink    string
	Up      bool
	Waiting int
}

// AuditMetrics are the metrics of the audit log.
type AuditMetrics struct {
	records  *prometheus.CounterVec
	lost     *prometheus.CounterVec
	refused  prometheus.Counter
	writes   *prometheus.HistogramVec
	failures *prometheus.CounterVec
}

// WatchAudit adds the metrics of the audit log. The parameter sinks is a function that is called on each scrape. Call WatchAudit at most once.
func (m *Metrics) WatchAudit(sinks func() []AuditGauges) *AuditMetrics {
	a := &AuditMetrics{
		records:  m.registry.counters("audit_records_total", "Records of the audit log.", "event", "authentication", "decision", "outcome", "credentials", "begin", "end", "lost"),
		lost:     m.registry.counterVec("audit_lost_records_total", "Audit records that a sink lost.", "sink"),
		refused:  m.registry.counter("audit_refused_changes_total", "Changes refused because no audit record of them could be written."),
		writes:   m.registry.histogramVec("audit_write_duration_seconds", "Time of writes to sinks of the audit log.", "sink"),
		failures: m.registry.counterVec("audit_write_failures_total", "Failed writes to sinks of the audit log.", "sink"),
	}
	m.registry.MustRegister(collector(func(out chan<- prometheus.Metric) {
		for _, f := range sinks() {
			// Create the series now, so that they report 0 before the first failure.
			a.lost.WithLabelValues(f.Sink)
			a.failures.WithLabelValues(f.Sink)
			out <- auditSinkUp.value(boolValue(f.Up), f.Sink)
			out <- auditSinkWaiting.value(float64(f.Waiting), f.Sink)
		}
	}))
	return a
}

// Recorded counts an audit record.
func (a *AuditMetrics) Recorded(event string) { a.records.WithLabelValues(event).Inc() }

// Lost counts audit records that a sink lost.
func (a *AuditMetrics) Lost(sink string, n uint64) { a.lost.WithLabelValues(sink).Add(float64(n)) }

// Refused counts a change that was refused because it could not be recorded.
func (a *AuditMetrics) Refused() { a.refused.Inc() }

// Wrote records an attempt to write to a sink.
func (a *AuditMetrics) Wrote(sink string, took time.Duration, failed bool) {
	a.writes.WithLabelValues(sink).Observe(took.Seconds())
	if failed {
		a.failures.WithLabelValues(sink).Inc()
	}
}
