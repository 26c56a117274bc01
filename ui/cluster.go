package ui

import (
	"regexp"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const clusterPath = "/ui/cluster"

func (c *console) cluster(r *request) (templ.Component, error) {
	status, err := client.Call(r.Context(), r.api, management.OpShowCluster)
	if err != nil {
		return nil, err
	}
	// Let the Content-Security-Policy allow connections to the other nodes. The page's script probes them when this node
	// stops responding.
	var nodes strings.Builder
	for _, m := range status.Members {
		if at := r.consoleOf(m.HTTP); at != "" {
			nodes.WriteString(" " + strings.TrimSuffix(at, clusterPath))
		}
	}
	r.header.Set("Content-Security-Policy", policy+nodes.String())
	return clusterPage(r, status), nil
}

// browsable matches the addresses that a Content-Security-Policy can name. This excludes IPv6 addresses.
var browsable = regexp.MustCompile(`^[A-Za-z0-9.-]+:[0-9]+$`)

// consoleOf takes a node's HTTP address, and returns the URL of the cluster page on that node. If a browser can't open that URL, consoleOf
// returns "". If the console is behind a proxy, consoleOf also returns "", because the proxy itself finds a working node.
func (r *request) consoleOf(address string) string {
	if r.proxied() || !browsable.MatchString(address) {
		return ""
	}
	return addressOf(r.Context()).Scheme + "://" + address + clusterPath
}

var transferLeadership = &change{
	page: clusterPath, name: "transfer", button: "Make leader", ask: "Make %s the leader?", done: "Leadership was transferred.",
	consequences: []string{"Changes wait briefly while the leadership moves. No request fails, and reads continue."},
	send: func(r *request, id string) (templ.Component, error) {
		_, err := client.Send(r.Context(), r.api, management.OpTransferLeadership, management.TransferRequest{To: id})
		return nil, err
	},
}

var promoteNode = &change{
	page: clusterPath, name: "promote", button: "Give a vote", ask: "Give %s a vote?", done: "The node has a vote.",
	consequences: []string{"Each change then waits until a quorum that includes this node's vote has it on disk. Use an odd number of voters."},
	send:         callWithID(management.OpPromoteMember),
}

var removeNode = &change{
	page: clusterPath, name: "remove", button: "Remove", ask: "Remove %s from the cluster?", done: "The node was removed.", dangerous: true,
	consequences: []string{
		"This is permanent. The cluster has one copy of its data less, and the removed node serves no more requests.",
		"Its audit records can no longer be searched. Keep its directory audit/.",
		"To bring the node back, move its data aside with floeberg cluster reset, and start it with --join.",
		"If its machine is lost, don't remove it. Start a new machine with the same node-id instead.",
	},
	send: callWithID(management.OpRemoveMember),
}

func lagText(entries *uint64) string {
	switch {
	case entries == nil:
		return unknown
	case *entries == 0:
		return "none"
	case *entries == 1:
		return "1 log entry"
	}
	return grouped(*entries) + " log entries"
}

// changesOf returns the changes that make sense for a node.
func changesOf(m *management.Member) []*change {
	switch {
	case m.Role == "nonvoter":
		return []*change{promoteNode, removeNode}
	case m.Role == "leader" || m.Health != "healthy":
		return []*change{removeNode}
	}
	return []*change{transferLeadership, removeNode}
}

// healthOf returns the CSS class for the cluster's summary.
func healthOf(s *management.ClusterStatus) string {
	switch {
	case !s.Working():
		return "unreachable"
	case s.FailureTolerance == 0, s.WorstProblem() != nil:
		return "unhealthy"
	}
	return "healthy"
}

// memberClass returns the CSS class for the health of a member.
func memberClass(m *management.Member) string {
	if m.HealthText() != m.Health {
		return "unhealthy"
	}
	return m.Health
}

var severityLabels = map[string]string{management.SeverityInfo: "Info", management.SeverityWarning: "Warning", management.SeverityCritical: "Critical"}

// proxyHealth has the CSS class for each state of a proxy.
var proxyHealth = map[string]string{management.ProxyServing: "healthy", management.ProxyFailing: "unhealthy", management.ProxyStopped: "unreachable"}

func clock() string { return time.Now().UTC().Format("15:04:05 UTC") }
