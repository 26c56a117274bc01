// Package collector runs the health checks of all nodes, and makes the one list of problems that the status, the console
// and the metrics show.
package collector

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/internal/app/rotation"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

// Service is the name of the service that Collector.Handle serves.
const Service = "health"

const (
	// askTimeout is the timeout for asking all nodes for their reports. It must exceed checkWait and the timeout for probing a proxy.
	askTimeout = 3 * time.Second
	// probeWait is how long a probe waits for a lock that a write to the disk may hold.
	probeWait = 200 * time.Millisecond
)

// Options configure a Collector. All are required, but checks may be empty.
type Options struct {
	Node string
	// Peers calls Collector.Handle on the members.
	Peers  peers.Peers
	Logger *slog.Logger

	// NodeChecks run on each node.
	NodeChecks Checks
	// ClusterChecks run on the leader, or on this node if no leader responds.
	ClusterChecks Checks
	// ProbeChecks find the problems that Collector.Public returns. They run at each request of a load balancer, so they must read
	// only from memory.
	ProbeChecks []func() []health.Problem

	// Proxy tests the proxy of this machine. It returns nil if there is none.
	Proxy func(context.Context) *management.Proxy
	// BackupAge returns the age of the newest backup in seconds, or nil.
	BackupAge func() *float64
	// Settings returns this node's values of the settings that CompareSettings compares.
	Settings        func() map[string]string
	CompareSettings func([]peers.Reply[map[string]string]) []health.Problem
}

// Collector collects health problems. It does no work until a reader asks.
type Collector struct {
	opts              Options
	ofNode, ofCluster []*runner
	backupAge         disk.Gauge[*float64]
	public            disk.Gauge[[]string]
}

// New returns a Collector.
func New(opts Options) *Collector {
	return &Collector{opts: opts, ofNode: opts.runners(opts.NodeChecks), ofCluster: opts.runners(opts.ClusterChecks)}
}

// Complete adds the problems, the proxies and the age of the newest backup to status. The caller must already have set the leader and the
// members in status. The last argument lists the membership problems that the caller has found.
func (c *Collector) Complete(ctx context.Context, status *management.ClusterStatus, known []health.Problem) {
	problems := slices.Clone(known)
	var shared *clusterReport
	var probes []peers.Reply[*management.Proxy]
	var settings []peers.Reply[map[string]string]
	for _, reply := range c.askMembers(ctx, status) {
		problems = append(problems, nodeProblems(reply)...)
		shared = cmp.Or(shared, reply.Response.Cluster)
		probes = append(probes, peers.Reply[*management.Proxy]{Node: reply.Node, Response: reply.Response.Proxy, Err: reply.Err})
		settings = append(settings, peers.Reply[map[string]string]{Node: reply.Node, Response: reply.Response.Settings})
	}
	if shared == nil {
		shared = c.checkCluster()
	}
	status.SnapshotAgeSeconds = shared.BackupAge
	ofProxies := proxy.Machine{}.AddToStatus(ctx, probes, status)
	setProblems(status, slices.Concat(problems, ofProxies, c.opts.CompareSettings(settings), shared.Problems))
}

// askMembers asks this node and all reachable members at the same time. It skips unreachable members, because the caller has
// already waited for them in vain while it read the status.
func (c *Collector) askMembers(ctx context.Context, status *management.ClusterStatus) []peers.Reply[report] {
	nodes := []string{c.opts.Node}
	for _, m := range status.Members {
		if m.ID != c.opts.Node && m.Health != cluster.HealthUnreachable {
			nodes = append(nodes, m.ID)
		}
	}
	slices.Sort(nodes)
	req := request{Leader: c.opts.Node}
	if status.Leader != nil {
		req.Leader = *status.Leader
	}
	return peers.Ask[report](ctx, askTimeout, c.opts.Peers, nodes, req)
}

func nodeProblems(reply peers.Reply[report]) []health.Problem {
	problems := reply.Response.Problems
	switch {
	case errors.Is(reply.Err, calls.ErrRefused):
		problems = []health.Problem{kindMissing.Problemf("the checks of node %s are missing, because it is starting or not upgraded yet", reply.Node)}
	case reply.Err != nil:
		problems = []health.Problem{kindFailed.Problemf("node %s did not return the results of its checks: %v", reply.Node, reply.Err)}
	}
	for i := range problems {
		problems[i].Node = reply.Node
	}
	return problems
}

// setProblems sorts the problems and stores them in status. If a member has a critical problem or has left the load balancer's rotation,
// setProblems marks that member as degraded.
func setProblems(status *management.ClusterStatus, problems []health.Problem) {
	health.Sort(problems)
	status.Warnings = health.Messages(problems)
	status.Problems = make([]management.HealthProblem, 0, len(problems))
	degradedBy := make(map[string]string)
	for _, p := range problems {
		status.Problems = append(status.Problems, management.HealthProblem{
			Code: p.Kind.Code, Severity: string(p.Kind.Severity), Node: p.Node, Warehouse: p.Warehouse,
			Summary: p.Kind.Summary, Message: p.Message, Runbook: p.Kind.RunbookURL(),
		})
		if p.Kind.Severity == health.Critical || p.Kind == rotation.Left {
			degradedBy[p.Node] = cmp.Or(degradedBy[p.Node], p.Kind.Code)
		}
	}
	for i := range status.Members {
		status.Members[i].DegradedBy = degradedBy[status.Members[i].ID]
	}
}

// Public returns this node's problems for callers without a key. It calls no other node.
func (c *Collector) Public() []string {
	messages, _ := c.public.Get(probeWait, c.findPublic) // the status reports a check that fails
	return messages
}

func (c *Collector) findPublic() (messages []string, err error) {
	defer background.Recover(c.opts.Logger, &err)
	for _, check := range c.opts.ProbeChecks {
		for _, p := range check() {
			if p.Public != "" && !slices.Contains(messages, p.Public) {
				messages = append(messages, p.Public)
			}
		}
	}
	return messages, nil
}
