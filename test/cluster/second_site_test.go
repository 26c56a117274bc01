package cluster_test

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/await"
	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/load"
	"github.com/floeberg/floeberg/test/must"
	"github.com/floeberg/floeberg/test/trial"
)

// TestPlannedMove follows docs/second-site.md from replicas to a cluster at the second site, while
// clients write through all nodes. No request may fail.
func TestPlannedMove(t *testing.T) {
	t.Parallel()
	s := startSites(t)
	all := s.linearizable(s.Nodes)
	tr := trial.New(t, s.Cluster, all, load.Options{})
	tr.Go(all, 4)
	steps := s.blocks("Planned move", 3)

	// Voters must agree on the consistency, so the status warns between the first two steps.
	promote, rest, _ := strings.Cut(steps[0], "\n")
	tr.Inject(func() error { s.changeMembers(promote); return nil })
	s.awaitStatus("a warning", func(status string) bool { return strings.Contains(status, "--read-consistency differs") })
	tr.Inject(func() error { s.changeMembers(rest); return nil })
	for _, n := range s.second {
		s.paste(n, steps[1])
		awaitNode(t, n)
	}
	s.awaitRoles(s.second, s.main)
	tr.Verify(trial.NoFailure)

	s.changeMembers(steps[2])
	s.kill(s.main...)
	s.awaitRoles(s.second, nil)
	must.Append(t, s.linearizable(s.second), tr.Load.Namespace(), tr.Load.Tables()[0])
}

// TestMoveAfterALoss follows docs/second-site.md through the loss of the main site and its return.
func TestMoveAfterALoss(t *testing.T) {
	t.Parallel()
	s := startSites(t)
	behind, restarted, best := s.second[0], s.second[1], s.second[2]
	at := s.linearizable([]*cluster.Node{best})
	ns := must.Namespace(t, at)
	table, _ := must.Table(t, at, ns)
	path := at.TablePath(ns, table)
	s.checkOwnChanges(ns)
	must.Load(t, s.linearizable([]*cluster.Node{restarted}), ns, table)
	if err := errors.Join(behind.Term(await.Patience), restarted.Term(await.Patience)); err != nil {
		t.Fatal(err)
	}
	must.Append(t, at, ns, table)
	last := must.Load(t, at, ns, table)
	s.kill(s.main...)

	// Replicas serve stale reads, also after a restart.
	s.paste(restarted, "systemctl start floeberg")
	for _, n := range []*cluster.Node{best, restarted} {
		await.True(t, n.ID+" to be ready for reads only", func() bool {
			status, _, _ := n.Get(t.Context(), "/ready?for=reads")
			return status == http.StatusOK && n.Ready(t.Context()) != nil
		})
	}
	if age := s.age(best, path); age == "unknown" || math.IsInf(scrape(t, best)["floeberg_state_age_seconds"], 1) {
		t.Errorf("a replica that has followed the leader has the age %s, or an infinite metric", age)
	}
	if age, metric := s.age(restarted, path), scrape(t, restarted)["floeberg_state_age_seconds"]; age != "unknown" || !math.IsInf(metric, 1) {
		t.Errorf("a restarted replica has the age %s and the metric %v", age, metric)
	}

	steps := s.blocks("Move after a loss", 5)
	stop, survey, recoverCluster, setAside, start := steps[0], steps[1], steps[2], steps[3], steps[4]
	for _, n := range s.second {
		s.paste(n, stop)
	}
	if most, less := lastEntry(t, s.paste(best, survey)), lastEntry(t, s.paste(behind, survey)); most <= less {
		t.Fatalf("the survey shows entry %d on the node with the last change, and %d on one without", most, less)
	}
	s.paste(best, recoverCluster)
	s.paste(behind, setAside)
	s.paste(restarted, setAside)
	for _, n := range s.second {
		s.paste(n, start)
	}
	s.awaitRoles(s.second, nil)
	second := s.linearizable(s.second)
	if got := must.Load(t, second, ns, table); got.MetadataLocation != last.MetadataLocation {
		t.Errorf("the table is at %s, and was at %s", got.MetadataLocation, last.MetadataLocation)
	}
	last = must.Append(t, second, ns, table)

	// The old site starts by mistake, and must not reach the new cluster.
	for _, n := range s.main {
		s.paste(n, start)
	}
	for _, n := range s.main {
		awaitNode(t, n)
	}
	must.Append(t, s.linearizable(s.main), ns, table)
	s.kill(s.main...)
	for _, n := range s.main {
		lastEntry(t, s.paste(n, survey))
		s.paste(n, setAside)
		s.configure(n, strings.NewReplacer("10.0.0.1", "10.1.0.4", "10.0.0.2", "10.1.0.5", "10.0.0.3", "10.1.0.6").Replace(s.blocks("Set up replicas", 2)[0]))
		s.paste(n, start)
	}
	s.awaitRoles(s.second, s.main)
	if got := must.Load(t, s.linearizable(s.main), ns, table); got.MetadataLocation != last.MetadataLocation {
		t.Errorf("the old site shows the table at %s, and the new cluster had it at %s", got.MetadataLocation, last.MetadataLocation)
	}
	if err := s.Verify(patient(t)); err != nil {
		t.Error(err)
	}
}

