//go:build long_console

package console_test

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/prometheus"
)

// absent are the series that a healthy cluster does not have.
var absent = map[string]string{
	"floeberg_proxy_":      "the machines have no proxies",
	"floeberg_virtual_ip_": "the machines have no proxies",
	`floeberg_request_duration_seconds_count{status=~"5..",route!="/ready"}`: "no request has failed",
	`floeberg:failed_requests:ratio_rate`:                                    "no request has failed",
	`ALERTS{`:                                                                "no alert fires",
	`floeberg_certificate_expiry_seconds`:                                    "the nodes have no certificates",
}

// emptyPanels are the panels without a result in a healthy cluster.
var emptyPanels = map[string]string{
	"Refused requests": "no request was refused",
	"Certificates":     "the nodes have no certificates",
}

// TestAlerts lets Prometheus watch a cluster. All series that the alerts and the dashboard use must exist. After the loss of a node, only the
// expected alerts may fire.
func TestAlerts(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Args: []string{
		"--backup-store", "file://" + t.TempDir(), "--backup-upload-interval", "1s", "--log-archive-interval", "200ms",
	}})
	var nodes []string
	for _, n := range s.Nodes {
		nodes = append(nodes, strings.TrimPrefix(n.URL, "http://"))
	}
	addTable(t, s)
	server := prometheus.Start(t, nodes, true)

	queries := []string{
		`count(floeberg_cluster_failure_tolerance == 1) == 3`, `count(floeberg_cluster_members{health="healthy"} == 3) == 3`,
		`count(floeberg_data_dir_free_bytes > 0) == 3`, `count(floeberg_cluster_warnings == 0) == 3`,
	}
	selector := regexp.MustCompile(`\b(floeberg[:_][a-z0-9_:]+|up|process_[a-z_]+|ALERTS)(\{[^}]*\})?`)
	for _, r := range prometheus.Rules(t) {
		queries = append(queries, selector.FindAllString(r.Expr, -1)...)
	}
	panels := prometheus.Dashboard(t)
	for i := range panels {
		for _, query := range panels[i].Queries() {
			queries = append(queries, selector.FindAllString(query, -1)...)
			if emptyPanels[panels[i].Title] == "" {
				queries = append(queries, query)
			}
		}
	}
	slices.Sort(queries)
	for _, query := range slices.Compact(queries) {
		if slices.ContainsFunc(slices.Collect(maps.Keys(absent)), func(prefix string) bool {
			return strings.HasPrefix(strings.ReplaceAll(query, `job="floeberg",`, ""), prefix)
		}) {
			continue
		}
		// Retry, because after one slow write on a busy machine, the nodes report a warning for a minute.
		await.Success(t, "a result of "+query, func() error {
			found, err := server.Query(t.Context(), query)
			if err == nil && len(found) == 0 {
				err = errors.New("there is none")
			}
			return err
		})
	}

	fires := func(want ...string) {
		t.Helper()
		await.Success(t, fmt.Sprintf("the alerts %v", want), func() error {
			// Ignore the alerts about slow commits and slow disks, which a busy test machine can cause.
			found, err := server.Query(t.Context(), `ALERTS{alertname!="FloebergCommitsSlow",code!="disk-slow"}`)
			var got []string
			for _, a := range found {
				got = append(got, strings.TrimSpace(a["alertname"]+" "+a["alertstate"]+" "+a["instance"]))
			}
			slices.Sort(got)
			if err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("there are %q", got)
			}
			return err
		})
	}
	fires()
	lost := s.Follower(t)
	if err := s.Nodes[lost].Kill9(); err != nil {
		t.Fatal(err)
	}
	fires("FloebergNodeDown firing "+nodes[lost], "FloebergRedundancyLost firing")
}
