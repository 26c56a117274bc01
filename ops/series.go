package ops

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// Series is a metric whose value is read at each scrape.
type Series struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

// Gauges are the values of series without labels.
type Gauges map[*Series]float64

// newSeries declares a series; it is a counter if its name ends in _total.
func newSeries(name, help string, labels ...string) *Series {
	kind := prometheus.GaugeValue
	if strings.HasSuffix(name, "_total") {
		kind = prometheus.CounterValue
	}
	return &Series{desc: prometheus.NewDesc(prometheus.BuildFQName(namespace, "", name), help, labels, nil), kind: kind}
}

func (s *Series) value(v float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(s.desc, s.kind, v, labels...)
}

// Series whose values this package reads from structs such as RaftGauges.
var (
	raftState         = newSeries("raft_state", "1 for the state that this node is in, 0 for the others.", "state")
	raftTerm          = newSeries("raft_term", "Latest Raft term seen.")
	raftCommitIndex   = newSeries("raft_commit_index", "Last log entry known to be on a majority.")
	raftAppliedIndex  = newSeries("raft_applied_index", "Last log entry applied to this node's state.")
	raftLastContact   = newSeries("raft_last_contact_seconds", "Time since the last message from the leader; 0 on the leader.")
	namespaces        = newSeries("namespaces", "Namespaces in the catalog.")
	tables            = newSeries("tables", "Tables in the catalog.")
	views             = newSeries("views", "Views in the catalog.")
	tasks             = newSeries("tasks", "Background tasks in the catalog, those that ended in the last days included.", "status")
	certificateExpiry = newSeries("certificate_expiry_seconds", "Time until a certificate of this node or its authority expires; negative after that.", "use")
	auditSinkUp       = newSeries("audit_sink_up", "1 if a sink of the audit log accepts records, otherwise 0.", "sink")
	auditSinkWaiting  = newSeries("audit_sink_waiting_records", "Records that wait for a sink of the audit log.", "sink")
)

// The cluster as "floeberg cluster status" shows it.
var (
	clusterVoter            = newSeries("cluster_voter", "1 if this node is a voter.")
	clusterFailureTolerance = newSeries("cluster_failure_tolerance", "Machines that can still fail before writes stop. It counts voters and proxies.")
	clusterMembers          = newSeries("cluster_members", "Members of the cluster.", "health")
	clusterWarnings         = newSeries("cluster_warnings", "Warnings of \"floeberg cluster status\".")
	healthProblems          = newSeries("health_problems", "Problems in \"floeberg cluster status\".", "code", "severity")
	healthAlertInfo         = newSeries("health_alert_info", "1 for each code of a problem that has an alert of its own.", "code", "alertname")
)

// Metrics of HAProxy and keepalived, reported if floeberg configures them.
var (
	ProxyProblems          = newSeries("proxy_problems", "Warnings about HAProxy and keepalived on this machine.")
	ProxyCertificateExpiry = newSeries("proxy_certificate_expiry_seconds", "Time until the certificate on this machine's port 443 expires.")
	VirtualIPHeld          = newSeries("virtual_ip_held", "1 if this machine holds the virtual IP.")
	VirtualIPHolders       = newSeries("virtual_ip_holders", "Machines that hold the virtual IP.")
)

// The expiry of API keys.
var (
	KeysExpiring = newSeries("keys_expiring", "API keys that expire soon and have not been rotated.")
	KeyExpiry    = newSeries("key_expiry_seconds", "Time until the next active API key expires; +Inf if none does.")
)

