package ops

import (
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/ops/traffic"
)

var latencyBuckets = traffic.Buckets[:]

// The label values that are known in advance.
var (
	authReasons = []string{
		"missing", "malformed", "unknown", "expired", "revoked", "unknown_signer", "bad_token", "expired_token", "others_token", "foreign_token", "join_token", "login_code", "login_token",
		"unavailable", "other", "denied", "certificate",
		"token_malformed", "token_issuer", "token_signature", "token_audience", "token_time", "token_claims", "token_groups",
	}
	storeOperations = []string{
		"get", "put", "exists", "delete", "delete_many", "list", "upload", "download", "abort_uploads", "ensure_folder", "issue",
	}
)

// Metrics holds the metrics of one node. Its methods count events, and are fast and safe for concurrent use. Current values are
// read from Sources at each scrape.
type Metrics struct {
	watched  atomic.Pointer[[]collector] // see Watch
	registry registry

	requests           *prometheus.HistogramVec
	connections        prometheus.Gauge
	connectionsRefused *prometheus.CounterVec
	rateLimited        *prometheus.CounterVec
	cacheHits          atomic.Uint64
	cacheMisses        atomic.Uint64
	authFailures       *prometheus.CounterVec
	authorizations     prometheus.Histogram
	leaderChanges      prometheus.Counter
	forwarded          *prometheus.CounterVec
	readIndex          prometheus.Histogram
	apply              prometheus.Histogram
	stateApply         prometheus.Histogram
	panics             prometheus.Counter
	conflicts          prometheus.Counter
	orphans            prometheus.Counter
	snapshots          prometheus.Histogram
	snapshotBytes      prometheus.Gauge
	uploads            prometheus.Histogram
	uploadBytes        prometheus.Gauge
	uploadFailures     prometheus.Counter
	objectStore        *prometheus.HistogramVec
	objectStoreErrors  *prometheus.CounterVec
	warehouseErrors    *prometheus.CounterVec
	taskRuns           *prometheus.CounterVec
	taskDuration       prometheus.Histogram
	purgedFiles        prometheus.Counter
	maintenanceJobs    *prometheus.CounterVec
	maintenanceDeleted prometheus.Counter
	certificateReloads *prometheus.CounterVec
	reports            reportMetrics

	mu   sync.Mutex
	open map[net.Conn]bool
}

