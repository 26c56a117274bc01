package proxy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/peers"
)

// Service is the name of the service at which a node responds with the result of Probe.
const Service = "proxy"

// AddToStatus asks the members for their proxies, and adds them to the cluster's status, with their warnings and their
// effect on the failure tolerance.
func (m Machine) AddToStatus(ctx context.Context, members peers.Peers, s *management.ClusterStatus) {
	var reachable []string
	for i := range s.Members {
		if s.Members[i].Health != "unreachable" {
			reachable = append(reachable, s.Members[i].ID)
		}
	}
	slices.Sort(reachable)
	serving := 0
	for _, reply := range peers.Ask[*management.Proxy](ctx, probeTimeout+time.Second, members, reachable, nil) {
		switch p := reply.Answer; {
		case reply.Err != nil: // an older version, whose proxy gets the benefit of the doubt
			serving++
		case p != nil:
			s.Proxies = append(s.Proxies, *p)
			for _, problem := range p.Problems {
				s.Warnings = append(s.Warnings, p.Node+": "+problem)
			}
			if p.State == management.ProxyServing {
				serving++
			}
		}
	}
	if len(s.Proxies) > 0 {
		s.FailureTolerance = max(0, min(s.FailureTolerance, serving-1))
		m.addVirtualIP(ctx, s)
	}
}

func (m Machine) addVirtualIP(ctx context.Context, s *management.ClusterStatus) {
	first := slices.IndexFunc(s.Proxies, func(p management.Proxy) bool { return p.VirtualIP != "" })
	if first < 0 {
		return
	}
	v := &management.VirtualIP{Address: s.Proxies[first].VirtualIP, Holders: []string{}}
	warn := func(format string, args ...any) { s.Warnings = append(s.Warnings, fmt.Sprintf(format, args...)) }
	for _, p := range s.Proxies {
		if p.VirtualIP != v.Address && p.VirtualIP != "" {
			warn("%s has the virtual IP %s, and %s has %s: give all machines the same proxy-virtual-ip", s.Proxies[first].Node, v.Address, p.Node, p.VirtualIP)
		} else if p.HoldsVirtualIP {
			v.Holders = append(v.Holders, p.Node)
		}
	}
	// The proxies of a machine keep working while its node is stopped.
	v.HeldByUnknown = len(v.Holders) == 0 && m.Responds(ctx, v.Address)
	switch {
	case len(v.Holders) > 1:
		warn("several machines hold the virtual IP %s (%s): allow VRRP (IP protocol 112) between them, and see journalctl -u keepalived", v.Address, strings.Join(v.Holders, ", "))
	case len(v.Holders) == 1:
	case !v.HeldByUnknown:
		s.FailureTolerance = 0
		warn("no machine holds the virtual IP %s, so clients can't connect: see journalctl -u keepalived -u haproxy; "+
			`if most machines are down, see "Serve reads without a quorum" in the manual`, v.Address)
	case len(s.Proxies) == len(s.Members):
		warn("a machine that is not a member holds the virtual IP %s: stop keepalived there", v.Address)
	}
	s.VirtualIP = v
}
