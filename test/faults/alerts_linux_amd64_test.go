package faults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/await"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/prometheus"
	"github.com/floeberg/floeberg/test/trial"
)

// forbidden are the alerts for which no fault of TestChaos gives a cause.
var forbidden = []string{
	"FloebergNoNodes", "FloebergSnapshotOld", "FloebergCertificateExpires", "FloebergStatesDiffer", "FloebergSecretsLocked", "FloebergMaintenanceBacklog",
}

// brief are the alerts whose condition is true for some seconds after an election. They must not fire. A new leader
// counts the entries as not archived until it has read the archive.
var brief = []string{"FloebergLogNotArchived"}

// common are the alerts that most faults cause. They fire if the recovery takes longer than they wait, such as on a slow
// machine, and must end after it.
var common = []string{
	"FloebergNoLeader", "FloebergRedundancyLost", "FloebergNodeDown", "FloebergNodeBehind", "FloebergDiskAlmostFull", "FloebergDiskHangs", "FloebergAuditLogFails",
}

// lasting are the alerts that faults or the load cause, and that may outlast the test.
var lasting = []string{"FloebergClockWrong", "FloebergSnapshotsFail", "FloebergRequestsFail", "FloebergCommitsSlow", "FloebergCommitConflicts"}

// watch is a Prometheus with the rules for operators.
type watch struct {
	server *prometheus.Server
	// since is a time after the first scrape. Before that, Prometheus rightly finds no node.
	since time.Time
}

func newWatch(t *testing.T, nodes []*cluster.Node) *watch {
	t.Helper()
	var alerts []string
	for _, rule := range prometheus.Rules(t) {
		if rule.Alert != "" {
			alerts = append(alerts, rule.Alert)
		}
	}
	slices.Sort(alerts)
	if known := slices.Sorted(slices.Values(slices.Concat(forbidden, brief, common, lasting))); !slices.Equal(slices.Compact(alerts), known) {
		t.Fatalf("the rules have the alerts %v, but this test judges %v", alerts, known)
	}
	var targets []string
	for _, n := range nodes {
		// The nodes are in other network namespaces.
		proxy := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			status, body, err := n.Get(r.Context(), r.URL.Path)
			if err != nil {
				status = http.StatusBadGateway
			}
			out.WriteHeader(status)
			_, _ = fmt.Fprint(out, body) // Prometheus may have given up
		}))
		t.Cleanup(proxy.Close)
		targets = append(targets, proxy.Listener.Addr().String())
	}
	server := prometheus.Start(t, targets, false)
	must(t, await.Check(trial.Context(t), "the first scrape", func(ctx context.Context) error {
		found, err := server.Query(ctx, `up{job="floeberg"}`)
		if err == nil && len(found) == 0 {
			err = errors.New("there is no target yet")
		}
		return err
	}))
	return &watch{server, time.Now()}
}

// awaitEnd waits until the alerts end whose causes are gone.
func (w *watch) awaitEnd(t *testing.T) {
	t.Helper()
	must(t, await.Check(trial.Context(t), "the alerts to end", func(ctx context.Context) error {
		found, err := w.server.Query(ctx, `ALERTS{alertname=~"`+strings.Join(common, "|")+`"}`)
		if err == nil && len(found) > 0 {
			err = fmt.Errorf("there are %v", found)
		}
		return err
	}))
}

// judge reports the brief alerts that fired. It reports forbidden alerts and gaps in the log archive even if they were
// there for a moment only.
func (w *watch) judge(t *testing.T) {
	t.Helper()
	run := time.Since(w.since).Milliseconds()
	found, err := w.server.Query(t.Context(), fmt.Sprintf("count_over_time(ALERTS[%dms])", run))
	must(t, err)
	for _, a := range found {
		switch name := a["alertname"]; {
		case slices.Contains(forbidden, name), slices.Contains(brief, name) && a["alertstate"] == "firing":
			t.Errorf("an alert without a cause: %v", a)
		case slices.Contains(brief, name):
			t.Logf("an alert that did not fire: %v", a)
		}
	}
	gaps, err := w.server.Query(t.Context(), fmt.Sprintf("max_over_time(floeberg_log_archive_gap[%dms]) > 0", run))
	must(t, err)
	if len(gaps) > 0 {
		t.Errorf("the log archive had gaps: %v", gaps)
	}
}
