//go:build integration

package cluster_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestCountersBeginWithZero checks that counters are exported as 0 before their first event, because rate() would
// otherwise miss that event. Per-warehouse counters are exempt, because their number is unbounded.
func TestCountersBeginWithZero(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1})
	scrape(t, s.Nodes[0]) // the first scrape discovers the sinks of the audit log
	before := scrape(t, s.Nodes[0])
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	must.Append(t, c, ns, name)
	must.Do(t, client.New(client.Options{URLs: s.URLs(), Token: "wrong"}), http.StatusUnauthorized, client.Get(c.TablePath(ns, name)))
	if err := os.RemoveAll(s.WarehouseDir()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.WarehouseDir(), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	must.Do(t, c, http.StatusServiceUnavailable, client.CreateTableRequest(c, ns, client.NewName("t")))
	after := scrape(t, s.Nodes[0])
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
