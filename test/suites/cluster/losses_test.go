//go:build integration

package cluster_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/damage"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestLosses tests the loss of each file that belongs to neither the Raft log nor the state; test/suites/losses covers those
// two. In each case the cluster crashes, one node loses a file, and all nodes restart. Either the loss has no effect, or the
// node reports it and suggests a repair, which must work.
func TestLosses(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	var table damage.Table
	t.Cleanup(func() { t.Log(&table) })
	for _, age := range []string{"young", "old"} {
		for _, others := range []string{"behind", "current", "down"} {
			for _, role := range []string{"leader", "follower"} {
				column := others + "," + role
				if !*damage.All && age+"/"+column != "old/behind,leader" {
					continue
				}
				t.Run(age+"/"+column, func(t *testing.T) {
					t.Parallel()
					c := crashAfterHistory(t, age == "old", role == "leader", others == "behind")
					losses := c.losses(t)
					for i, name := range damage.Names(losses) {
						outcome := ""
						passed := t.Run(name, func(t *testing.T) { outcome = c.lose(t, losses[i], others) })
						if !passed {
							outcome = "FAILED"
						}
						if outcome != "" {
							table.Set(age+"/"+name, column, outcome)
						}
					}
				})
			}
		}
	}
}

// These are the indexes of a crashedCluster's nodes. The victim is the node that loses a file. The victim and the holder have all commits; the third
// node may lack commits.
const victim, holder, third = 0, 1, 2

// crashedCluster is a stopped cluster with copies of its directories.
type crashedCluster struct {
	*cluster.Cluster
	// The field "copies" is a directory with copies of the nodes' data directories, made after the crash. The field "old" is the path of an
	// earlier copy of the victim's directory, made while the cluster was running.
	copies, old string
	gossipKey   string
	namespace   string
	tables      []string
	// audited are the victim's audit records that the cluster knows about.
	audited []string
}

// crashAfterHistory runs a cluster and kills it. If old is set, the cluster first changes its gossip key and rotates an audit log.
func crashAfterHistory(t *testing.T, old, victimLeads, thirdLags bool) *crashedCluster {
	c := &crashedCluster{copies: t.TempDir(), old: t.TempDir(), gossipKey: strings.Repeat("A", 43) + "="}
	dir := t.TempDir()
	// If a node generates the first admin key, it writes the key to the file admin.key.pending. Put the test's key there, so that the nodes
	// treat it as a generated key. They then store it in an admin key file, which the test can damage.
	for _, id := range []string{"n1", "n2", "n3"} {
		noErrors(t, os.Mkdir(filepath.Join(dir, id), 0o700), os.WriteFile(filepath.Join(dir, id, "admin.key.pending"), []byte(cluster.Key), 0o600))
	}
	c.Cluster = start(t, cluster.Options{Dir: dir, Env: []string{"FLOEBERG_BOOTSTRAP_KEY=", "FLOEBERG_GOSSIP_KEY=" + c.gossipKey}})
	n := c.Nodes[victim]
	restart := func(env ...string) {
		n.Env = env
		noErrors(t, n.Term(await.Timeout))
		c.audited = auditRecords(t, n)
		noErrors(t, n.Start())
		awaitCluster(t, c.Cluster)
	}
	c.namespace = must.Namespace(t, c.Client())
	c.createTables(t, victim)
	noErrors(t, n.Pause(), damage.Copy(n.Dir, c.old), n.Resume())
	if old {
		first := gossipKeys(t, n)[victim].Primary
		c.gossipKey = strings.Repeat("E", 43) + "="
		mustRun(t, n, "cluster", "keyring", "install", c.gossipKey)
		mustRun(t, n, "cluster", "keyring", "use", gossipKeys(t, n)[victim].Keys[1])
		mustRun(t, n, "cluster", "keyring", "remove", first)
		restart("FLOEBERG_AUDIT_FILE_AGE=1ms")
		restart()
	}
	c.createTables(t, victim)
	restart()
	c.awaitAuditHead(t)
	leader := c.Nodes[holder]
	if victimLeads {
		leader = n
	}
	mustRun(t, n, "cluster", "transfer", leader.ID)
	if thirdLags {
		noErrors(t, c.Nodes[third].Kill9())
	}
	c.createTables(t, holder)
	must.Load(t, c.At(victim), c.namespace, c.tables[len(c.tables)-1])
	c.killAll(t)
	for _, n := range c.Nodes {
		noErrors(t, damage.Copy(n.Dir, filepath.Join(c.copies, n.ID)))
	}
	return c
}

