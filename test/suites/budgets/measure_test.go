//go:build integration

package budgets_test

import (
	"encoding/json"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

const (
	gets = iota
	iterators
	scanned
	written
	syncs
	auditRecords
	storeCalls
	allocations
)

var columns = [...]string{"gets", "iterators", "scanned", "written", "syncs", "audit", "store", "allocations"}

// cost has a count for each column.
type cost [len(columns)]int64

// samples is the number of requests of each operation.
const samples = 40

// measure returns the cost of one request. It takes the minimum over many requests to exclude background work, which can only increase the counters.
func (n *node) measure(t *testing.T, user *client.Client, op operation) (least cost) {
	t.Helper()
	requests := make([]client.Request, samples)
	for i := range requests {
		r := op.request(i)
		if r.Body != nil {
			body, err := json.Marshal(r.Body)
			if err != nil {
				t.Fatal(err)
			}
			r.Body = body
		}
		requests[i] = r
	}
	first := n.scrape(t)
	for i, r := range requests {
		before := readCounters()
		res := must.Send(t, user, r)
		after := readCounters()
		if res.Status >= http.StatusMultipleChoices {
			t.Fatalf("%s: %s", op.name, res)
		}
		for column := range least {
			if used := after[column] - before[column]; i == 0 || used < least[column] {
				least[column] = used
			}
		}
	}
	// For audit records and store calls, use the rounded mean instead of the minimum. They may happen after the response, so the minimum could be
	// too low. The mean is accurate, because background tasks seldom add to these two counters.
	last := n.scrape(t)
	for _, column := range []int{auditRecords, storeCalls} {
		least[column] = (last[column] - first[column] + samples/2) / samples
	}
	return least
}

// readCounters reads counters directly in this process, because a metrics scrape would itself increase them.
func readCounters() cost {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	pebble := fsm.CountAccesses()
	return cost{
		gets: int64(pebble.Gets), iterators: int64(pebble.Iterators), scanned: int64(pebble.Scanned), written: int64(pebble.Written),
		syncs: int64(disk.Syncs()), allocations: int64(memory.Mallocs),
	}
}

// scrape reads the counts of audit records and object store calls from the node's metrics.
func (n *node) scrape(t *testing.T) (total cost) {
	t.Helper()
	series := map[string]int{"floeberg_audit_records_total": auditRecords, "floeberg_object_store_duration_seconds_count": storeCalls}
	for line := range strings.Lines(string(must.Do(t, n.admin, http.StatusOK, client.Get("/metrics")).Body)) {
		name, _, _ := strings.Cut(line, "{")
		if column, ok := series[name]; ok {
			_, text, _ := strings.Cut(line, "}")
			value, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			total[column] += value
		}
	}
	return total
}
