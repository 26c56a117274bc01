package check

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/floeberg/floeberg/internal/config"
)

// Node checks that a node's ports are free and that its id is unique. The node itself may be running. The check finds a duplicate
// id only on the hosts in the join setting, and only if those hosts use the same HTTP port.
func Node(ctx context.Context, cfg *config.Config) (found []Finding) {
	ports := Ports(cfg)
	listening := slices.ContainsFunc(ports, func(f Finding) bool { return f.InUse && f.Subject == cfg.HTTP.Listen })
	running := listening && nodeAt(ctx, cfg, cfg.HTTP.Listen) == cfg.NodeID
	for _, f := range ports {
		if f.InUse { // A node that requires client certificates is not recognized.
			f.Warning, f.Fix = true, "unless this node is running, "+f.Fix
		}
		if !f.InUse || !running {
			found = append(found, f)
		}
	}
	_, port, _ := net.SplitHostPort(cfg.HTTP.Listen)
	own := resolve(ctx, cmp.Or(cfg.HTTP.Advertise, cfg.HTTP.Listen), cmp.Or(cfg.Gossip.Advertise, cfg.Gossip.Listen))
	for _, ip := range resolve(ctx, cfg.Join...) {
		if !slices.Contains(own, ip) && nodeAt(ctx, cfg, net.JoinHostPort(ip, port)) == cfg.NodeID {
			found = append(found, Finding{
				Subject: "node-id", Problem: "the node at " + ip + " also has the id " + cfg.NodeID, Fix: "give each node its own",
				Warning: running, // the address may lead back to this node
			})
		}
	}
	return found
}

// resolve returns the distinct IP addresses of host:port pairs, without the names that don't resolve.
func resolve(ctx context.Context, addresses ...string) (all []string) {
	for _, address := range addresses {
		host, _, _ := net.SplitHostPort(address)
		ips, _ := net.DefaultResolver.LookupHost(ctx, host)
		all = append(all, ips...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// nodeAt returns the id of the node at an HTTP address, or "".
func nodeAt(ctx context.Context, cfg *config.Config, address string) string {
	scheme := "http://"
	if cfg.TLS.IsSet() {
		scheme = "https://"
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+address+"/health", nil)
	if err != nil {
		return ""
	}
	// Skip verification, because the certificate need not name the address. This is safe: the request has no secret, and the
	// response only selects a message.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	return response.Header.Get("Floeberg-Node")
}