// awaitAuditHead waits until the cluster knows about all of the victim's audit records in c.audited. Each node reports the end of its audit
// log to the cluster as an audit.Head. The cluster can detect the loss of a record only if a reported head covers that record. A stopping node
// tries to report its head for only a second. If that fails, the head arrives only after the node has restarted.
func (c *crashedCluster) awaitAuditHead(t *testing.T) {
	var last uint64
	for _, line := range c.audited {
		var record struct{ Seq uint64 }
		noErrors(t, json.Unmarshal([]byte(line), &record))
		last = max(last, record.Seq)
	}
	await.True(t, "the cluster to remember the audit records", func() bool {
		var known management.AuditHeads
		noErrors(t, must.Send(t, c.At(holder), client.Get("/management/v1/audit/heads")).Decode(&known))
		return slices.ContainsFunc(known.Heads, func(h audit.Head) bool {
			return h.Node == c.Nodes[victim].ID && slices.ContainsFunc(h.Runs, func(r audit.RunHead) bool { return r.Seq >= last })
		})
	})
}

func (c *crashedCluster) createTables(t *testing.T, through int) {
	for range 4 {
		name, _ := must.Table(t, c.At(through), c.namespace)
		c.tables = append(c.tables, name)
	}
}

func (c *crashedCluster) killAll(t *testing.T) {
	for _, n := range c.Nodes {
		if n.PID() != 0 {
			noErrors(t, n.Kill9())
		}
	}
}

// losses returns the ways to damage the victim's files, except those that test/suites/losses covers. Without
// -all-losses, it returns only a sample.
func (c *crashedCluster) losses(t *testing.T) (out []damage.Loss) {
	all, err := damage.List(filepath.Join(c.copies, c.Nodes[victim].ID), c.old)
	noErrors(t, err)
	all = slices.DeleteFunc(all, func(l damage.Loss) bool {
		top, _, _ := strings.Cut(l.Path, "/")
		return top == "." || top == "raft" || top == "state"
	})
	if *damage.All {
		return all
	}
	return damage.Sample(all)
}

// lose runs one case, and returns its outcome.
func (c *crashedCluster) lose(t *testing.T, loss damage.Loss, others string) (outcome string) {
	defer c.killAll(t)
	n := c.Nodes[victim]
	n.Env = nil
	for _, n := range c.Nodes {
		noErrors(t, damage.Copy(filepath.Join(c.copies, n.ID), n.Dir))
	}
	noErrors(t, loss.Apply(n.Dir, c.old))
	logged := len(n.Log(1 << 20))

	if others != "down" {
		noErrors(t, c.Nodes[third].Start())
	}
	if others == "current" {
		noErrors(t, c.Nodes[holder].Start())
		awaitNode(t, c.Nodes[holder])
	}
	outcome = "whole"
	if refusal := startOrRefusal(t, n); refusal != "" {
		outcome = "refused"
		repairFile(t, n, loss, refusal)
		if refusal := startOrRefusal(t, n); refusal != "" {
			t.Fatalf("after the repair: %s", refusal)
		}
	}
	last := client.Get(c.At(victim).TablePath(c.namespace, c.tables[len(c.tables)-1]))
	last.Header = http.Header{"Floeberg-Consistency": {"stale"}}
	if res := must.Send(t, c.At(victim), last); res.Status != http.StatusOK && res.Status != http.StatusServiceUnavailable {
		t.Errorf("a stale read goes back: %s", res)
	}
	if others != "down" {
		c.checkServes(t, victim)
	}
	for _, n := range c.Nodes {
		if n.PID() == 0 {
			noErrors(t, n.Start())
		}
	}
	for i := range c.Nodes {
		c.checkServes(t, i)
	}
	if c.repairKeyring(t, logged) {
		outcome = "reported"
	}
	left := auditRecords(t, n)
	if slices.ContainsFunc(c.audited, func(record string) bool { return !slices.Contains(left, record) }) {
		outcome = "reported"
		if code, stdout, stderr := floeberg(t, n.URL, "audit", "verify"); code != 1 || !strings.Contains(stdout, n.ID) {
			t.Errorf("audit records are lost, but audit verify exits with %d: %s%s", code, stdout, stderr)
		}
	}
	noErrors(t, c.Verify(patient(t)))
	return outcome
}

