//go:build integration

package cluster_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// shown has the fields that `cluster members --output json` prints for a member.
type shown struct {
	ID            string  `json:"id"`
	Role          string  `json:"role"`
	Health        string  `json:"health"`
	HTTP          string  `json:"http"`
	Cluster       string  `json:"cluster"`
	Gossip        string  `json:"gossip"`
	Version       string  `json:"version"`
	AppliedIndex  *uint64 `json:"applied_index"`
	Lag           *uint64 `json:"lag"`
	LastContactMs *int64  `json:"last_contact_ms"`
}

// members returns the cluster's members as one node reports them.
func members(t *testing.T, n *cluster.Node) ([]shown, error) {
	t.Helper()
	// Check the output instead of the exit code, because the command also exits with 1 if a voter is unhealthy.
	code, stdout, stderr := floeberg(t, n.URL, "cluster", "members", "--output", "json")
	if stdout == "" {
		return nil, fmt.Errorf("exit code %d: %s", code, stderr)
	}
	var list []shown
	return list, json.Unmarshal([]byte(stdout), &list)
}

// awaitVoters waits until a node reports exactly these healthy voters.
func awaitVoters(t *testing.T, n *cluster.Node, ids ...string) {
	t.Helper()
	slices.Sort(ids)
	await.Success(t, fmt.Sprintf("the voters %v", ids), func() error {
		list, err := members(t, n)
		if err != nil {
			return err
		}
		var voters []string
		for _, m := range list {
			if m.Role != "nonvoter" && m.Health == "healthy" {
				voters = append(voters, m.ID)
			}
		}
		if !slices.Equal(voters, ids) {
			return fmt.Errorf("%+v", list)
		}
		return nil
	})
}

// mustRun runs a command that must succeed.
func mustRun(t *testing.T, n *cluster.Node, args ...string) string {
	t.Helper()
	code, stdout, stderr := floeberg(t, n.URL, args...)
	if code != 0 {
		t.Fatalf("%v at %s: exit code %d: %s", args, n.ID, code, stderr)
	}
	return stdout
}

// TestMembership grows a cluster from one node to five while a client writes, and shrinks it to
// three.
func TestMembership(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1, Args: []string{"--stabilize-after", "200ms"}})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)

	var ids []string
	for range 4 {
		n := addNode(t, s)
		ids = append(ids, n.ID)
		if len(ids)%2 == 0 {
			awaitVoters(t, n, append([]string{"n1"}, ids...)...)
		}
	}
	var status struct {
		ClusterID        string   `json:"cluster_id"`
		Leader           string   `json:"leader"`
		FailureTolerance int      `json:"failure_tolerance"`
		Warnings         []string `json:"warnings"`
		Members          []shown  `json:"members"`
		Leaders          []struct{ Leader string }
	}
	if err := json.Unmarshal([]byte(mustRun(t, s.Nodes[3], "cluster", "status", "--output", "json")), &status); err != nil {
		t.Fatal(err)
	}
	if status.ClusterID == "" || status.Leader == "" || status.FailureTolerance != 2 || len(status.Members) != 5 ||
		len(status.Leaders) == 0 || status.Leaders[0].Leader != status.Leader {
		t.Errorf("five voters: %+v", status)
	}
	for _, m := range status.Members {
		if m.HTTP == "" || m.Cluster == "" || m.Gossip == "" || m.Version == "" || m.AppliedIndex == nil || m.Lag == nil || m.LastContactMs == nil {
			t.Errorf("%+v", m)
		}
	}
	want := must.Append(t, c, ns, name)
	for i := range s.Nodes {
		if got := must.Load(t, s.At(i), ns, name); got.MetadataLocation != want.MetadataLocation {
			t.Errorf("%s has %s, want %s", s.Nodes[i].ID, got.MetadataLocation, want.MetadataLocation)
		}
	}

	// Remove two nodes, the leader first, while a client writes through the remaining nodes.
	leader := s.MustLeader(t)
	var stay []*cluster.Node
	for i, n := range s.Nodes {
		if i != leader && len(stay) < 3 {
			stay = append(stay, n)
		}
	}
	urls := []string{stay[0].URL, stay[1].URL, stay[2].URL}
	writer := c.With(func(o *client.Options) { o.URLs = urls })
	stop := keepCommitting(t, writer, ns, name)
	left := []string{}
	for _, n := range stay {
		left = append(left, n.ID)
	}
	for _, n := range s.Nodes {
		if !slices.Contains(left, n.ID) {
			for range 2 {
				mustRun(t, stay[0], "cluster", "remove", n.ID, "--yes")
			}
		}
	}
	awaitVoters(t, stay[1], left...)
	stop()
	refusedRun(t, stay[2], "No such node: nobody", "cluster", "remove", "nobody", "--yes")
	if err := stay[0].Kill9(); err != nil {
		t.Fatal(err)
	}
	awaitNode(t, stay[1])
	refusedRun(t, stay[1], "3 voters, 2 respond: removing "+stay[2].ID+" would leave 2 voters of which 1 responds, and 2 are needed for a quorum",
		"cluster", "remove", stay[2].ID, "--yes")
	if code, _, stderr := floeberg(t, stay[1].URL, "cluster", "remove", stay[2].ID); code != 2 || !strings.Contains(stderr, "--yes") {
		t.Errorf("without a word: exit code %d, %q", code, stderr)
	}
	mustRun(t, stay[1], "cluster", "transfer")
	list, err := members(t, stay[2])
	if err != nil {
		t.Fatal(err)
	}
	health := map[string]string{}
	for _, m := range list {
		health[m.ID] = m.Health
	}
	if diff := cmp.Diff(map[string]string{stay[0].ID: "unreachable", stay[1].ID: "healthy", stay[2].ID: "healthy"}, health); diff != "" {
		t.Error(diff)
	}
}

