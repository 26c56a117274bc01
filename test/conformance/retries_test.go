//go:build long_clients

package conformance_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestRetriesOfPyIceberg injects faults into the requests of a script that begins with the output of floeberg connect.
func TestRetriesOfPyIceberg(t *testing.T) {
	t.Parallel()
	j := startRetryingJob(t, "pyiceberg")
	j.surviveLostResponses()
	j.surviveRefusedConnections()
	j.survive("half a response", cutBody)
	j.failWith("CommitStateUnknownException", "a refused retry", reportUnknownOutcome, reportUnauthorized)
	if long.Size(false, true) {
		j.survive("silence", staySilent)
		j.failWith("CommitStateUnknownException", "a revoked key", resetAfter(t, j.revokeKey))
	}
}

func TestRetriesOfDuckDB(t *testing.T) {
	t.Parallel()
	j := startRetryingJob(t, "duckdb")
	j.surviveLostResponses()
	j.surviveRefusedConnections()
	j.survive("half a response", cutBody)
	if long.Size(false, true) {
		j.survive("silence", staySilent)
	}
	j.failWith("401", "a revoked key", resetAfter(t, j.revokeKey))
}

// TestRetriesOfSpark injects faults into Spark's commits. Spark must not delete the files of a commit that it can't retry.
func TestRetriesOfSpark(t *testing.T) {
	t.Parallel()
	j := startRetryingJob(t, "spark")
	j.surviveLostResponses()
	j.failWith("RESTException", "half a response", cutBody)
	if long.Size(false, true) {
		j.failWith("SocketTimeoutException", "silence", staySilent)
		j.failWith("CommitStateUnknownException", "a revoked key", resetAfter(t, j.revokeKey))
	}
}

// retryingJob is an engine behind a faulty proxy.
type retryingJob struct {
	t     *testing.T
	admin shell
	key   management.NewKey
	proxy *faultyProxy
	// Both writers use the same table. The writer in the field direct bypasses the proxy.
	proxied, direct appender
	rows            []string
}

// startRetryingJob starts an engine behind the proxy, and makes the engine's first request fail.
func startRetryingJob(t *testing.T, engine string) *retryingJob {
	t.Helper()
	url := cluster.Start(t, cluster.Options{Nodes: 1}).Nodes[0].URL
	j := &retryingJob{t: t, admin: newShell(t, url), proxy: startFaultyProxy(t, url)}
	j.admin.run(t, "floeberg namespace create first")
	j.admin.decode(t, "floeberg key create job --group writer --output json", &j.key)
	settings := snippet(t, engine, "http://"+j.proxy.address, j.key.Key)
	j.proxy.reads <- reportUnavailable
	j.proxied = startLocalWriter(t, engine, settings)
	j.direct = startLocalWriter(t, engine, snippet(t, engine, url, cluster.Key))
	j.survive("no fault")
	return j
}

// startLocalWriter runs install/writer.py, and waits until its table exists.
func startLocalWriter(t *testing.T, engine, settings string) appender {
	t.Helper()
	var python string
	if engine == "spark" {
		spark := newSparkTools(t)
		session, err := json.Marshal(spark.session(t, properties(t, settings)))
		if err != nil {
			t.Fatal(err)
		}
		python, settings = spark.python, string(session)
	} else {
		python = environment(t, engine)
	}
	cmd := exec.Command(python, "install/writer.py", engine, settings)
	cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "PYTHONPATH=duckdb:spark:steps", "TMPDIR="+t.TempDir())
	writer := pythonAppender{startCoprocess(t, engine, cmd)}
	writer.readRows(t)
	return writer
}

func (j *retryingJob) revokeKey() error {
	_, err := j.admin.try(j.t, "floeberg key revoke --yes "+j.key.ID)
	return err
}

// appendOnce appends a row, and injects the given faults, one per commit attempt. Afterwards the table must contain the row
// exactly once, even if the append returned an error.
func (j *retryingJob) appendOnce(row string, faults ...requestFault) error {
	j.t.Helper()
	for _, fault := range faults {
		j.proxy.commits <- fault
	}
	err := j.proxied.appendRow(row)
	j.t.Logf("%s: the append returns %v", row, err)
	if len(j.proxy.commits) > 0 {
		j.t.Fatalf("%s: fewer than %d attempts", row, len(faults))
	}
	j.rows = append(j.rows, row)
	expectRows(j.t, row, j.direct.readRows(j.t), j.rows)
	return err
}

func (j *retryingJob) survive(row string, faults ...requestFault) {
	j.t.Helper()
	if err := j.appendOnce(row, faults...); err != nil {
		j.t.Errorf("%s: %v", row, err)
	}
}

func (j *retryingJob) failWith(want, row string, faults ...requestFault) {
	j.t.Helper()
	if err := j.appendOnce(row, faults...); err == nil || !strings.Contains(err.Error(), want) {
		j.t.Errorf("%s: got %v, want %s", row, err, want)
	}
}

func (j *retryingJob) surviveLostResponses() {
	j.t.Helper()
	const other = "a commit before the retry"
	j.rows = append(j.rows, other)
	j.survive("a reset", resetAfter(j.t, func() error { return j.direct.appendRow(other) }))
	j.survive("500 and 503", reportUnknownOutcome, reportUnavailable)
}

// surviveRefusedConnections checks that an append succeeds although the proxy's port is closed for a while. The outage lasts as
// long as the virtual IP needs to fail over after HAProxy dies.
func (j *retryingJob) surviveRefusedConnections() {
	j.t.Helper()
	if err := j.proxy.server.Close(); err != nil {
		j.t.Fatal(err)
	}
	reopened := make(chan error, 1)
	time.AfterFunc(4*time.Second, func() { reopened <- j.proxy.listen() })
	j.survive("refused connections")
	if err := <-reopened; err != nil {
		j.t.Fatal(err)
	}
}