// startOrRefusal starts a node, and waits until it responds or exits. If the node exited, it returns the last log line.
func startOrRefusal(t *testing.T, n *cluster.Node) string {
	noErrors(t, n.Start())
	await.True(t, n.ID+" to answer or to end", func() bool {
		status, _, err := n.Get(t.Context(), "/metrics")
		return !n.Running() || err == nil && status == http.StatusOK
	})
	if n.Running() {
		return ""
	}
	code, err := n.Exit(patient(t))
	noErrors(t, err)
	return lastWords(t, n, code)
}

// adviceToWrite matches the advice to write a line into a damaged file.
var adviceToWrite = regexp.MustCompile(`should be "([^"]+)"; write that line`)

// repairFile follows the advice in the error of a node that refused to start. The error must name the damaged file.
func repairFile(t *testing.T, n *cluster.Node, loss damage.Loss, refusal string) {
	path := filepath.Join(n.Dir, loss.Path)
	line := adviceToWrite.FindStringSubmatch(refusal)
	switch {
	case !strings.Contains(refusal, n.Dir) || !strings.Contains(strings.ReplaceAll(refusal, n.Dir, ""), filepath.Base(path)):
		t.Fatalf("the refusal does not name %s: %s", path, refusal)
	case line != nil:
		noErrors(t, os.WriteFile(path, []byte(line[1]+"\n"), 0o600))
	case strings.Contains(refusal, "move it away"), strings.Contains(refusal, "remove it"):
		noErrors(t, os.Remove(path))
	default:
		t.Fatalf("the refusal names no repair: %s", refusal)
	}
}

// checkServes waits until a node is ready. It must then have all tables, and accept a change.
func (c *crashedCluster) checkServes(t *testing.T, i int) {
	awaitNode(t, c.Nodes[i])
	for _, name := range c.tables {
		must.Load(t, c.At(i), c.namespace, name)
	}
	must.Namespace(t, c.At(i))
}

// repairKeyring waits until the victim uses the same gossip key as the other nodes. Meanwhile it reads the victim's log, starting at the given
// byte offset. If the log advises a repair, repairKeyring performs that repair and returns true.
func (c *crashedCluster) repairKeyring(t *testing.T, logged int) (repaired bool) {
	n := c.Nodes[victim]
	await.Success(t, "all nodes to have the same gossip key", func() error {
		if !repaired && strings.Contains(n.Log(1 << 20)[logged:], "remove its keyring file, and start it with the --gossip-key that they use") {
			repaired, n.Env = true, []string{"FLOEBERG_GOSSIP_KEY=" + c.gossipKey}
			noErrors(t, n.Kill9(), os.Remove(filepath.Join(n.Dir, "gossip.keyring")), n.Start())
			c.checkServes(t, victim)
		}
		if keys := gossipKeys(t, n); len(keys) != 3 || keys[victim].Primary != keys[holder].Primary {
			return fmt.Errorf("they have %+v", keys)
		}
		return nil
	})
	return repaired
}

func gossipKeys(t *testing.T, n *cluster.Node) (keys []keyState) {
	noErrors(t, json.Unmarshal([]byte(mustRun(t, n, "cluster", "keyring", "list", "--output", "json")), &keys))
	return keys
}

// auditRecords returns the lines of all audit files of a node.
func auditRecords(t *testing.T, n *cluster.Node) (records []string) {
	paths, err := filepath.Glob(filepath.Join(n.Dir, "audit", "*"))
	noErrors(t, err)
	for _, path := range paths {
		data, err := os.ReadFile(path)
		noErrors(t, err)
		records = slices.AppendSeq(records, strings.Lines(string(data)))
	}
	return records
}