// addNode starts one more node and waits until it has joined.
func addNode(t *testing.T, s *cluster.Cluster, args ...string) *cluster.Node {
	t.Helper()
	n, err := s.Grow(args...)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestNodesComeAndGo replaces a dead machine, removes a node, and restarts another node with new addresses. The cluster also has a read replica.
func TestNodesComeAndGo(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Args: []string{"--stabilize-after", "200ms"}})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)

	replica := addNode(t, s, "--nonvoter")
	awaitNode(t, replica)
	want := must.Append(t, c, ns, name)
	if got := must.Load(t, s.At(3), ns, name); got.MetadataLocation != want.MetadataLocation {
		t.Errorf("the replica has %s, want %s", got.MetadataLocation, want.MetadataLocation)
	}

	// A machine and its disk are lost. Its replacement has the same id and addresses.
	died := s.Nodes[s.Follower(t)]
	if err := died.Kill9(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(died.Dir); err != nil {
		t.Fatal(err)
	}
	if err := died.Start(); err != nil {
		t.Fatal(err)
	}
	awaitVoters(t, replica, "n1", "n2", "n3")
	awaitNode(t, died)

	// The replica does not vote until it is promoted.
	list, err := members(t, replica)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range list {
		if m.ID == replica.ID && m.Role != "nonvoter" {
			t.Errorf("the replica is a %s", m.Role)
		}
	}

	// A leader that has left the cluster stops serving requests, and its error says how it can rejoin.
	leader := s.Nodes[s.MustLeader(t)]
	for range 2 {
		mustRun(t, leader, "cluster", "leave", "--yes")
	}
	await.Success(t, leader.ID+" to say that it was removed", func() error {
		status, body, err := leader.Get(t.Context(), "/ready")
		if err == nil && (status != http.StatusServiceUnavailable || !strings.Contains(body, "was removed") || !strings.Contains(body, "--join")) {
			err = fmt.Errorf("%d %s", status, body)
		}
		return err
	})
	left := c.With(func(o *client.Options) { o.URLs = []string{leader.URL} })
	for _, consistency := range []string{"linearizable", "stale"} {
		r := client.Get(left.TablePath(ns, name))
		r.Header = http.Header{"Floeberg-Consistency": {consistency}}
		must.Do(t, left, http.StatusServiceUnavailable, r)
	}
	must.Do(t, left, http.StatusServiceUnavailable, client.NamespaceRequest(left, nil, client.NewName("ns")))
	// Use a short timeout, because a command retries after a 503 until its timeout ends.
	refusedRun(t, leader, "was removed", "cluster", "status", "--timeout", "3s")
	refusedRun(t, leader, "was removed", "namespace", "list", "--timeout", "3s")
	refusedRun(t, replica, "has no vote", "cluster", "transfer", replica.ID)
	mustRun(t, replica, "cluster", "promote", replica.ID)
	var stay []string
	for _, n := range s.Nodes {
		if n != leader {
			stay = append(stay, n.ID)
		}
	}
	awaitVoters(t, replica, stay...)

	// A voter restarts with other addresses.
	moved := died
	if moved == leader {
		moved = s.Nodes[0]
		if moved == leader {
			moved = s.Nodes[1]
		}
	}
	was, err := address(t, replica, moved.ID)
	if err != nil {
		t.Fatal(err)
	}
	if err := moved.Term(await.Timeout); err != nil {
		t.Error(err)
	}
	if err := moved.Move(); err != nil {
		t.Fatal(err)
	}
	await.Success(t, moved.ID+" to be known elsewhere", func() error {
		now, err := address(t, replica, moved.ID)
		if err == nil && now == was {
			err = fmt.Errorf("it is still at %s", was)
		}
		return err
	})
	awaitVoters(t, replica, stay...)
	must.Append(t, c.With(func(o *client.Options) { o.URLs = []string{moved.URL} }), ns, name)
}