// The Raft log and the queues of proposals.
var (
	RaftEntriesTotal               = newSeries("raft_entries_total", "Log entries that this node proposed as leader.")
	RaftTransactionsTotal          = newSeries("raft_transactions_total", "Changes in the log entries that this node proposed as leader.")
	RaftQueueLength                = newSeries("raft_queue_length", "Changes that wait for the log on this node.")
	RaftLogFirstIndex              = newSeries("raft_log_first_index", "First entry in this node's log.")
	RaftLogLastIndex               = newSeries("raft_log_last_index", "Last entry in this node's log.")
	ClockDifference                = newSeries("clock_difference_seconds", "How far this machine's clock is ahead of those of most nodes; negative if it is behind.")
	TimeAhead                      = newSeries("time_ahead_seconds", "How far the cluster's time is ahead of the clocks of most voters; negative if they are ahead, and 0 up to 30 seconds.")
	StateAge                       = newSeries("state_age_seconds", "Time since this node's state was last known to be current; +Inf if that is unknown.")
	ClusterSuperseded              = newSeries("cluster_superseded", "1 while this cluster takes no changes because another one was restored or recovered from it, otherwise 0.")
	ClusterPredecessorHosts        = newSeries("cluster_predecessor_hosts", "Hosts of the cluster from before a recovery that called this node in the last minute.")
	ForwardQueueLength             = newSeries("forward_queue_length", "Changes that wait to be forwarded to the leader.")
	BboltOpenTransactions          = newSeries("bbolt_open_transactions", "Open read transactions of the log's database.")
	BboltFreePages                 = newSeries("bbolt_free_pages", "Free pages in the log's database.")
	BboltPendingPages              = newSeries("bbolt_pending_pages", "Pages of the log's database that are about to be freed.")
	BboltFreeBytes                 = newSeries("bbolt_free_bytes", "Bytes in free pages of the log's database.")
	BboltReadTransactionsTotal     = newSeries("bbolt_read_transactions_total", "Read transactions of the log's database.")
	BboltWritesTotal               = newSeries("bbolt_writes_total", "Writes to the log's database.")
	BboltWriteSecondsTotal         = newSeries("bbolt_write_seconds_total", "Time that the log's database spent writing to disk.")
	BboltPageAllocationsBytesTotal = newSeries("bbolt_page_allocations_bytes_total", "Bytes of pages that the log's database allocated.")
)

// The replicated state and the Pebble database that holds it.
var (
	StateHalted                 = newSeries("state_halted", "1 if this node's state machine has stopped because of an error, otherwise 0.")
	StateRevision               = newSeries("state_revision", "Revision of the last change that wrote something.")
	StateEventsTotal            = newSeries("state_events_total", "Events since the cluster was created.")
	StateOpenViews              = newSeries("state_open_views", "Open read views, each of which keeps old data on disk.")
	StateDivergence             = newSeries("state_divergence", "Members whose state differed from the others' when this node, as leader, last compared them, or whose committed entries this node lacks.")
	StateVerifiedIndex          = newSeries("state_verified_index", "Log index at which this node, as leader, last compared the members' states; 0 on other nodes.")
	CommandVersion              = newSeries("command_version", "Command version in use in the cluster.")
	NewestCommandVersion        = newSeries("newest_command_version", "Newest command version that this node's program supports.")
	PebbleGetsTotal             = newSeries("pebble_gets_total", "Reads of one key.")
	PebbleIteratorsTotal        = newSeries("pebble_iterators_total", "Scans of a key range.")
	PebbleRowsScannedTotal      = newSeries("pebble_rows_scanned_total", "Rows that scans returned.")
	PebbleRowsWrittenTotal      = newSeries("pebble_rows_written_total", "Rows that log entries set or deleted.")
	PebbleDiskBytes             = newSeries("pebble_disk_bytes", "Disk space used by the state.")
	PebbleMemtableBytes         = newSeries("pebble_memtable_bytes", "Size of the changes in memory that would be applied again after a crash.")
	PebbleBlockCacheBytes       = newSeries("pebble_block_cache_bytes", "Size of the cached file blocks.")
	PebbleBlockCacheHitsTotal   = newSeries("pebble_block_cache_hits_total", "Blocks read from the cache.")
	PebbleBlockCacheMissesTotal = newSeries("pebble_block_cache_misses_total", "Blocks read from files.")
	PebbleFilterHitsTotal       = newSeries("pebble_filter_hits_total", "Reads of missing keys that a filter answered without reading a block.")
	PebbleFilterMissesTotal     = newSeries("pebble_filter_misses_total", "Reads of missing keys that had to read a block.")
	PebbleFlushesTotal          = newSeries("pebble_flushes_total", "Flushes from memory to disk.")
	PebbleCompactionsTotal      = newSeries("pebble_compactions_total", "Compactions.")
	PebbleCompactionDebtBytes   = newSeries("pebble_compaction_debt_bytes", "Bytes that wait to be compacted.")
	PebbleTables                = newSeries("pebble_tables", "Sorted tables on disk.")
	PebbleReadAmplification     = newSeries("pebble_read_amplification", "Places that a read may have to search.")
)

