package proxy

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/config"
)

const (
	probeTimeout = 1500 * time.Millisecond
	// connectTimeout is enough for a connection within a subnet. The kernel accepts it, however busy the machine is.
	connectTimeout = 200 * time.Millisecond
	// httpsPort is the port for clients.
	httpsPort = 443
	// trinoPort is the port of the section "trino" in haproxy.cfg.
	trinoPort = 8184
	// peerPort is the port of the section "peers" in haproxy.cfg.
	peerPort = 8185
	// monitorURL is the health check that keepalived calls.
	monitorURL = "http://127.0.0.1:8180/"
)

// vrrpSocket matches a raw socket for VRRP (IP protocol 112) in /proc/net/raw. Such a socket shows that keepalived runs. A direct
// check is impossible: the node's user can't see keepalived's process, and can't see its systemd unit without D-Bus.
var vrrpSocket = regexp.MustCompile(`(?m)^\s*\d+: [0-9A-F]+:0070 `)

// Probe tests the proxies as a client would, and needs no permissions. It returns nil if Update has never run here.
func (m Machine) Probe(ctx context.Context, cfg *config.Config) *management.Proxy {
	self, invalid := ownAddress(cfg)
	if _, absent := os.Stat(m.path(pairFile)); absent != nil || invalid != nil || cfg.Proxy.MembersFile == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	p := &management.Proxy{Node: cfg.NodeID, State: management.ProxyServing, VirtualIP: cfg.Proxy.VirtualIP, Problems: []string{}}
	p.HoldsVirtualIP = hasAddress(p.VirtualIP)
	fail := func(state, format string, args ...any) {
		p.State, p.Problems = state, append(p.Problems, fmt.Sprintf(format, args...))
	}
	if sockets, err := os.ReadFile(m.path("/proc/net/raw")); err == nil && p.VirtualIP != "" && !vrrpSocket.Match(sockets) {
		fail(management.ProxyStopped, "keepalived is stopped, so this machine can't take the virtual IP: run systemctl start keepalived")
	}
	if leaf, err := m.servedCertificate(ctx, self.Addr().String()); err != nil {
		fail(management.ProxyStopped, "HAProxy does not respond on port 443 (%v): run systemctl start haproxy", err)
	} else {
		p.Certificate = &management.ServedCertificate{
			Subject: leaf.Subject.String(), Issuer: leaf.Issuer.String(), ExpiresAt: leaf.NotAfter.UTC(), SHA256: fmt.Sprintf("%x", sha256.Sum256(leaf.Raw)),
		}
		switch m.monitorStatus(ctx) {
		case http.StatusNonAuthoritativeInfo:
			p.StaleReads = true
		case http.StatusServiceUnavailable:
			fail(management.ProxyFailing, "HAProxy reaches no ready node: see journalctl -u haproxy")
		}
		if err := checkLeaf(cfg.Proxy.Name, leaf); err != nil {
			fail(management.ProxyFailing, "clients refuse the certificate on port 443 (%v): see Renew certificates in docs/security.md", err)
		} else if pair, err := frontendPair(cfg).ReadPair(); err == nil && !pair.Leaf.Equal(leaf) {
			fail(p.State, "port 443 serves another certificate than the configured one, and it expires on %s: run floeberg proxy update",
				leaf.NotAfter.UTC().Format(time.DateOnly))
		}
	}
	if p.VirtualIP != "" {
		m.probePeers(ctx, cfg, self.Addr(), p)
	}
	if text, err := os.ReadFile(m.path(failureFile)); err == nil {
		fail(p.State, "floeberg proxy update fails: %.600s", text)
	}
	return p
}

// probePeers connects to each member's port for the list of clients.
func (m Machine) probePeers(ctx context.Context, cfg *config.Config, self netip.Addr, p *management.Proxy) {
	members, _ := ReadMembers(m.path(cfg.Proxy.MembersFile)) // Update reports a damaged file
	failures := make([]error, len(members))
	var dials sync.WaitGroup
	for i, ip := range members {
		dials.Go(func() { failures[i] = m.connect(context.WithoutCancel(ctx), netip.AddrPortFrom(ip, peerPort)) })
	}
	dials.Wait()
	for i, ip := range members {
		switch address := netip.AddrPortFrom(ip, peerPort).String(); {
		case ip == self && failures[i] == nil:
			p.PeerAddress = address
		case ip != self && failures[i] != nil:
			p.UnreachedPeers = append(p.UnreachedPeers, address)
		}
	}
}

// connect opens a connection to a machine of the same subnet, and closes it.
func (m Machine) connect(ctx context.Context, address netip.AddrPort) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	conn, err := m.dial(ctx, "tcp", address.String())
	if err != nil {
		return err
	}
	return conn.Close()
}

// Responds reports whether port 443 of a host completes a TLS handshake.
func (m Machine) Responds(ctx context.Context, host string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err := m.servedCertificate(ctx, host)
	return err == nil
}

func (m Machine) servedCertificate(ctx context.Context, host string) (*x509.Certificate, error) {
	raw, err := m.dial(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(httpsPort)))
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, &tls.Config{InsecureSkipVerify: true}) // It sends nothing, and must also see a wrong certificate.
	defer conn.Close()
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return conn.ConnectionState().PeerCertificates[0], nil
}

// monitorStatus returns the HTTP status of keepalived's check, or 0 without a response.
func (m Machine) monitorStatus(ctx context.Context) int {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, monitorURL, nil) // the URL is valid
	response, err := (&http.Transport{DialContext: m.dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return 0 // an edited configuration may lack this port
	}
	defer response.Body.Close()
	return response.StatusCode
}

func hasAddress(ip string) bool {
	addresses, _ := net.InterfaceAddrs() // an error counts as not found
	return slices.ContainsFunc(addresses, func(a net.Addr) bool {
		subnet, ok := a.(*net.IPNet)
		return ok && subnet.IP.Equal(net.ParseIP(ip))
	})
}