// address returns the cluster address of a member as one node reports it.
func address(t *testing.T, n *cluster.Node, id string) (string, error) {
	t.Helper()
	list, err := members(t, n)
	if err != nil {
		return "", err
	}
	for _, m := range list {
		if m.ID == id {
			return m.Cluster, nil
		}
	}
	return "", fmt.Errorf("%s is not a member: %+v", id, list)
}

// TestRunningNodeJoins starts a node without a cluster, and then asks the running node to join one. Until the node has joined, it accepts only its
// own admin key, and this key permits nothing but joining.
func TestRunningNodeJoins(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1, Args: []string{"--stabilize-after", "200ms"}})
	idle, err := s.Idle()
	if err != nil {
		t.Fatal(err)
	}
	await.Success(t, "the node to answer", func() error {
		code, stdout, stderr := floeberg(t, idle.URL, "cluster", "status")
		if stdout == "" || code != 1 {
			return fmt.Errorf("exit code %d: %s", code, stderr)
		}
		return nil
	})
	refusedRun(t, idle, "belongs to no cluster", "--timeout", "3s", "namespace", "list")
	list, err := members(t, s.Nodes[0])
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		mustRun(t, idle, "cluster", "join", list[0].Gossip)
	}
	awaitVoters(t, idle, "n1", idle.ID)
	mustRun(t, idle, "namespace", "list")
}

// TestForeignNodeIsNotLetIn checks that a node that already belongs to one cluster can't join another cluster.
func TestForeignNodeIsNotLetIn(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1})
	other := start(t, cluster.Options{Nodes: 1})
	gossip := mustRun(t, s.Nodes[0], "cluster", "members", "--output", "json")
	var list []shown
	if err := json.Unmarshal([]byte(gossip), &list); err != nil {
		t.Fatal(err)
	}
	refusedRun(t, other.Nodes[0], "move its data aside", "cluster", "join", list[0].Gossip)
	refusedRun(t, other.Nodes[0], "the only one", "cluster", "leave", "--yes")
	if code, _, stderr := floeberg(t, other.Nodes[0].URL, "cluster", "join", "nowhere"); code != 2 || !strings.Contains(stderr, "10.0.0.1:8183") {
		t.Errorf("no address: exit code %d, %q", code, stderr)
	}
	for _, n := range []*cluster.Node{s.Nodes[0], other.Nodes[0]} {
		if err := n.Ready(t.Context()); err != nil {
			t.Error(err)
		}
	}
}
