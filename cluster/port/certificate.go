package port

import (
	"crypto/x509"
	"fmt"
	"time"
)

// The uses of certificates between nodes.
const (
	// CertificateNode is this node's certificate.
	CertificateNode = "cluster_node"
	// CertificateCA is the certificate of the cluster's CA.
	CertificateCA = "cluster_ca"
	// CertificateProxy is the certificate of the proxy on this node's machine.
	CertificateProxy = "proxy"
	// CertificateTrino is the client certificate of a Trino that calls this node.
	CertificateTrino = "trino"
)

const (
	// expiresSoon is how long before its expiry a certificate causes a warning.
	expiresSoon = 30 * 24 * time.Hour
	// warnInterval is how often the warning about an expiring certificate is repeated.
	warnInterval = 24 * time.Hour
)

// Certificate describes a certificate that this node needs for connections between nodes.
type Certificate struct {
	// Use is the certificate's purpose, such as CertificateNode or CertificateCA.
	Use     string
	Subject string
	Expires time.Time
}

// Warning returns a warning if the certificate has expired or will soon, else "".
func (c Certificate) Warning(now time.Time) string {
	what := "the certificate of this node"
	switch c.Use {
	case CertificateProxy:
		what = "the certificate in --proxy-cert"
	case CertificateTrino:
		what = "Trino's client certificate"
	case CertificateCA:
		what = "the CA of the cluster certificates"
	}
	left := c.Expires.Sub(now)
	on := c.Expires.UTC().Format(time.DateOnly)
	switch {
	case left <= 0:
		return fmt.Sprintf("%s has expired on %s", what, on)
	case left <= expiresSoon:
		return fmt.Sprintf("%s expires on %s, in %d days", what, on, int(left/(24*time.Hour)))
	}
	return ""
}

// Certificates returns the certificates currently in use, or none without TLS.
func (p *Port) Certificates() []Certificate {
	if p.tls == nil {
		return nil
	}
	return p.tls.certificates()
}

func (c *credentials) certificates() []Certificate {
	chain := c.files.Current().chain
	own := Certificate{Use: CertificateNode, Subject: chain[0].Subject.String(), Expires: chain[0].NotAfter}
	root := chain[len(chain)-1]
	// Also check the intermediate certificates, because the node's certificate is useless once one of them has expired.
	for i := 1; i < len(chain)-1; i++ {
		if chain[i].NotAfter.Before(own.Expires) {
			own.Expires = chain[i].NotAfter
		}
	}
	return []Certificate{own, {Use: CertificateCA, Subject: root.Subject.String(), Expires: root.NotAfter}}
}

// warn logs certificates that have expired or will expire soon, at most once per warnInterval.
func (c *credentials) warn(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.warned) < warnInterval {
		return
	}
	c.warned = now
	for _, cert := range c.certificates() {
		if text := cert.Warning(now); text != "" {
			c.logger.Warn(text, "subject", cert.Subject, "next", "create a new one, see Renew certificates in docs/security.md")
		}
	}
}

// peerOf describes the peer of a connection: the peer's certificate chain, and the key usage that the chain must allow.
type peerOf struct {
	chain []*x509.Certificate
	usage x509.ExtKeyUsage
}

// admit records the peer's certificate chain on a connection, so that recheck can find it. It then verifies the chain
// again, because the CAs may have been reloaded since the TLS handshake.
func (p *Port) admit(conn *trackedConn, peer peerOf) error {
	p.mu.Lock()
	conn.peer = &peer
	p.mu.Unlock()
	return p.tls.verify(peer.chain, peer.usage)
}

// recheck closes connections whose peer certificate is no longer trusted. Removing a CA from the bundle thus locks out the
// nodes whose certificates that CA has signed.
func (p *Port) recheck() {
	p.mu.Lock()
	open := make(map[*trackedConn]peerOf, len(p.conns))
	for c := range p.conns {
		if c.peer != nil {
			open[c] = *c.peer
		}
	}
	p.mu.Unlock()
	for c, peer := range open {
		if err := p.tls.verify(peer.chain, peer.usage); err != nil {
			p.logger.Warn("closed a connection whose certificate is no longer trusted",
				"remote", c.RemoteAddr().String(), "subject", peer.chain[0].Subject.String(), "error", err)
			_ = c.Close() // the other side notices in any case
		}
	}
}