// lastEntry returns the last entry in the output of a survey.
func lastEntry(t *testing.T, survey string) int {
	t.Helper()
	m := regexp.MustCompile(`(?m)^\S+ +node\d +\d+ +(\d+) `).FindStringSubmatch(survey)
	if m == nil {
		t.Fatalf("no last entry in:\n%s", survey)
	}
	entry, _ := strconv.Atoi(m[1])
	return entry
}

// sites are the six nodes of docs/second-site.md, as processes on this machine.
type sites struct {
	*cluster.Cluster
	main, second []*cluster.Node

	t    *testing.T
	page string
	dir  string // has the program and the settings of each node
}

// startSites starts the main site, and sets up the replicas as the page does.
func startSites(t *testing.T) *sites {
	t.Helper()
	needProcesses(t)
	page, err := os.ReadFile("../../docs/second-site.md")
	if err != nil {
		t.Fatal(err)
	}
	s := &sites{t: t, page: string(page), dir: t.TempDir()}
	program, err := cluster.Binary()
	if err == nil {
		err = os.Symlink(program, filepath.Join(s.dir, "floeberg"))
	}
	if err == nil {
		s.Cluster, err = cluster.Prepare(cluster.Options{Nodes: 6})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.Logs(30))
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	s.main, s.second = s.Nodes[:3], s.Nodes[3:]
	for i, n := range s.Nodes {
		n.ID = fmt.Sprint("node", i+1)
		n.SetArgs("--config", s.settingsOf(n), "--warehouse", s.Warehouse(), "--log-format", "text", "--stabilize-after", "200ms")
	}
	steps := s.blocks("Set up replicas", 2)
	for _, n := range s.main {
		s.configure(n, `join = ["10.0.0.1:8183", "10.0.0.2:8183", "10.0.0.3:8183"]`+"\nbootstrap-expect = 3\n")
		s.paste(n, "systemctl start floeberg")
	}
	for _, n := range s.second {
		s.configure(n, steps[0])
		s.paste(n, "systemctl start floeberg")
	}
	s.awaitRoles(s.main, s.second)
	s.paste(nil, steps[1])
	return s
}

// blocks returns the examples in a section of the page. The test must know each of them.
func (s *sites) blocks(heading string, want int) (out []string) {
	s.t.Helper()
	_, section, _ := strings.Cut(s.page, "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile("(?ms)^```\\w+\n(.*?)^```$").FindAllStringSubmatch(section, -1) {
		out = append(out, m[1])
	}
	if len(out) != want {
		s.t.Fatalf("the section %q has %d examples, and the test knows %d", heading, len(out), want)
	}
	return out
}

func (s *sites) settingsOf(n *cluster.Node) string { return filepath.Join(s.dir, n.ID+".toml") }

