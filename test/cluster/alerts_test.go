package cluster_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/prometheus"
)

// absent are the series that a healthy cluster does not have.
var absent = map[string]string{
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

// TestCountersBeginWithZero checks that no counter appears with its first event, which a rate would miss. Only those of
// single warehouses do, because their number has no limit.
func TestCountersBeginWithZero(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1})
	scrape := func() cluster.Metrics {
		t.Helper()
		m, err := s.Nodes[0].Metrics(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	scrape() // the first one finds the sinks of the audit log
	before := scrape()
	c := s.Client()
	ns := namespace(t, c)
	name, _ := table(t, c, ns)
	commitAppend(t, c, ns, name)
	do(t, client.New(client.Options{URLs: s.URLs(), Token: "wrong"}), http.StatusUnauthorized, get(c.TablePath(ns, name)))
	if err := os.RemoveAll(s.WarehouseDir()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.WarehouseDir(), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	do(t, c, http.StatusServiceUnavailable, client.CreateTableRequest(c, ns, fresh("t")))
	after := scrape()
	if after.Sum("floeberg_object_store_errors_total") == 0 || after.Sum("floeberg_auth_failures_total") == 0 {
		t.Error("no failures were counted")
	}
	for series := range after {
		_, there := before[series]
		if !there && strings.Contains(series, "_total") && !strings.HasPrefix(series, "floeberg_warehouse_store_errors_total") {
			t.Errorf("%s appeared with its first event", series)
		}
	}
}

// TestAlerts lets Prometheus watch a cluster. All series of the alerts and of the dashboard exist. After the loss of a
// node, only the right alerts fire.
func TestAlerts(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Args: []string{
		"--snapshot-store", "file://" + t.TempDir(), "--snapshot-upload-interval", "1s", "--log-archive-interval", "200ms",
	}})
	var nodes []string
	for _, n := range s.Nodes {
		nodes = append(nodes, strings.TrimPrefix(n.URL, "http://"))
	}
	c := s.Client()
	ns := namespace(t, c)
	name, _ := table(t, c, ns)
	commitAppend(t, c, ns, name)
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
		// After one slow write on a busy machine, the nodes have a warning for a minute.
		err := cluster.Await(within(t, 2*time.Minute), "a result of "+query, func(ctx context.Context) error {
			found, err := server.Query(ctx, query)
			if err == nil && len(found) == 0 {
				err = fmt.Errorf("there is none")
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	}

	fires := func(want ...string) {
		t.Helper()
		err := cluster.Await(within(t, time.Minute), fmt.Sprintf("the alerts %v", want), func(ctx context.Context) error {
			// The speed of a busy machine is not tested.
			found, err := server.Query(ctx, `ALERTS{alertname!="FloebergCommitsSlow"}`)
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
		if err != nil {
			t.Fatal(err)
		}
	}
	fires()
	lost := s.Follower(t)
	if err := s.Nodes[lost].Kill9(); err != nil {
		t.Fatal(err)
	}
	fires("FloebergNodeDown firing "+nodes[lost], "FloebergRedundancyLost firing")
}
