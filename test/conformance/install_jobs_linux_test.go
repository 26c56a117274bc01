//go:build long_outages

package conformance_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/network"
)

// TestInstallJobsDuringFaults lets PyIceberg, DuckDB, Spark and Trino append through the virtual IP while machines fail. The engines have
// only the settings that floeberg connect prints, and retry no statement. Each fault hits the node that serves their tables.
// The test logs what each engine saw.
func TestInstallJobsDuringFaults(t *testing.T) {
	s := newInstallation(t)
	s.install()
	s.writers["duckdb"] = s.startWriter("duckdb", environment(t, "duckdb"), s.connect("duckdb").Text)
	s.writers["spark"] = s.startSpark()
	s.writers["trino"] = s.startOwnTrino()
	s.writeRow("all engines have started")
	jobs := newAppendJobs(t, s.writers, s.rows)
	defer func() { t.Log("\n" + jobs.report) }()

	jobs.during("none", noFailure, jobs.awaitAppends)

	leader := s.leader()
	s.moveTablesTo(leader)
	jobs.during("killed process: "+s.role(leader), noFailure, func() {
		s.machines[leader].Run("systemctl kill --signal KILL floeberg")
		jobs.awaitAppends()
		s.awaitNodes()
	})

	s.changeTheHolder(jobs)

	for _, host := range s.hosts() {
		tolerated := noFailure
		if host == s.awaitHolder(nobody) {
			tolerated = trinoCannotRetry
		}
		s.moveTablesTo(host)
		jobs.during("power loss: "+s.role(host), tolerated, func() { s.keepOff(host, jobs) })
	}

	s.breakTheLeader(jobs, "no store", func(host int) (repair func()) {
		s.network.Between(host, storeHost, network.Link{Down: true})
		s.awaitReadyStatus(host, "503")
		return s.network.Heal
	})
	s.breakTheLeader(jobs, "no peers", func(host int) (repair func()) {
		s.block(host, "add", "8182-8183")
		s.awaitReadyStatus(host, "503")
		return func() { s.block(host, "delete", "8182-8183") }
	})
	s.breakTheLeader(jobs, "frozen process", func(host int) (repair func()) {
		s.machines[host].Run("systemctl kill --signal STOP floeberg")
		return func() { s.machines[host].Run("systemctl kill --signal CONT floeberg") }
	})

	for _, job := range jobs.jobs {
		job.checkRows(t)
	}
}

// TestInstallJobsWithKeptConnections has the setups in which a client's open connection could cost a statement: the engines use remote
// signing, one PyIceberg repeats no request, and a firewall keeps the proxies from sharing their list of clients.
func TestInstallJobsWithKeptConnections(t *testing.T) {
	s := newInstallation(t)
	s.install()
	for host := range s.machines {
		s.block(host, "add", "8185")
	}
	s.poll("the status to name the port", func() error { _, err := s.try("floeberg cluster status | grep 'open TCP port 8185'"); return err })
	s.writers["duckdb"] = s.startWriter("duckdb", environment(t, "duckdb"), s.connect("duckdb").Text)
	s.writers["pyiceberg"] = s.startWriter("pyiceberg", environment(t, "pyiceberg"), fmt.Sprintf(plainPyIceberg, s.key))
	s.writers["trino"] = s.startOwnTrino()
	s.writers["spark"] = s.startSpark("spark.sql.catalog.floeberg.header.X-Iceberg-Access-Delegation=remote-signing\n")
	s.writeRow("all engines have started")
	s.poll("a signed request", func() error {
		_, err := s.machines[s.awaitHolder(nobody)].Try("journalctl -u haproxy | grep /tables/spark/sign")
		return err
	})
	jobs := newAppendJobs(t, s.writers, s.rows)
	defer func() { t.Log("\n" + jobs.report) }()

	s.changeTheHolder(jobs)
	for _, job := range jobs.jobs {
		job.checkRows(t)
	}
}

// plainPyIceberg is the code of a user who has not run floeberg connect. Its argument is the key. It names the system's CAs for the store,
// because some builds of Python, such as conda's, have their own list.
const plainPyIceberg = `import os
os.environ["SSL_CERT_FILE"] = "/etc/ssl/certs/ca-certificates.crt"
from pyiceberg.catalog import load_catalog
catalog = load_catalog("c", uri="https://` + catalogName + `", token="%s", ssl={"cabundle": "ca.crt"})`

