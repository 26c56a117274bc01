package app_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// The log line of a slow request shows what the request waited for. The test's threshold is so low that every request is slow.
func TestSlowRequests(t *testing.T) {
	t.Parallel()
	n := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey, "slow-request": "1ns", "log-level": "warn"})
	n.must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	n.must(t, 200, "POST", namespaces+"/a/tables", table)
	n.must(t, 200, "GET", "/management/v1/cluster", "")
	slow := func(part string) (found string) {
		await.True(t, "the line about "+part, func() bool {
			for line := range strings.Lines(n.log.String()) {
				if strings.Contains(line, "slow request") && strings.Contains(line, part) {
					found = line
				}
			}
			return found != ""
		})
		return found
	}
	line := slow("/tables")
	for _, part := range []string{"method=POST", "status=200", "principal=key-", "request_id=", " authorization=", " body=", " consensus=", " object_store=", " answer="} {
		if !strings.Contains(line, part) {
			t.Errorf("no %s: %s", part, line)
		}
	}
	n.must(t, 200, "GET", namespaces, "")
	if line := slow("method=GET route=/v1/{prefix}/namespaces "); !strings.Contains(line, " freshness=") {
		t.Error(line)
	}
	for _, route := range []string{"/management/v1/cluster", "/ready"} {
		if strings.Contains(n.log.String(), "route="+route) {
			t.Errorf("a request that may wait or a probe is logged: %s", n.log)
		}
	}
}