// localize replaces the page's addresses, and the paths on the machine of a node, if there is one.
func (s *sites) localize(on *cluster.Node, text string) string {
	var pairs []string
	for i, n := range s.Nodes {
		pairs = append(pairs, fmt.Sprintf("10.%d.0.%d:8183", i/3, i+1), n.GossipAddress())
	}
	if on != nil {
		pairs = append(pairs, "/etc/floeberg/floeberg.toml", s.settingsOf(on), "/var/lib/floeberg", on.Dir, "node4", on.ID)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

func (s *sites) configure(n *cluster.Node, settings string) {
	s.t.Helper()
	if err := os.WriteFile(s.settingsOf(n), []byte(s.localize(n, settings)), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// paste runs commands on the machine of a node, or on the operator's for nil, and returns what they
// print. The test takes the place of systemd.
func (s *sites) paste(on *cluster.Node, commands string) (printed string) {
	s.t.Helper()
	for line := range strings.Lines(commands) {
		var out []byte
		var err error
		switch line = strings.TrimSpace(line); line {
		case "systemctl start floeberg":
			err = on.Start()
		case "systemctl stop floeberg":
			if on.Running() {
				err = on.Term(await.Patience)
			}
		case "systemctl restart floeberg":
			err = errors.Join(on.Term(await.Patience), on.Start())
		default:
			out, err = s.shell(s.localize(on, line))
		}
		if err != nil {
			s.t.Fatalf("%s: %v\n%s", line, err, out)
		}
		printed += string(out)
	}
	return printed
}

// changeMembers runs commands and repeats one that fails, as the page says. The leader refuses a
// change if a node answers late.
func (s *sites) changeMembers(commands string) {
	s.t.Helper()
	for line := range strings.Lines(commands) {
		await.Success(s.t, line, func() error {
			if out, err := s.shell(line); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return nil
		})
	}
}

func (s *sites) shell(command string) ([]byte, error) {
	cmd := exec.CommandContext(patient(s.t), "bash", "-c", command)
	cmd.Env = append(os.Environ(), "PATH="+s.dir+":"+os.Getenv("PATH"), "FLOEBERG_ADDR="+strings.Join(s.URLs(), ","), "FLOEBERG_KEY="+cluster.Key)
	return cmd.CombinedOutput()
}

func (s *sites) kill(nodes ...*cluster.Node) {
	s.t.Helper()
	for _, n := range nodes {
		if err := n.Kill9(); err != nil {
			s.t.Fatal(err)
		}
	}
}

// awaitStatus waits until the JSON of the cluster's status satisfies a condition.
func (s *sites) awaitStatus(what string, holds func(status string) bool) {
	s.t.Helper()
	all := s.Client()
	await.Success(s.t, what, func() error {
		res, err := all.Do(patient(s.t), client.Get("/management/v1/cluster"))
		if err == nil && !holds(string(res.Body)) {
			err = errors.New(string(res.Body))
		}
		return err
	})
}

// awaitRoles waits until the cluster has only these members, all are healthy, and no setting differs.
func (s *sites) awaitRoles(voters, replicas []*cluster.Node) {
	s.t.Helper()
	for _, n := range slices.Concat(voters, replicas) {
		awaitNode(s.t, n)
	}
	has := func(status string, nodes []*cluster.Node, role string) bool {
		for _, n := range nodes {
			if !regexp.MustCompile(`"id":"` + n.ID + `"[^}]*"role":"(` + role + `)"`).MatchString(status) {
				return false
			}
		}
		return true
	}
	s.awaitStatus("the members to have their roles", func(status string) bool {
		return has(status, voters, "leader|voter") && has(status, replicas, "nonvoter") &&
			strings.Count(status, `"health":"healthy"`) == len(voters)+len(replicas) && strings.Count(status, `"role":`) == len(voters)+len(replicas) &&
			!strings.Contains(status, " differs (")
	})
}

// linearizable returns a client of some nodes whose reads are linearizable, whatever the nodes' default is.
func (s *sites) linearizable(nodes []*cluster.Node) *client.Client {
	var urls []string
	for _, n := range nodes {
		urls = append(urls, n.URL)
	}
	transport := &http.Transport{}
	s.t.Cleanup(transport.CloseIdleConnections)
	return client.New(client.Options{URLs: urls, Token: cluster.Key, HTTP: &http.Client{Transport: askLinearizable{transport}}})
}

type askLinearizable struct{ next http.RoundTripper }

func (a askLinearizable) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Floeberg-Consistency", "linearizable")
	return a.next.RoundTrip(r)
}

// age returns the age of a stale answer.
func (s *sites) age(n *cluster.Node, path string) string {
	s.t.Helper()
	r := client.Get(path)
	r.Header = http.Header{"Floeberg-Consistency": {"stale"}}
	age := must.Do(s.t, client.New(client.Options{URLs: []string{n.URL}, Token: cluster.Key}), http.StatusOK, r).Header.Get("Floeberg-Age")
	if age == "" {
		s.t.Errorf("a stale answer of %s has no age", n.ID)
	}
	return age
}

// checkOwnChanges creates, loads and commits through a replica, as engines do.
func (s *sites) checkOwnChanges(ns string) {
	s.t.Helper()
	replica := s.At(len(s.main))
	for range 10 {
		table, _ := must.Table(s.t, replica, ns)
		if made, got := must.Append(s.t, replica, ns, table), must.Load(s.t, replica, ns, table); got.MetadataLocation != made.MetadataLocation {
			s.t.Fatalf("a bounded read shows %s after a commit of %s", got.MetadataLocation, made.MetadataLocation)
		}
	}
}
