package bench

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// Report has the results of a run.
type Report struct {
	StartedAt time.Time `json:"started_at"`
	Addresses []string  `json:"addresses"`
	Rate      float64   `json:"rate,omitempty"`
	Results   []Result  `json:"results"`
}

// Result holds the measurements for one kind of request at one connection count.
type Result struct {
	Operation   string  `json:"operation"`
	Write       bool    `json:"write"`
	Connections int     `json:"connections"`
	Seconds     float64 `json:"seconds"`
	// Requests is the number of successful requests. The latencies below cover only these requests.
	Requests  int64   `json:"requests"`
	PerSecond float64 `json:"per_second"`
	MeanMs    float64 `json:"mean_ms"`
	P50Ms     float64 `json:"p50_ms"`
	P95Ms     float64 `json:"p95_ms"`
	P99Ms     float64 `json:"p99_ms"`
	P999Ms    float64 `json:"p999_ms"`
	// GapMs is the longest time without a successful request.
	GapMs float64 `json:"longest_gap_ms"`
	// Failed is the number of failed requests. Errors counts them by HTTP status, or by cause if there was no response.
	Failed     int64          `json:"failed"`
	Errors     map[string]int `json:"errors"`
	FirstError string         `json:"first_error,omitempty"`
	// CPUMs is the server's CPU time per request. MemoryMB is the server's memory usage at the end. Each is nil if it is unknown.
	CPUMs    *float64 `json:"cpu_ms,omitempty"`
	MemoryMB *float64 `json:"memory_mb,omitempty"`
	// Unsupported is the reason why the server can't do the operation. Then there are no measurements.
	Unsupported string `json:"unsupported,omitempty"`
}

// rounded rounds x to two decimal places.
func rounded(x float64) float64 { return math.Round(x*100) / 100 }

// Table holds results as rows of cells. Its columns are named after the JSON fields of Result.
type Table struct {
	Title   string     `json:"title"`
	Columns []string   `json:"columns"`
	Rows    [][]string `json:"rows"`
}

// The service level objectives. maxFailed is the fraction of requests that may fail.
const (
	maxReadMs, maxWriteMs, maxGapMs = 50.0, 200.0, 5000.0
	maxFailed                       = 0.001
)

// Table returns the results of the run.
func (r *Report) Table() *Table {
	t := &Table{Title: "Measurement of " + strings.Join(r.Addresses, ", "), Columns: []string{
		"operation", "connections", "per_second", "mean_ms", "p50_ms", "p95_ms", "p99_ms", "p999_ms", "longest_gap_ms", "errors", "cpu_ms", "memory_mb",
	}}
	for _, res := range r.Results {
		row := []string{res.Operation, fmt.Sprint(res.Connections)}
		for _, x := range []float64{res.PerSecond, res.MeanMs, res.P50Ms, res.P95Ms, res.P99Ms, res.P999Ms, res.GapMs} {
			row = append(row, fmt.Sprint(x))
		}
		failed := slices.DeleteFunc([]string{res.Unsupported}, func(text string) bool { return text == "" })
		for _, code := range slices.Sorted(maps.Keys(res.Errors)) {
			failed = append(failed, fmt.Sprintf("%d × %s", res.Errors[code], code))
		}
		row = append(row, cmp.Or(strings.Join(failed, ", "), "0"), "", "")
		if res.CPUMs != nil {
			row[len(row)-2], row[len(row)-1] = fmt.Sprint(*res.CPUMs), fmt.Sprint(*res.MemoryMB)
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// Err returns an error if a request failed.
func (r *Report) Err() error {
	for _, res := range r.Results {
		if res.Failed > 0 {
			return fmt.Errorf("%s with %d connections: %d of %d requests failed; the first: %s", res.Operation, res.Connections, res.Failed, res.Failed+res.Requests, res.FirstError)
		}
	}
	return nil
}

// Missed returns a message for each service level objective that one of the report's results does not meet.
func (r *Report) Missed() []string {
	var missed []string
	for _, res := range r.Results {
		add := func(format string, args ...any) {
			missed = append(missed, fmt.Sprintf("%s with %d connections: ", res.Operation, res.Connections)+fmt.Sprintf(format, args...))
		}
		limit := maxReadMs
		if res.Write {
			limit = maxWriteMs
		}
		if res.P99Ms >= limit {
			add("P99 is %v ms, not below %v", res.P99Ms, limit)
		}
		if res.GapMs >= maxGapMs {
			add("no success for %v ms, not below %v", res.GapMs, maxGapMs)
		}
		if all := res.Failed + res.Requests; float64(res.Failed) > maxFailed*float64(all) {
			add("%d of %d requests failed", res.Failed, all)
		}
	}
	return missed
}

// Compare returns the measurements that two reports have in common.
func Compare(before, after *Report) *Table {
	t := &Table{Title: "Comparison of two measurements", Columns: []string{"operation", "connections", "per_second", "p50_ms", "p99_ms", "cpu_ms"}}
	for _, a := range before.Results {
		for _, b := range after.Results {
			if a.Operation != b.Operation || a.Connections != b.Connections {
				continue
			}
			row := []string{a.Operation, fmt.Sprint(a.Connections)}
			if a.CPUMs == nil || b.CPUMs == nil {
				a.CPUMs, b.CPUMs = new(float64), new(float64)
			}
			for _, x := range [][2]float64{{a.PerSecond, b.PerSecond}, {a.P50Ms, b.P50Ms}, {a.P99Ms, b.P99Ms}, {*a.CPUMs, *b.CPUMs}} {
				change := ""
				if x[0] > 0 {
					change = fmt.Sprintf("%v → %v (%+.0f %%)", x[0], x[1], (x[1]/x[0]-1)*100)
				}
				row = append(row, change)
			}
			t.Rows = append(t.Rows, row)
		}
	}
	return t
}
