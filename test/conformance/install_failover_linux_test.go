//go:build long_outages

package conformance_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/network"
)

// TestInstallFailover connects four engines to an installation, and lets each machine fail in turn. The engines start their statements right
// after each failure, without waiting for the failover. Trino asks the catalog to authorize each user.
func TestInstallFailover(t *testing.T) {
	s := newInstallation(t)
	s.install()
	s.checkKeptConnections()
	s.writers["duckdb"] = s.startWriter("duckdb", environment(t, "duckdb"), s.connect("duckdb").Text)
	trino := s.startTrino()
	s.writers["trino"] = trino
	s.writers["spark"] = s.startSpark()
	s.writeRow("all machines run")

	checkCommits := s.commitMeanwhile()
	for _, host := range s.hosts() {
		t.Logf("cutting off host %d; host %d has the virtual IP", host, s.awaitHolder(nobody))
		s.network.Isolate(host)
		s.writeRow(fmt.Sprintf("host %d is cut off", host))
		trino.want("ann", "SELECT count(*) FROM first.spark", fmt.Sprintf("[%d]", len(s.rows)))
		trino.want("ann", "INSERT INTO first.spark VALUES ('denied')", trinoDenies)
		holder := s.awaitHolder(host)
		s.network.Heal()
		s.awaitNodes()
		if now := s.awaitHolder(nobody); now != holder {
			t.Errorf("the virtual IP moved from host %d to %d when host %d returned", holder, now, host)
		}
	}
	checkCommits()

	s.restartNodesDuringQueries(trino)

	holder := s.awaitHolder(nobody)
	s.machines[holder].Run("systemctl stop floeberg")
	s.writeRow("the node at the virtual IP is stopped")
	s.machines[holder].Run("systemctl start floeberg")
	s.awaitNodes()

	stopped := s.machines[holder]
	stopped.Run("systemctl stop haproxy")
	holder = s.awaitHolder(holder)
	s.writeRow("HAProxy is stopped")
	stopped.Run("systemctl start haproxy")
	s.awaitNodes()

	for peer := range s.machines {
		s.network.Between(holder, peer, network.Link{Down: true})
	}
	s.awaitHolder(holder)
	s.writeRow("a machine reaches only clients")
	s.network.Heal()
	s.awaitNodes()

	// The new machine must get the settings for Trino, which were added after init.
	s.replaceFirstMachine()
	s.writeRow("the new machine serves")

	trino.want("root", "DROP TABLE first.trino", trinoAccepts)
	trino.want("root", "SELECT * FROM first.trino", "error: does not exist")
	s.paste("floeberg table undrop first.trino")
	for engine := range s.writers {
		expectRows(t, "Trino reads the table of "+engine, trino.names(t, "first."+engine), s.rows)
	}
}

// restartNodesDuringQueries restarts one node at a time, as an upgrade does. No query may fail.
func (s *installation) restartNodesDuringQueries(trino trinoClient) {
	s.t.Helper()
	var queries sync.WaitGroup
	defer queries.Wait()
	restarting, stop := context.WithCancel(s.t.Context())
	defer stop()
	queries.Go(func() {
		for restarting.Err() == nil && !s.t.Failed() {
			trino.want("ann", "SELECT count(*) FROM first.spark", fmt.Sprintf("[%d]", len(s.rows)))
		}
	})
	for _, m := range s.machines {
		s.restartNode(m)
	}
}

// checkKeptConnections cuts off a node to which HAProxy has an open connection. A request on that connection gets neither a response nor a
// reset. HAProxy must retry the request on another node.
func (s *installation) checkKeptConnections() {
	s.t.Helper()
	c, other := s.client(), (s.awaitHolder(nobody)+1)%len(s.machines)
	askEachNode := func() {
		for range len(s.machines) {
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

// commitMeanwhile continuously sends commits without an Idempotency-Key. The returned function stops the commits, and checks that
// no commit was lost or made twice.
func (s *installation) commitMeanwhile() (check func()) {
	s.t.Helper()
	c := s.client()
	commits, err := load.New(s.t.Context(), c, load.Options{Keyless: true, Pause: 100 * time.Millisecond})
	s.check(err)
	working, stop := context.WithCancel(s.t.Context())
	commits.Go(working, c, 3)
	return func() {
		s.t.Helper()
		ctx, cancel := context.WithTimeout(s.t.Context(), await.Timeout)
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
