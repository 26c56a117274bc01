package conformance_test

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/network"
)

// TestOneAddress follows docs/install.md with real HAProxy and keepalived, connects four engines by floeberg connect, and
// lets each machine fail. No engine repeats a statement. It needs root.
func TestOneAddress(t *testing.T) {
	long.Only(t)
	s := install(t)
	s.checkAuditedAddress()
	s.checkKeptConnections()
	writers := map[string]appender{
		"pyiceberg": s.startWriter("pyiceberg", environment(t, "pyiceberg"), s.connect("pyiceberg").Text),
		"duckdb":    s.startWriter("duckdb", environment(t, "duckdb"), s.connect("duckdb").Text),
		"spark":     s.startSpark(),
	}
	var rows []string
	write := func(row string) {
		t.Helper()
		rows = append(rows, row)
		subtests := map[string]func(*testing.T){}
		for engine, add := range writers {
			subtests[row+"/"+engine] = func(t *testing.T) { expectRows(t, engine, add(t, row), rows) }
		}
		if together(t, subtests); t.Failed() {
			t.FailNow()
		}
	}
	trino := s.startTrino()
	writers["trino"] = trino.appendName
	write("all machines run")

	checkCommits := s.commitMeanwhile()
	for machine := range machineCount {
		t.Logf("cutting off machine %d; machine %d has the address", machine, s.awaitHolder(nobody))
		s.network.Isolate(machine)
		write(fmt.Sprintf("machine %d is cut off", machine))
		holder := s.awaitHolder(machine)
		s.network.Heal()
		s.awaitNodes()
		if now := s.awaitHolder(nobody); now != holder {
			t.Errorf("the address moved from machine %d to %d when machine %d returned", holder, now, machine)
		}
	}
	checkCommits()

	holder := s.awaitHolder(nobody)
	s.check(s.haproxy[holder].Process.Kill())
	s.awaitHolder(holder)
	write("HAProxy is dead")
	s.startHAProxy(holder)

	holder = s.awaitHolder(nobody)
	for peer := range machineCount {
		s.network.Between(holder, peer, network.Link{Down: true})
	}
	s.awaitHolder(holder)
	write("a machine reaches only clients")
	s.network.Heal()
	s.awaitNodes()

	trino.want("root", "DROP TABLE first.trino", trinoAccepts)
	trino.want("root", "SELECT * FROM first.trino", "error: does not exist")
	s.paste(clientHost, "floeberg table undrop first.trino")
	for engine := range writers {
		expectRows(t, "Trino reads the table of "+engine, trino.names(t, "first."+engine), rows)
	}
}

// checkAuditedAddress checks that the audit log has the clients' address, also if a client names another one.
func (s *installation) checkAuditedAddress() {
	s.t.Helper()
	c := s.client()
	request := client.NamespaceRequest(c, nil, "second")
	request.Header = http.Header{"X-Forwarded-For": {"192.0.2.1"}}
	must.Do(s.t, c, http.StatusOK, request)
	records := s.paste(clientHost, "floeberg audit list --action CreateNamespace --output json")
	sources := regexp.MustCompile(`"source": ?"[\d.]+`).FindAllString(records, -1)
	if len(sources) < 2 || len(slices.Compact(sources)) != 1 || !strings.HasSuffix(sources[0], `"`+s.network.Host(clientHost).Address()) {
		s.t.Errorf("the audit log has other addresses than the client's:\n%s", records)
	}
}

// checkKeptConnections cuts off a node to which HAProxy has an open connection. A request on it gets no answer and no
// reset, and must go to another node.
func (s *installation) checkKeptConnections() {
	s.t.Helper()
	c, other := s.client(), (s.awaitHolder(nobody)+1)%machineCount
	askEachNode := func() {
		for range machineCount {
			must.Do(s.t, c, http.StatusOK, client.Get(c.NamespacePath("first")))
		}
	}
	askEachNode()
	s.network.Isolate(other)
	askEachNode()
	s.awaitHolder(other)
	s.network.Heal()
	s.awaitNodes()
}

// commitMeanwhile keeps requests without an Idempotency-Key in progress. The result ends them, and checks that no
// commit was lost or made twice.
func (s *installation) commitMeanwhile() (check func()) {
	s.t.Helper()
	c := s.client()
	commits, err := load.New(s.t.Context(), c, load.Options{Keyless: true, Pause: 100 * time.Millisecond})
	s.check(err)
	working, stop := context.WithCancel(s.t.Context())
	commits.Go(working, c, 3)
	return func() {
		s.t.Helper()
		ctx, cancel := context.WithTimeout(s.t.Context(), await.Patience)
		defer cancel()
		errProgress := commits.AwaitProgress(ctx)
		stop()
		commits.Wait()
		_, errLast := commits.Last(ctx, c)
		report := commits.Report()
		s.t.Log(report)
		s.check(errProgress, errLast, commits.History.Check(time.Minute))
		if len(report.Wrong) > 0 {
			s.t.Errorf("wrong answers: %v", report.Wrong)
		}
	}
}