// changeTheHolder reloads HAProxy on the machine with the virtual IP, and then reboots that machine.
func (s *installation) changeTheHolder(jobs *appendJobs) {
	s.t.Helper()
	holder := s.awaitHolder(nobody)
	jobs.during("reload of HAProxy", noFailure, func() {
		for range 3 {
			s.machines[holder].Run("systemctl reload haproxy")
			jobs.awaitAppends()
		}
	})
	s.moveTablesTo(holder)
	jobs.during("reboot: "+s.role(holder), noFailure, func() {
		s.machines[holder].BeginReboot()
		s.keepOff(holder, jobs)
	})
}

// breakTheLeader causes a fault on the leader's machine, and repairs it once all jobs append again.
func (s *installation) breakTheLeader(jobs *appendJobs, fault string, cause func(host int) (repair func())) {
	s.t.Helper()
	leader := s.leader()
	s.moveTablesTo(leader)
	jobs.during(fault+": "+s.role(leader), noFailure, func() {
		repair := cause(leader)
		jobs.awaitAppends()
		repair()
		s.awaitReadyStatus(leader, "200")
		s.awaitNodes()
	})
}

// block adds or deletes rules by which a machine sends no packet from or to these ports, except to itself.
func (s *installation) block(host int, verb, ports string) {
	s.t.Helper()
	s.machines[host].Run(fmt.Sprintf("for end in sport dport; do ip rule %s $end %s blackhole; done", verb, ports))
}

// moveTablesTo makes HAProxy send the writers' tables to the node of a host. After each refused load, HAProxy picks the next node.
func (s *installation) moveTablesTo(host int) {
	s.t.Helper()
	c := s.client()
	for engine := range s.writers {
		path := c.TablePath("first", engine)
		await.True(s.t, "HAProxy to move the table of "+engine, func() bool {
			must.Do(s.t, c, http.StatusBadRequest, client.Get(path+"?snapshots=invalid"))
			loaded := must.Do(s.t, c, http.StatusOK, client.Get(path))
			return loaded.Header.Get(serve.NodeHeader) == s.machines[host].Name
		})
	}
}

func noFailure(error) bool { return false }

// trinoCannotRetry reports whether an error is that of Trino's commit after a reset.
func trinoCannotRetry(err error) bool {
	return strings.Contains(err.Error(), "Failed to commit") && strings.Contains(err.Error(), "POST request")
}

// keepOff powers a machine off, and keeps it off until all jobs append again. It disconnects the machine's network first, because the kernel
// would otherwise close the connections of the killed processes.
func (s *installation) keepOff(host int, jobs *appendJobs) {
	s.t.Helper()
	s.network.Isolate(host)
	s.machines[host].PowerOff()
	jobs.awaitAppends()
	s.network.Heal()
	s.machines[host].PowerOn()
	s.awaitNodes()
}

// leader returns the host of the leader.
func (s *installation) leader() int {
	s.t.Helper()
	leader := nobody
	s.poll("a leader", func() error {
		var status management.ClusterStatus
		out, err := s.try("floeberg cluster status --output json")
		if err := errors.Join(err, json.Unmarshal([]byte(out), &status)); err != nil {
			return err
		}
		for host, m := range s.machines {
			if status.Leader != nil && *status.Leader == m.Name {
				leader = host
				return nil
			}
		}
		return errors.New(out)
	})
	return leader
}

func (s *installation) role(host int) string {
	s.t.Helper()
	role := "follower"
	if host == s.leader() {
		role = "leader"
	}
	if host == s.awaitHolder(nobody) {
		role += " with the virtual IP"
	}
	return role
}

// awaitReadyStatus waits until a node responds to HAProxy's check with the given status.
func (s *installation) awaitReadyStatus(host int, want string) {
	s.t.Helper()
	s.poll("/ready to return "+want, func() error {
		got, err := s.machines[host].Try("curl -sS -o /dev/null -w '%{http_code}' --cacert /etc/floeberg/ca.crt https://127.0.0.1:8181/ready")
		if err == nil && got != want {
			return fmt.Errorf("it returns %s", got)
		}
		return err
	})
}
