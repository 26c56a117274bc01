//go:build faults

package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/trial"
	"github.com/floeberg/floeberg/test/servers/prometheus"
)

// cause is a condition that justifies an alert. TestChaos detects it independently of the nodes' metrics.
type cause string

const (
	// never marks alerts that must neither fire nor become pending.
	never cause = "never"
	// election marks alerts that may be pending for a few seconds after an election, but must not fire.
	election cause = "an election"

	// These causes last from the beginning of a fault until all nodes are ready again.
	anyFault    cause = "a fault"
	fullDisk    cause = "a full disk"
	hangingDisk cause = "a hanging disk"
	failingDisk cause = "a failing disk"
	// wrongClock lasts until the end of the round.
	wrongClock cause = "a wrong clock"

	// The test detects these causes in the clients' responses or in the logs. The matching alerts aggregate over many minutes. Once such a cause
	// has appeared, it therefore counts as present for the rest of the test.
	failedRequests cause = "failed requests"
	failedBackups  cause = "backups that met a failing disk"
	slowRequests   cause = "slow requests"
	conflicts      cause = "conflicts"
	// earlierFaults justifies an alert about frequent elections.
	earlierFaults cause = "earlier faults"
)

// faultCauses lists the causes that end as soon as all nodes are ready again.
var faultCauses = []cause{anyFault, fullDisk, hangingDisk, failingDisk}

// causes maps each alert to the condition that justifies it.
var causes = map[string]cause{
	"FloebergNoNodes":              never,
	"FloebergSnapshotOld":          never,
	"FloebergCertificateExpires":   never,
	"FloebergKeyExpires":           never,
	"FloebergStatesDiffer":         never,
	"FloebergReverted":             never,
	"FloebergTwoClusters":          never,
	"FloebergSecretsLocked":        never,
	"FloebergMaintenanceBacklog":   never,
	"FloebergHistoryShort":         never,
	"FloebergTablesDamaged":        never,
	"FloebergMaintenanceStuck":     never,
	"FloebergErasureOverdue":       never,
	"FloebergIdentityProviderDown": never,
	"FloebergProxyFails":           never,
	"FloebergVirtualIPLost":        never,
	"FloebergVirtualIPShared":      never,
	// This alert can be pending after an election: a new leader counts log entries as not archived until it has read the archive.
	"FloebergLogNotArchived":  election,
	"FloebergNoLeader":        anyFault,
	"FloebergRedundancyLost":  anyFault,
	"FloebergStoreFails":      anyFault,
	"FloebergNodeDown":        anyFault,
	"FloebergNodeBehind":      anyFault,
	"FloebergDiskAlmostFull":  fullDisk,
	"FloebergDiskHangs":       hangingDisk,
	"FloebergAuditLogFails":   failingDisk,
	"FloebergClockWrong":      wrongClock,
	"FloebergTimeAhead":       wrongClock,
	"FloebergSnapshotsFail":   failedBackups,
	"FloebergRequestsFail":    failedRequests,
	"FloebergCommitsSlow":     slowRequests,
	"FloebergCommitConflicts": conflicts,
	"FloebergCriticalProblem": anyFault,
	"FloebergProblem":         earlierFaults,
}

// period is a time in which a cause was present. Its end is zero while it lasts.
type period struct{ begin, end time.Time }

// periods maps each cause to the periods in which it was present, oldest first.
type periods map[cause][]period

// begin records that the causes are present from the given time on. It skips causes that are already present.
func (p periods) begin(at time.Time, causes ...cause) {
	for _, c := range causes {
		if n := len(p[c]); n == 0 || !p[c][n-1].end.IsZero() {
			p[c] = append(p[c], period{begin: at})
		}
	}
}

func (p periods) end(at time.Time, causes ...cause) {
	for _, c := range causes {
		if n := len(p[c]); n > 0 && p[c][n-1].end.IsZero() {
			p[c][n-1].end = at
		}
	}
}

// explains reports whether cause c justifies an alert. The last two parameters give the time at which the alert fired, and how long the alert
// was pending before that time. The cause must have been present without a break for at least half of the pending time. The other half allows
// for delays in the nodes and in Prometheus.
func (p periods) explains(c cause, fired time.Time, wait time.Duration) bool {
	return slices.ContainsFunc(p[c], func(present period) bool {
		before := time.Duration(0)
		if !present.end.IsZero() {
			before = max(0, fired.Sub(present.end))
		}
		return min(wait, fired.Sub(present.begin))-before >= wait/2
	})
}

