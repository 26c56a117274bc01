package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/ledger"
)

// Limits of the reports that a node keeps. The reports show recent activity on this node, and are never replicated.
const (
	maxReports     = 1000
	maxReportBytes = 4 << 20
)

// The kinds of reports.
const (
	// ScanReport is about the planning of a scan.
	ScanReport = "scan-report"
	// CommitReport is about a commit.
	CommitReport = "commit-report"
)

// Report is a client's report on a scan or a commit.
type Report struct {
	// Kind is ScanReport or CommitReport.
	Kind       string
	SnapshotID int64
	// Operation is the operation of the commit; "" for scans.
	Operation string
	Counters  map[string]int64
	Timers    map[string]Timer
	// Body is the report as it was sent.
	Body json.RawMessage

	// The catalog sets the table and the time.
	Warehouse  string
	Identifier Identifier
	TableID    []byte
	ReceivedMs uint64
}

// Timer records how often an operation ran, and how long it took in total.
type Timer struct {
	Count int64
	Total time.Duration
}

// reports keeps the last reports of a node.
type reports struct {
	mu    sync.Mutex
	last  []*Report // oldest first
	bytes int
}

// weight estimates the memory of a report, which is kept in raw and parsed form.
func (r *Report) weight() int { return 2*len(r.Body) + 512 }

func (r *reports) add(report *Report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = append(r.last, report)
	r.bytes += report.weight()
	for len(r.last) > maxReports || r.bytes > maxReportBytes && len(r.last) > 1 {
		r.bytes -= r.last[0].weight()
		r.last[0] = nil
		r.last = r.last[1:]
	}
}

// of gives the reports of one table, newest first.
func (r *reports) of(tableID []byte) []*Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	var found []*Report
	for _, report := range slices.Backward(r.last) {
		if bytes.Equal(report.TableID, tableID) {
			found = append(found, report)
		}
	}
	return found
}

// ReportMetrics records a client's report about its work on a table. It returns the log index of the state in which it found the table.
func (c *Catalog) ReportMetrics(ctx context.Context, read ledger.Read, warehouse string, id Identifier, report Report) (uint64, error) {
	wh, e, index, err := tables.lookup(ctx, c.core, read, warehouse, id)
	if err != nil {
		return 0, err
	}
	report.Warehouse, report.Identifier, report.TableID, report.ReceivedMs = wh.Name, id, e.record.Id, c.ledger.NowMs()
	c.reports.add(&report)
	if call := c.opts.Observer.Reported; call != nil {
		call(&report)
	}
	return index, nil
}

// TableReports returns the latest reports that this node has received about a table, newest first. It includes reports sent under the table's
// former names. The caller must not modify the reports.
func (c *Catalog) TableReports(ctx context.Context, read ledger.Read, warehouse string, id Identifier) ([]*Report, error) {
	_, e, _, err := tables.lookup(ctx, c.core, read, warehouse, id)
	if err != nil {
		return nil, err
	}
	return c.reports.of(e.record.Id), nil
}
