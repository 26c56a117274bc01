package proxy

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/peers"
)

var (
	kindFails = health.Register(health.Kind{
		Code: "proxy-fails", Severity: health.Warning, Alert: "FloebergProxyFails",
		Summary: "A proxy is stopped, reaches no node, has a wrong certificate, or is not updated",
		Runbook: "troubleshooting.md#a-proxy-fails",
	})
	kindStaleReads = health.Register(health.Kind{
		Code: "proxy-stale-reads", Severity: health.Info,
		Summary: "A proxy serves stale reads until a quorum is back",
		Runbook: "operations.md#serve-reads-without-a-quorum",
	})
	kindPortClosed = health.Register(health.Kind{
		Code: "proxy-port-closed", Severity: health.Info,
		Summary: "The proxies can't share their list of clients, so requests wait longer if the virtual IP's machine is lost",
		Runbook: "troubleshooting.md#a-proxy-fails",
	})
	kindIPLost = health.Register(health.Kind{
		Code: "virtual-ip-lost", Severity: health.Critical, Alert: "FloebergVirtualIPLost",
		Summary: "No machine holds the virtual IP, so clients can't connect",
		Runbook: "troubleshooting.md#a-proxy-fails",
	})
	kindIPConflict = health.Register(health.Kind{
		Code: "virtual-ip-conflict", Severity: health.Warning, Alert: "FloebergVirtualIPShared",
		Summary: "The machines disagree on the virtual IP or its holder",
		Runbook: "troubleshooting.md#a-proxy-fails",
	})
)

// AddToStatus adds the reachable members' Probe results to the cluster's status, and adjusts its failure tolerance. It returns the
// problems that the probes found.
func (m Machine) AddToStatus(ctx context.Context, probes []peers.Reply[*management.Proxy], s *management.ClusterStatus) []health.Problem {
	var problems []health.Problem
	serving := 0
	for _, reply := range probes {
		switch p := reply.Response; {
		case reply.Err != nil: // the node is starting or slow, so assume that its proxy works
			serving++
		case p != nil:
			s.Proxies = append(s.Proxies, *p)
			problems = append(problems, problemsOf(p)...)
			if p.State == management.ProxyServing {
				serving++
			}
		}
	}
	if len(s.Proxies) == 0 {
		return nil
	}
	s.FailureTolerance = max(0, min(s.FailureTolerance, serving-1))
	return slices.Concat(problems, closedPorts(s.Proxies), m.addVirtualIP(ctx, s))
}

// closedPorts returns a problem for each proxy that shares its list of clients at an address that other machines can't reach.
func closedPorts(proxies []management.Proxy) (problems []health.Problem) {
	for _, p := range proxies {
		var blocked []string
		for _, other := range proxies {
			if slices.Contains(other.UnreachedPeers, p.PeerAddress) {
				blocked = append(blocked, other.Node)
			}
		}
		if len(blocked) > 0 {
			problem := kindPortClosed.Problemf("%s: HAProxy's list of clients is out of reach for %s: open TCP port %d between the machines",
				p.Node, strings.Join(blocked, ", "), peerPort)
			problems = append(problems, problem.On(p.Node))
		}
	}
	return problems
}

func problemsOf(p *management.Proxy) []health.Problem {
	var problems []health.Problem
	for _, text := range p.Problems {
		problems = append(problems, kindFails.Problemf("%s: %s", p.Node, text).On(p.Node))
	}
	if p.StaleReads {
		problem := kindStaleReads.Problemf("%s: HAProxy serves stale reads until a quorum is back: to end them now, run floeberg proxy stale-reads off", p.Node)
		problems = append(problems, problem.On(p.Node))
	}
	return problems
}

func (m Machine) addVirtualIP(ctx context.Context, s *management.ClusterStatus) (problems []health.Problem) {
	first := slices.IndexFunc(s.Proxies, func(p management.Proxy) bool { return p.VirtualIP != "" })
	if first < 0 {
		return nil
	}
	v := &management.VirtualIP{Address: s.Proxies[first].VirtualIP, Holders: []string{}}
	warn := func(kind *health.Kind, format string, args ...any) {
		problems = append(problems, kind.Problemf(format, args...))
	}
	for _, p := range s.Proxies {
		if p.VirtualIP != v.Address && p.VirtualIP != "" {
			warn(kindIPConflict, "%s has the virtual IP %s, and %s has %s: give all machines the same proxy-virtual-ip", s.Proxies[first].Node, v.Address, p.Node, p.VirtualIP)
		} else if p.HoldsVirtualIP {
			v.Holders = append(v.Holders, p.Node)
		}
	}
	// The proxies of a machine keep working while its node is stopped.
	v.HeldByUnknown = len(v.Holders) == 0 && m.Responds(ctx, v.Address)
	switch {
	case len(v.Holders) > 1:
		warn(kindIPConflict, "several machines hold the virtual IP %s (%s): allow VRRP (IP protocol 112) between them, "+
			"give them the same proxy-vrrp-version, and see journalctl -u keepalived", v.Address, strings.Join(v.Holders, ", "))
	case len(v.Holders) == 1:
	case !v.HeldByUnknown:
		s.FailureTolerance = 0
		warn(kindIPLost, "no machine holds the virtual IP %s, so clients can't connect: see journalctl -u keepalived -u haproxy; "+
			`if most machines are down, see "Serve reads without a quorum" in the manual`, v.Address)
	case len(s.Proxies) == len(s.Members):
		warn(kindIPConflict, "a machine that is not a member holds the virtual IP %s: stop keepalived there", v.Address)
	}
	s.VirtualIP = v
	return problems
}
