package management

import (
	"context"
	"encoding/json"
	"time"

	"github.com/floeberg/floeberg/api/serve"
)

// Report is a client's report about a scan or a commit.
type Report struct {
	Kind       string           `json:"kind" schema:"enum: [scan-report, commit-report]"`
	ReceivedAt time.Time        `json:"received_at"`
	SnapshotID int64            `json:"snapshot_id"`
	Operation  string           `json:"operation" doc:"The kind of commit. Empty for scans."`
	Counters   map[string]int64 `json:"counters"`
	Timers     map[string]Timer `json:"timers"`
	Sent       json.RawMessage  `json:"sent" doc:"The original report."`
}

// Timer counts an operation and sums up its time.
type Timer struct {
	Count   int64   `json:"count"`
	Seconds float64 `json:"seconds"`
}

// Reports has the last reports about a table that one node received, newest first.
type Reports struct {
	Reports []Report `json:"reports"`
}

// listReports returns the reports that this node received: they are not replicated.
// They show what others searched for, so the right to load the table is not enough.
func (a *api) listReports(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	list, err := a.Catalog.TableReports(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	out := Reports{Reports: make([]Report, len(list))}
	for i, r := range list {
		timers := make(map[string]Timer, len(r.Timers))
		for name, timer := range r.Timers {
			timers[name] = Timer{Count: timer.Count, Seconds: timer.Total.Seconds()}
		}
		out.Reports[i] = Report{
			Kind: r.Kind, ReceivedAt: time.UnixMilli(int64(r.ReceivedMs)).UTC(), SnapshotID: r.SnapshotID, Operation: r.Operation,
			Counters: r.Counters, Timers: timers, Sent: r.Body,
		}
	}
	return serve.JSON(0, out)
}