// NewMetrics returns the metrics of a node that runs the given version of the binary.
func NewMetrics(version string) *Metrics {
	r := registry{prometheus.NewRegistry()}
	m := &Metrics{
		registry:           r,
		requests:           r.histogramVec("request_duration_seconds", "Time to answer HTTP requests.", "method", "route", "status"),
		connections:        r.gauge("active_connections", "Open HTTP connections."),
		connectionsRefused: r.counters("connections_refused_total", "HTTP connections closed at once because a connection limit was reached.", "limit", "total", "address"),
		rateLimited:        r.counters("rate_limited_total", "Requests refused because a rate limit was exceeded.", "limit", "principal", "address", "failures"),
		authFailures:       r.counters("auth_failures_total", "Requests refused before they reached the catalog.", "reason", authReasons...),
		authorizations:     r.histogram("policy_evaluation_duration_seconds", "Time to authorize a request.", []float64{.000001, .000005, .00001, .000025, .00005, .0001, .00025, .0005, .001, .005, .025, .1}),
		leaderChanges:      r.counter("leader_changes_total", "Leader changes that this node has seen."),
		forwarded:          r.counters("forwarded_requests_total", "Changes that this node forwarded to the leader.", "result", "ok", "not_leader", "busy", "broken"),
		readIndex:          r.histogram("read_index_duration_seconds", "Time to prove this node's state current for a linearizable read.", latencyBuckets),
		apply:              r.histogram("raft_apply_duration_seconds", "Time from the leader's proposal of a log entry until a majority has it on disk and it is applied.", latencyBuckets),
		stateApply:         r.histogram("state_apply_duration_seconds", "Time for the state machine to apply a batch of log entries.", latencyBuckets),
		panics:             r.counter("panics_total", "Requests whose handler panicked; each is a defect."),
		conflicts:          r.counter("commit_conflicts_total", "Proposals rejected because another change came first; most are retried."),
		orphans:            r.counter("orphaned_files_total", "Metadata files that no table refers to and that were left in the store."),
		snapshots:          r.histogram("snapshot_duration_seconds", "Time to write a Raft snapshot.", []float64{.01, .05, .1, .5, 1, 5, 10, 30, 60, 300}),
		snapshotBytes:      r.gauge("snapshot_bytes", "Size of the last Raft snapshot."),
		uploads:            r.histogram("snapshot_upload_duration_seconds", "Time to write a backup and read it back.", []float64{.1, .5, 1, 5, 10, 30, 60, 300, 900, 3600}),
		uploadBytes:        r.gauge("snapshot_upload_bytes", "Size of the last backup that this node wrote."),
		uploadFailures:     r.counter("snapshot_upload_failures_total", "Backups that could not be written or failed their check."),
		objectStore:        r.histogramVec("object_store_duration_seconds", "Time of calls to the object store, retries included.", "operation"),
		objectStoreErrors:  r.counters("object_store_errors_total", "Failed calls to the object store; a missing object is no failure.", "operation", storeOperations...),
		warehouseErrors:    r.counterVec("warehouse_store_errors_total", "Failed calls to the object store of a warehouse; a missing object is no failure.", "warehouse", "operation"),
		taskRuns:           r.counters("task_runs_total", "Runs of background tasks that ended on this node.", "result", "done", "failed", "given_back", "lost"),
		taskDuration:       r.histogram("task_run_duration_seconds", "Time of a run of a background task.", []float64{.01, .05, .1, .5, 1, 5, 10, 30, 60, 300, 1800, 7200}),
		purgedFiles:        r.counter("purged_files_total", "Files of dropped tables that this node deleted."),
		maintenanceJobs:    r.counterVec("maintenance_results_total", "Parts of maintenance runs that ended on this node.", "part", "outcome"),
		maintenanceDeleted: r.counter("maintenance_deleted_files_total", "Unused files of tables that this node deleted."),
		certificateReloads: r.counterVec("certificate_reloads_total", "Reloads of certificates; after a failed one the previous certificates stay in use.", "use", "result"),
		reports:            newReportMetrics(r),
		open:               make(map[net.Conn]bool),
	}
	for _, operation := range storeOperations {
		m.objectStore.WithLabelValues(operation)
	}
	for _, part := range []string{"compact", "manifests", "expire", "orphans", "retain"} {
		for _, outcome := range []string{"done", "partial", "skipped", "failed"} {
			m.maintenanceJobs.WithLabelValues(part, outcome)
		}
	}
	for _, use := range []string{"cluster", "http", "oidc_ca"} {
		m.certificateReloads.WithLabelValues(use, "ok")
		m.certificateReloads.WithLabelValues(use, "failed")
	}
	r.counterFunc("cache_hits_total", "Table loads answered from the cache of table documents.", m.cacheHits.Load)
	r.counterFunc("cache_misses_total", "Table loads whose document had to be assembled.", m.cacheMisses.Load)
	r.counterFunc("background_panics_total", "Panics in this process's background work, which goes on; each is a defect.", background.Panics)
	r.gaugeFunc("cache_hit_ratio", "Share of table loads answered from the cache since the start.", m.hitRatio)
	r.gaugeVec("build_info", "Always 1; the version is in the label.", "version").WithLabelValues(version).Set(1)
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// Handler serves scrapes.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{
		// One broken source must not hide the other metrics.
		ErrorHandling: promhttp.ContinueOnError,
		// A scrape reads the state, so the number of concurrent ones is limited.
		MaxRequestsInFlight: 4,
	})
}

// Request records a completed HTTP request. route must be the route's pattern and not the request's path, because the number of
// paths is unlimited.
func (m *Metrics) Request(method, route string, status int, d time.Duration) {
	m.requests.WithLabelValues(methodLabel(method), route, strconv.Itoa(status)).Observe(d.Seconds())
}

// methodLabel replaces unknown methods, so that a client can't create any number of series.
func methodLabel(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions:
		return method
	}
	return "other"
}

// ConnState is the hook of an http.Server that counts its open connections.
func (m *Metrics) ConnState(conn net.Conn, state http.ConnState) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch state {
	case http.StateNew:
		m.open[conn] = true
	case http.StateClosed, http.StateHijacked:
		delete(m.open, conn)
	case http.StateActive, http.StateIdle:
	}
	m.connections.Set(float64(len(m.open)))
}

// ConnectionRefused counts a connection that was refused because of a connection limit. In this and the following
// methods, string arguments become label values, so they must come from a small fixed set.
func (m *Metrics) ConnectionRefused(limit string) { m.connectionsRefused.WithLabelValues(limit).Inc() }

