package app

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/floeberg/floeberg/internal/install/proxy"
)

// followMembers keeps the members' IP addresses current, for the trusted proxies and for the members file.
func (a *App) followMembers(context.Context) error {
	hasFile := a.config.Proxy.MembersFile != ""
	if !hasFile && !a.config.Limits.TrustMembers {
		return nil
	}
	notifier := proxy.Notifier{Config: a.config}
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
		return notifier.Notify(members)
	})
	return nil
}

func (a *App) isMember(ip netip.Addr) bool {
	members := a.members.Load()
	return members != nil && slices.Contains(*members, ip)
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
			case <-time.After(time.Second):
				attempt()
			case <-ctx.Done():
				return
			}
		}
	})
}
