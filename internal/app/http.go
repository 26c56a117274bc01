package app

import (
	"context"
	"crypto/tls"
	"os"

	"github.com/floeberg/floeberg/ops/traffic"

	"github.com/floeberg/floeberg/api/listener"
	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/internal/app/metrics"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/datadir"
)

// listen opens the HTTP port and serves probes while the node starts.
func (a *App) listen(ctx context.Context) error {
	// Clients may already know this address in two cases, and Returning is set in both: a node with a Raft directory is rejoining
	// its cluster, and a new node with --join may be replacing an old node.
	_, err := os.Stat(a.dir.Join(datadir.Raft))
	opts := listener.Options{
		Address:   a.config.HTTP.Listen,
		Returning: err == nil || len(a.config.Join) > 0,
		NodeID:    a.config.NodeID,
		Limits: listener.Limits{
			Connections: a.config.Limits.MaxConnections, PerAddress: a.config.Limits.MaxConnectionsPerAddress,
			Proxies: a.proxies(a.config), Refused: a.metrics.ConnectionRefused,
		},
		Logger:    a.logger.With("component", "http"),
		ConnState: a.metrics.ConnState,
		Reloaded:  func(err error) { a.metrics.CertificatesRead(metrics.UseHTTP, err == nil) },
		Failed:    a.halt,
	}
	if c := a.config.TLS; c.IsSet() {
		opts.TLS = &listener.TLS{Files: c, Optional: a.config.ClientOptional, MinVersion: tls.VersionTLS12}
		if a.config.Limits.TLSMinVersion == config.TLS13 {
			opts.TLS.MinVersion = tls.VersionTLS13
		}
	}
	if a.http, err = listener.New(ctx, opts); err != nil {
		return err
	}
	a.cleanup.add("closing the HTTP listener", func(context.Context) error { return a.http.Close() })
	a.cleanup.background("watching the certificate", a.logger, a.http.WatchCertificate)
	return nil
}

// acceptClients starts to accept connections once the node is ready, or once the node stops making progress. In two cases it
// accepts connections at once, so that operators can ask the node why it is not ready: if a new node finds no cluster, and if
// another cluster has superseded the node's cluster.
func (a *App) acceptClients(ctx context.Context) error {
	ready := func() error {
		if a.node.FoundNoCluster() || a.node.Successor() != "" {
			return nil
		}
		return a.Ready()
	}
	return a.http.AwaitReady(ctx, ready, a.node.LastProgress)
}

// proxies returns the settings for reverse proxies: which ones are trusted to report a client's address, and the public URL.
func (a *App) proxies(c *config.Config) middleware.Proxies {
	p := middleware.Proxies{Trusted: c.Limits.TrustedProxies, Header: middleware.ForwardedFor, PublicURL: c.Limits.PublicURL}
	if c.Limits.ForwardedHeader == config.Forwarded {
		p.Header = middleware.Forwarded
	}
	if c.Limits.TrustMembers {
		p.AlsoTrusted = a.isMember
	}
	return p
}

// recordTraffic starts recording the recent history of client requests, and serves it to the other nodes.
func (a *App) recordTraffic(context.Context) error {
	requests := traffic.NewHistory(a.metrics.ClientRequests)
	a.node.HandleService(traffic.Service, requests.Handle)
	a.cleanup.background("recording the history of requests", a.logger, requests.Run)
	return nil
}

// rates returns the rate limits. They hold for the whole cluster: each live node enforces its share.
func (a *services) rates() *middleware.Rates {
	return middleware.NewRates(middleware.RateOptions{
		PerPrincipal: a.config.Limits.PrincipalRate,
		PerAddress:   a.config.Limits.AddressRate,
		Failures:     a.config.Limits.FailureRate,
		Nodes:        a.node.LiveNodes,
		Limited:      a.metrics.RateLimited,
	})
}