// RateLimited counts a request that exceeded a rate limit.
func (m *Metrics) RateLimited(limit string) { m.rateLimited.WithLabelValues(limit).Inc() }

// CacheLookup counts a lookup in the cache of table documents.
func (m *Metrics) CacheLookup(hit bool) {
	if hit {
		m.cacheHits.Add(1)
		return
	}
	m.cacheMisses.Add(1)
}

// AuthFailure counts a request that failed authentication or authorization.
func (m *Metrics) AuthFailure(reason string) { m.authFailures.WithLabelValues(reason).Inc() }

// Authorized records how long an authorization took, whatever its result.
func (m *Metrics) Authorized(d time.Duration) { m.authorizations.Observe(d.Seconds()) }

// LeaderChanged counts a new leader.
func (m *Metrics) LeaderChanged() { m.leaderChanges.Inc() }

// Forwarded counts changes that were forwarded to the leader in one call.
func (m *Metrics) Forwarded(result string, changes int) {
	m.forwarded.WithLabelValues(result).Add(float64(changes))
}

// ReadIndex records how long it took to get a read index.
func (m *Metrics) ReadIndex(d time.Duration) { m.readIndex.Observe(d.Seconds()) }

// Proposed records the time from the leader's proposal of a log entry until it was applied.
func (m *Metrics) Proposed(d time.Duration) { m.apply.Observe(d.Seconds()) }

// Applied records how long the state machine took to apply a batch of log entries.
func (m *Metrics) Applied(d time.Duration) { m.stateApply.Observe(d.Seconds()) }

// Panicked counts a request whose handler panicked.
func (m *Metrics) Panicked() { m.panics.Inc() }

// CommitConflict counts a proposal that was rejected because another change came first.
func (m *Metrics) CommitConflict() { m.conflicts.Inc() }

// OrphanKept counts a metadata file that was left in the object store although no table refers to it.
func (m *Metrics) OrphanKept() { m.orphans.Inc() }

// SnapshotTaken records a snapshot of the state.
func (m *Metrics) SnapshotTaken(d time.Duration, bytes int64) {
	m.snapshots.Observe(d.Seconds())
	m.snapshotBytes.Set(float64(bytes))
}

// SnapshotUploaded records a snapshot that was written to the snapshot store.
func (m *Metrics) SnapshotUploaded(d time.Duration, bytes int64) {
	m.uploads.Observe(d.Seconds())
	m.uploadBytes.Set(float64(bytes))
}

// SnapshotUploadFailed counts a snapshot that could not be written to the snapshot store.
func (m *Metrics) SnapshotUploadFailed() { m.uploadFailures.Inc() }

// ObjectStore records a call to the object store.
func (m *Metrics) ObjectStore(operation string, d time.Duration, failed bool) {
	m.objectStore.WithLabelValues(operation).Observe(d.Seconds())
	if failed {
		m.objectStoreErrors.WithLabelValues(operation).Inc()
	}
}

// WarehouseStoreFailed counts a failed call to the object store of a warehouse.
func (m *Metrics) WarehouseStoreFailed(warehouse, operation string) {
	m.warehouseErrors.WithLabelValues(warehouse, operation).Inc()
}

// TaskRun records a run of a background task.
func (m *Metrics) TaskRun(result string, d time.Duration) {
	m.taskRuns.WithLabelValues(result).Inc()
	m.taskDuration.Observe(d.Seconds())
}

// FilesPurged counts deleted files of a dropped table.
func (m *Metrics) FilesPurged(n int) { m.purgedFiles.Add(float64(n)) }

// MaintenancePart counts a finished part of a maintenance run, such as "compact", by outcome.
func (m *Metrics) MaintenancePart(part, outcome string) {
	m.maintenanceJobs.WithLabelValues(part, outcome).Inc()
}

// MaintenanceDeleted counts unused files of a table that were deleted.
func (m *Metrics) MaintenanceDeleted(n int) { m.maintenanceDeleted.Add(float64(n)) }

// CertificatesRead counts a reload of certificates. The parameter use names their purpose, such as "cluster".
func (m *Metrics) CertificatesRead(use string, ok bool) {
	result := "ok"
	if !ok {
		result = "failed"
	}
	m.certificateReloads.WithLabelValues(use, result).Inc()
}

func (m *Metrics) hitRatio() float64 {
	hits, misses := float64(m.cacheHits.Load()), float64(m.cacheMisses.Load())
	if hits+misses == 0 {
		return 0
	}
	return hits / (hits + misses)
}