func TestCausesOfAlerts(t *testing.T) {
	t.Parallel()
	at := func(second int) time.Time { return time.Unix(int64(second), 0) }
	p := periods{}
	for _, begin := range []int{100, 115, 130} {
		p.begin(at(begin), anyFault)
		p.end(at(begin+14), faultCauses...)
	}
	p.begin(at(200), anyFault)
	p.begin(at(210), anyFault, fullDisk)
	p.end(at(220), faultCauses...)
	p.begin(at(300), anyFault)
	for fired, want := range map[int]bool{50: false, 144: false, 214: false, 215: true, 235: true, 236: false, 314: false, 900: true} {
		if got := p.explains(anyFault, at(fired), 30*time.Second); got != want {
			t.Errorf("an alert in second %d is explained: %t", fired, got)
		}
		if p.explains(fullDisk, at(fired), 30*time.Second) {
			t.Errorf("a disk that was full for 10 s explains an alert in second %d", fired)
		}
	}
}

// watch monitors the cluster with a Prometheus server that evaluates the shipped alert rules.
type watch struct {
	periods
	server *prometheus.Server
	// waits maps an alert's name and severity to how long the alert must be pending before it fires.
	waits map[[2]string]time.Duration
	// since is a time after the first scrape. Alerts before this time don't count, because Prometheus may not have seen any node yet.
	since time.Time
}

func newWatch(t *testing.T, nodes []*cluster.Node) *watch {
	t.Helper()
	var alerts []string
	waits := map[[2]string]time.Duration{}
	for _, rule := range prometheus.Rules(t) {
		if rule.Alert != "" {
			wait, err := time.ParseDuration(cmp.Or(rule.For, "0"))
			must(t, err)
			alerts, waits[[2]string{rule.Alert, rule.Labels["severity"]}] = append(alerts, rule.Alert), wait
		}
	}
	slices.Sort(alerts)
	if known := slices.Sorted(maps.Keys(causes)); !slices.Equal(slices.Compact(alerts), known) {
		t.Fatalf("the rules have the alerts %v, but this test judges %v", alerts, known)
	}
	var targets []string
	for _, n := range nodes {
		// Prometheus scrapes through a proxy, because the nodes are in other network namespaces.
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
	return &watch{periods{}, server, waits, time.Now()}
}

// failedBackup matches a backup that failed because of a node's disk. The backup store has no faults.
var failedBackup = regexp.MustCompile(`writing a backup failed.*(no space left on device|read-only file system|input/output error)`)

// addRound searches a round's load report and the nodes' logs for causes of alerts, and records the causes that it finds.
func (w *watch) addRound(began time.Time, r load.Report, logs string) {
	for c, seen := range map[cause]bool{
		failedRequests: float64(len(r.Failed)) > 0.003*float64(r.Requests), // half of the lowest threshold in the alert rules
		failedBackups:  failedBackup.MatchString(logs),
		slowRequests:   r.Slowest > 500*time.Millisecond,
		conflicts:      r.Codes["409 CommitFailedException"] > 0,
	} {
		if seen {
			w.begin(began, c)
		}
	}
}

// awaitEnd waits until every alert whose cause is gone has resolved.
func (w *watch) awaitEnd(t *testing.T) {
	t.Helper()
	var ending []string
	for name, c := range causes {
		if slices.Contains(faultCauses, c) || c == wrongClock || c == election {
			ending = append(ending, name)
		}
	}
	must(t, await.Check(trial.Context(t), "the alerts to end", func(ctx context.Context) error {
		found, err := w.server.Query(ctx, `ALERTS{alertname=~"`+strings.Join(ending, "|")+`"}`)
		if err == nil && len(found) > 0 {
			err = fmt.Errorf("there are %v", found)
		}
		return err
	}))
}

// evaluate fails the test for each alert that fired without its cause. It also fails the test if the log archive ever had a gap. An alert that
// has the cause "never" fails the test even if the alert was only pending.
func (w *watch) evaluate(t *testing.T) {
	t.Helper()
	run := time.Since(w.since).Milliseconds()
	found, err := w.server.QuerySeries(t.Context(), fmt.Sprintf("ALERTS[%dms]", run))
	must(t, err)
	for _, a := range found {
		name := a.Labels["alertname"]
		c, wait := causes[name], w.waits[[2]string{name, a.Labels["severity"]}]
		t.Logf("%s was %s in %d evaluations %s", name, a.Labels["alertstate"], len(a.Times), a.Labels["instance"])
		if c == never {
			t.Errorf("an alert without a cause: %v", a.Labels)
		}
		if c == never || a.Labels["alertstate"] != "firing" {
			continue
		}
		for i, at := range a.Times {
			// If two samples are further apart than the alert's pending time (wait), the alert has resolved and fired again. A shorter gap can't be
			// a new firing, because each firing follows a full pending time.
			if begins := i == 0 || at.Sub(a.Times[i-1]) > wait; begins && !w.explains(c, at, wait) {
				t.Errorf("an alert fired at %s, although %s had not lasted for half of %s: %v", at.Format(clockTime), c, wait, a.Labels)
			}
		}
	}
	gaps, err := w.server.Query(t.Context(), fmt.Sprintf("max_over_time(floeberg_log_archive_gap[%dms]) > 0", run))
	must(t, err)
	if len(gaps) > 0 {
		t.Errorf("the log archive had gaps: %v", gaps)
	}
}
