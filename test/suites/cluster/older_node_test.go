//go:build upgrades

package cluster_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestOlderNodesIgnoreNoInput runs this version's commands against a node of each past release. If the node would ignore a field of a request,
// the command must fail and name that field.
func TestOlderNodesIgnoreNoInput(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	// Each case has a command line, a request field that older releases don't know, and the command version of the first
	// release that supports this field.
	commands := []struct {
		line, input string
		since       uint32
	}{
		{"warehouse update default --read-only", "read_only", 2},
		{"warehouse update default --read-only=false --max-format-version 2", "max_format_version", 2},
		{"warehouse update default --purge-delay 7d", "purge_delay_seconds", 4},
		{"warehouse update default --property gc.enabled=false", "properties", 6},
		{"key create reader --group reader", "", 1},
		{"key list --created-by reader", "created_by", 4},
		{"audit list --changes", "changes", 4},
		{"audit list --principal somebody", "", 1},
		{"cluster ready", "", 1},
	}
	for _, release := range cluster.Releases {
		t.Run(release.Number, func(t *testing.T) {
			t.Parallel()
			node := start(t, cluster.Options{Nodes: 1, Binary: release.MustBinary(t)}).Nodes[0]
			for _, c := range commands {
				if release.Version < c.since {
					refusedRun(t, node, `would ignore "`+c.input+`", so the request was not sent`, strings.Fields(c.line)...)
				} else if code, _, stderr := floeberg(t, node.URL, strings.Fields(c.line)...); code != 0 {
					t.Errorf("%s: exit code %d, %s", c.line, code, stderr)
				}
			}
			if release.Version == 4 {
				refusedRun(t, node, `would ignore "ignore"`, "table", "maintain", "a.t", "--ignore", "older-than-table")
			}
			if release.Version >= 4 {
				return
			}
			code, _, stderr := floeberg(t, withoutDescription(t, node.URL), "warehouse", "update", "default", "--purge-delay", "7d")
			if code != 1 || !strings.Contains(stderr, `has ignored "purge_delay_seconds"`) {
				t.Errorf("behind a proxy: exit code %d, %s", code, stderr)
			}
		})
	}
}

// withoutDescription returns the address of a proxy that hides a node's OpenAPI description.
func withoutDescription(t *testing.T, node string) string {
	t.Helper()
	target, err := url.Parse(node)
	if err != nil {
		t.Fatal(err)
	}
	routes := http.NewServeMux()
	routes.Handle("/", httputil.NewSingleHostReverseProxy(target))
	routes.Handle("/openapi.json", http.NotFoundHandler())
	proxy := httptest.NewServer(routes)
	t.Cleanup(proxy.Close)
	return proxy.URL
}
