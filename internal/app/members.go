package app

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

// followMembers keeps the members' IP addresses current, for the trusted proxies and for the members file.
func (a *App) followMembers(context.Context) error {
	hasFile := a.config.Proxy.MembersFile != ""
	if !hasFile && !a.config.Limits.TrustMembers {
		return nil
	}
	var notifier proxy.Notifier
	a.everySecond("writing the members file", func() error {
		var members []netip.Addr
		for _, peer := range a.node.Status().Peers {
			if address, err := netip.ParseAddrPort(peer.Cluster); err == nil && peer.Member {
				members = append(members, address.Addr().Unmap().WithZone(""))
			}
		}
		a.members.Store(&members)
		if !hasFile {
			return nil
		}
		notifier.Config = a.effectiveConfig()
		return notifier.Notify(members)
	})
	return nil
}

// gossipSeeds returns the --join addresses and those of the last known members. --join alone is not enough: "floeberg init" and
// "floeberg join" can't list machines that are added later, and the listed machines may have been replaced.
func (a *App) gossipSeeds() []string {
	seeds := slices.Clone(a.config.Join)
	own, err := netip.ParseAddrPort(cmp.Or(a.config.Gossip.Advertise, a.config.Gossip.Listen))
	if err != nil {
		return seeds
	}
	members, _ := proxy.ReadMembers(a.config.Proxy.MembersFile) // followMembers replaces a damaged file
	for _, ip := range members {
		if seed := netip.AddrPortFrom(ip, own.Port()); seed != own && !slices.Contains(seeds, seed.String()) {
			seeds = append(seeds, seed.String())
		}
	}
	return seeds
}

func (a *App) isMember(ip netip.Addr) bool {
	members := a.members.Load()
	return members != nil && slices.Contains(*members, ip)
}

// hasMember reports whether any member has ip as its cluster address or its HTTP address.
func (a *App) hasMember(ip string) bool {
	return slices.ContainsFunc(a.node.Status().Peers, func(p cluster.Peer) bool {
		return p.Member && (strings.HasPrefix(p.Cluster, net.JoinHostPort(ip, "")) || strings.HasPrefix(p.HTTP, net.JoinHostPort(ip, "")))
	})
}

// everySecond calls do now, and then in the background until the node stops. It logs at most one failure an hour.
func (a *App) everySecond(name string, do func() error) {
	var logged time.Time
	attempt := func() {
		if err := do(); err != nil && time.Since(logged) > time.Hour {
			logged = time.Now()
			a.logger.Error(name+" failed; retrying", "error", err)
		}
	}
	attempt()
	a.cleanup.background(name, a.logger, func(ctx context.Context) {
		for {
			select {
			case <-tick.After(time.Second):
				attempt()
			case <-ctx.Done():
				return
			}
		}
	})
}
