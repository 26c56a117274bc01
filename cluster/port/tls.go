package port

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

// nodeUsages are the usages that a node's certificate must allow: a node is a server for some
// connections and the client of others.
var nodeUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}

// identity is the content of the TLS files: this node's certificate and the CAs that it trusts. It is immutable.
type identity struct {
	cert           *tls.Certificate
	ca             *x509.CertPool
	chain          []*x509.Certificate // from this node's certificate to its CA
	server, client *tls.Config
}

// credentials hold the current TLS identity and reload it when the files change.
type credentials struct {
	files  *tlsfiles.Reloader[identity]
	logger *slog.Logger
	// read is called after the files were read again.
	read func(error)
	// changed is called after a successful reload has replaced the identity.
	changed func()

	mu     sync.Mutex
	warned time.Time // time of the last expiry warning
}

func newCredentials(files tlsfiles.Files, logger *slog.Logger, read func(error), changed func()) (*credentials, error) {
	c := &credentials{logger: logger, read: read, changed: changed}
	var err error
	if c.files, err = tlsfiles.New(files, readIdentity, c.reloaded); err != nil {
		return nil, err
	}
	c.warn(time.Now())
	return c, nil
}

// readIdentity reads the files. It refuses a certificate that other nodes would refuse.
func readIdentity(files tlsfiles.Files) (*identity, error) {
	cert, err := files.ReadPair()
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	ca, err := readCAs(files.CA)
	if err != nil {
		return nil, err
	}
	id := &identity{cert: cert, ca: ca}
	peer := []*x509.Certificate{cert.Leaf}
	for _, der := range cert.Certificate[1:] {
		intermediate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("cluster: %s: %w", files.Cert, err)
		}
		peer = append(peer, intermediate)
	}
	for _, usage := range nodeUsages {
		if id.chain, err = verify(peer, ca, usage); err != nil {
			return nil, fmt.Errorf("cluster: other nodes would not accept %s: %w", files.Cert, explainRefusal(err, files))
		}
	}
	id.server = &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{*cert},
		ClientAuth:   tls.RequireAndVerifyClientCert,
		ClientCAs:    ca,
		// Disable session tickets, because a ticket would still be accepted after the CA was replaced.
		SessionTicketsDisabled: true,
	}
	id.client = &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{*cert},
		// VerifyConnection verifies the certificate chain, but not the host name. A certificate from the cluster's own CA shows that the server is
		// a node, whatever its address is.
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			_, err := verify(state.PeerCertificates, ca, x509.ExtKeyUsageServerAuth)
			return err
		},
	}
	return id, nil
}

// explainRefusal is called if other nodes would refuse this node's certificate. It takes the verification error, and returns an error that
// advises how to replace the certificate.
func explainRefusal(err error, files tlsfiles.Files) error {
	var unknownCA x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &unknownCA):
		return fmt.Errorf("no CA in %s signed it: create one with floeberg cert node, or add its CA to that file", files.CA)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("%w: renew it with floeberg cert node --renew", err)
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage:
		return errors.New("it must be valid for servers and for clients: create one with floeberg cert node")
	}
	return err
}

// readCAs reads a bundle of CA certificates. An invalid certificate is an error: skipping it would lock out that CA's
// nodes with no explanation.
func readCAs(path string) (*x509.CertPool, error) {
	raw, err := tlsfiles.ReadPEM(path)
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	pool := x509.NewCertPool()
	found := false
	for block, rest := pem.Decode(raw); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("cluster: %s: %w", path, err)
		}
		pool.AddCert(cert)
		found = true
	}
	if !found {
		return nil, fmt.Errorf("cluster: %s holds no certificate", path)
	}
	return pool, nil
}

var errNoPeerCertificate = errors.New("the peer has sent no certificate")

// verify verifies the certificates that a peer has sent and returns the chain to a CA.
func verify(peer []*x509.Certificate, ca *x509.CertPool, usage x509.ExtKeyUsage) ([]*x509.Certificate, error) {
	if len(peer) == 0 {
		return nil, errNoPeerCertificate
	}
	intermediates := x509.NewCertPool()
	for _, cert := range peer[1:] {
		intermediates.AddCert(cert)
	}
	chains, err := peer[0].Verify(x509.VerifyOptions{Roots: ca, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{usage}})
	if err != nil {
		return nil, err
	}
	return chains[0], nil
}

// WatchCertificates reloads the files when they change and warns before certificates expire, until the
// context ends. Without TLS it returns at once.
func (p *Port) WatchCertificates(ctx context.Context) {
	if c := p.tls; c != nil {
		c.files.Watch(ctx, func() { c.warn(time.Now()) })
	}
}

// ReloadCertificates reads the files now. It does nothing without TLS.
func (p *Port) ReloadCertificates(files tlsfiles.Files) error {
	if p.tls == nil {
		return nil
	}
	return p.tls.files.Reload(files)
}

// reloaded is called after the files were read again.
func (c *credentials) reloaded(id *identity, err error) {
	c.read(err)
	if err != nil {
		c.logger.Error("the new cluster certificate is invalid and not used; the old one stays in force", "error", err)
		return
	}
	c.mu.Lock()
	c.warned = time.Time{}
	c.mu.Unlock()
	c.logger.Info("cluster certificate reloaded",
		"serial", id.cert.Leaf.SerialNumber.Text(16), "expires", id.cert.Leaf.NotAfter.UTC().Format(time.RFC3339))
	c.changed()
}

// server and client return the TLS settings for new connections.
func (c *credentials) server() *tls.Config { return c.files.Current().server }
func (c *credentials) client() *tls.Config { return c.files.Current().client }

// verify returns an error if a new connection with this peer would be refused.
func (c *credentials) verify(peer []*x509.Certificate, usage x509.ExtKeyUsage) error {
	_, err := verify(peer, c.files.Current().ca, usage)
	return err
}
