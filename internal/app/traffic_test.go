package app_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// checkTraffic checks that the traffic history counts the same requests as the metrics of all nodes together. Probes and
// management requests are excluded.
func checkTraffic(t *testing.T, nodes []*node) {
	t.Helper()
	var want, got management.TrafficInterval
	for _, n := range nodes {
		for series, count := range n.scrape(t) {
			if strings.HasPrefix(series, "floeberg_request_duration_seconds_count") && strings.Contains(series, `route="/v1/`) {
				want.Requests += uint64(count)
				if strings.Contains(series, `status="4`) {
					want.ClientErrors += uint64(count)
				}
			}
		}
	}
	var traffic management.Traffic
	if err := json.Unmarshal([]byte(nodes[0].must(t, 200, "GET", "/management/v1/cluster/traffic", "")), &traffic); err != nil {
		t.Fatal(err)
	}
	for _, i := range traffic.Intervals {
		got.Requests += i.Requests
		got.ClientErrors += i.ClientErrors
		if (i.Requests > 0) != (i.P50Seconds != nil && *i.P50Seconds > 0 && *i.P50Seconds <= *i.P99Seconds) {
			t.Errorf("an interval has a wrong latency: %+v", i)
		}
	}
	if got != want || want.ClientErrors == 0 || len(traffic.Missing) > 0 {
		t.Errorf("the history has %+v, want %+v; missing nodes: %v", got, want, traffic.Missing)
	}
}
