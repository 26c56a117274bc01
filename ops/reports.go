package ops

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// reportMetrics hold the statistics that clients report of their work on tables. Table names are not used as labels,
// because their number is unlimited.
type reportMetrics struct {
	reports        *prometheus.CounterVec
	scanPlanning   prometheus.Histogram
	scanFiles      prometheus.Histogram
	scanBytes      prometheus.Histogram
	commitDuration prometheus.Histogram
	commitAttempts prometheus.Histogram
}

func newReportMetrics(r registry) reportMetrics {
	return reportMetrics{
		reports:        r.counters("table_reports_total", "Reports that clients sent about their work on tables.", "type", "scan", "commit"),
		scanPlanning:   r.histogram("client_scan_planning_duration_seconds", "Time that clients took to plan a scan, as reported by them.", latencyBuckets),
		scanFiles:      r.histogram("client_scan_result_data_files", "Data files that a scan was planned to read, as reported by clients.", []float64{1, 10, 100, 1000, 10_000, 100_000, 1_000_000}),
		scanBytes:      r.histogram("client_scan_file_size_bytes", "Size of the data files of a scan, as reported by clients.", prometheus.ExponentialBuckets(1<<20, 8, 9)),
		commitDuration: r.histogram("client_commit_duration_seconds", "Time of a commit with its retries, as reported by clients.", latencyBuckets),
		commitAttempts: r.histogram("client_commit_attempts", "Attempts that a commit took, as reported by clients.", []float64{1, 2, 3, 5, 10, 20}),
	}
}

// ScanReport holds a client's statistics of a scan. A field is nil if the client did not report it.
type ScanReport struct {
	Planning  *time.Duration
	DataFiles *int64
	FileBytes *int64
}

// CommitReport holds a client's statistics of a commit. A field is nil if the client did not report it.
type CommitReport struct {
	Duration *time.Duration
	Attempts *int64
}

// ScanReported records a client's report about a scan.
func (m *Metrics) ScanReported(f ScanReport) {
	m.reports.reports.WithLabelValues("scan").Inc()
	if f.Planning != nil {
		m.reports.scanPlanning.Observe(f.Planning.Seconds())
	}
	if f.DataFiles != nil {
		m.reports.scanFiles.Observe(float64(*f.DataFiles))
	}
	if f.FileBytes != nil {
		m.reports.scanBytes.Observe(float64(*f.FileBytes))
	}
}

// CommitReported records a client's report about a commit.
func (m *Metrics) CommitReported(f CommitReport) {
	m.reports.reports.WithLabelValues("commit").Inc()
	if f.Duration != nil {
		m.reports.commitDuration.Observe(f.Duration.Seconds())
	}
	if f.Attempts != nil {
		m.reports.commitAttempts.Observe(float64(*f.Attempts))
	}
}