// SpansDroppedTotal counts spans that did not reach the collector.
var SpansDroppedTotal = newSeries("trace_spans_dropped_total", "Spans of traced requests that did not reach the collector.")

// The node's disk.
var (
	DataDirFreeBytes = newSeries("data_dir_free_bytes", "Free space of the file system that holds the data folder.")
	DiskHangSeconds  = newSeries("disk_hang_seconds", "How long an access to the log, the state or the audit file has been hanging; 0 while the disk works.")
)

// The history of the catalog.
var (
	HistoryReachSeconds  = newSeries("history_reach_seconds", "Age of the oldest moment that all warehouses have.")
	HistoryMaxAgeSeconds = newSeries("history_max_age_seconds", "The age limit of history.")
	HistoryCutBySize     = newSeries("history_cut_by_size", "1 if the size limit keeps the reach of history below its age limit.")
	HistoryBytes         = newSeries("history_bytes", "Size of the history before compression.")
)

// Problems of tables, and of the services that the catalog needs.
var (
	DamagedTables        = newSeries("damaged_tables", "Tables in which table verify or maintenance has found a missing or damaged file, up to 1000.")
	MaintenanceStuck     = newSeries("maintenance_stuck_tables", "Tables whose maintenance keeps failing or is stopped by a safety check, up to 1000.")
	ErasureOverdue       = newSeries("erasure_overdue_tables", "Tables that have missed the deadline of floeberg.erase-within, up to 1000.")
	StoresFailing        = newSeries("warehouse_stores_failing", "Warehouses whose object store has failed this node's last check.")
	ProvidersUnreachable = newSeries("identity_providers_unreachable", "Identity providers whose keys this node can't fetch.")
)

// The maintenance backlog, and the manifest cache for scan planning.
var (
	MaintenanceBacklog = newSeries("maintenance_backlog_tables", "Tables whose maintenance is due and has not begun.")

	PlanCacheBytes       = newSeries("plan_cache_bytes", "Size of the cached manifests.")
	PlanCacheHitsTotal   = newSeries("plan_cache_hits_total", "Manifests read from the cache.")
	PlanCacheMissesTotal = newSeries("plan_cache_misses_total", "Manifests read from an object store.")
)

// Metrics of secrets, snapshots and the log archive.
var (
	SecretDataKeys          = newSeries("secret_data_keys", "Data keys of the state that this node can decrypt.")
	SecretDataKeysClosed    = newSeries("secret_data_keys_closed", "Data keys of the state that this node can't decrypt.")
	SnapshotAgeSeconds      = newSeries("snapshot_age_seconds", "Age of the newest backup; 0 if nothing has changed since.")
	ClusterReverted         = newSeries("cluster_reverted", "1 from the finding that the cluster was reverted until maintenance is resumed, otherwise 0.")
	LogArchiveEntriesTotal  = newSeries("log_archive_entries_total", "Log entries that this node archived.")
	LogArchiveBytesTotal    = newSeries("log_archive_bytes_total", "Bytes of log segments that this node wrote to the backup store.")
	LogArchiveFailuresTotal = newSeries("log_archive_failures_total", "Failed attempts of this node to archive the log.")
	LogArchiveIndex         = newSeries("log_archive_index", "Last archived log entry; on the leader.")
	LogArchivePending       = newSeries("log_archive_pending", "Committed log entries that are not archived yet; on the leader.")
	LogArchiveGap           = newSeries("log_archive_gap", "1 while log entries are missing that no backup covers, otherwise 0; on the leader.")
)
