package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"
)

// The files of a node.
const (
	NodeCertificate = "node.crt"
	NodeKey         = "node.key"
)

// DefaultNodeDays is the default validity of a node's certificate. It is shorter than a CA's validity, because a renewal affects only one node
// and needs no restart.
const DefaultNodeDays = 365

// NodeOptions describe a node's new certificate.
type NodeOptions struct {
	// Dir is the directory for node.crt and node.key, created if missing. Required.
	Dir string
	// ID is the node's --node-id. Required.
	ID string
	// Hosts are the names and addresses at which others reach the node. Required.
	Hosts []string
	// Days is the validity. Default: DefaultNodeDays, or the CA's remaining validity if that is less.
	Days int
	// Renew replaces existing files, which must belong to this node.
	Renew bool
	// Now is the current time. Required.
	Now time.Time
}

// Issue creates a node's key and certificate and writes them.
func (a *CA) Issue(opts NodeOptions) (*Files, error) {
	// Reject whitespace now. Otherwise the error would only appear later, when the id is passed to --node-id.
	if strings.ContainsFunc(opts.ID, unicode.IsSpace) {
		return nil, fmt.Errorf("the node's id %q is %w: expected one word, as for --node-id", opts.ID, ErrInput)
	}
	if err := checkName("node's id", opts.ID); err != nil {
		return nil, err
	}
	names, addresses, err := splitHosts(opts.Hosts)
	if err != nil {
		return nil, err
	}
	end, err := a.end(opts)
	if err != nil {
		return nil, err
	}
	made := &Files{Certificate: filepath.Join(opts.Dir, NodeCertificate), Key: filepath.Join(opts.Dir, NodeKey)}
	put := writeNew
	if opts.Renew {
		if err := made.checkOwner(opts.ID); err != nil {
			return nil, err
		}
		put = replace
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("making a key: %w", err)
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		Subject:               pkix.Name{CommonName: opts.ID},
		DNSNames:              names,
		IPAddresses:           addresses,
		NotBefore:             opts.Now.Add(-skew),
		NotAfter:              end,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, a.cert, &key.PublicKey, a.key)
	if err != nil {
		return nil, fmt.Errorf("making the certificate: %w", err)
	}
	return made, made.write(der, key, opts.Now, put)
}

// end returns the end of the certificate's validity, which is never after the CA's.
func (a *CA) end(opts NodeOptions) (time.Time, error) {
	if opts.Days == 0 {
		end := opts.Now.AddDate(0, 0, DefaultNodeDays)
		if end.After(a.cert.NotAfter) {
			end = a.cert.NotAfter
		}
		return end, nil
	}
	if err := checkDays(opts.Days); err != nil {
		return time.Time{}, err
	}
	end := opts.Now.AddDate(0, 0, opts.Days)
	if end.After(a.cert.NotAfter) {
		return end, fmt.Errorf("%d days are %w: the CA %s expires on %s; use fewer days, or make a new CA", opts.Days, ErrInput, a.path, day(a.cert.NotAfter))
	}
	return end, nil
}

// checkOwner returns an error if the existing files are not those of the node.
func (m *Files) checkOwner(id string) error {
	certs, err := readCertificates(m.Certificate)
	if err != nil {
		return fmt.Errorf("nothing to renew: %w", err)
	}
	if had := certs[0].Subject.CommonName; had != id {
		return fmt.Errorf("%s is not renewed: it belongs to node %s, not to %s", m.Certificate, had, id)
	}
	if _, err := os.Stat(m.Key); err != nil {
		return fmt.Errorf("nothing to renew: %w", err)
	}
	return nil
}

// splitHosts separates names from addresses.
func splitHosts(hosts []string) (names []string, addresses []net.IP, err error) {
	for _, host := range hosts {
		host = strings.TrimSpace(host)
		if host == "" {
			continue // ignore the empty item after a trailing comma
		}
		if ip := net.ParseIP(strings.Trim(host, "[]")); ip != nil {
			if ip.IsUnspecified() {
				return nil, nil, fmt.Errorf("the host %s is %w: it means all addresses; name those that other nodes use", host, ErrInput)
			}
			addresses = append(addresses, ip)
			continue
		}
		if !hostName(host) {
			hint := ""
			if name, _, err := net.SplitHostPort(host); err == nil {
				hint = fmt.Sprintf("; omit the port: %s", name)
			}
			return nil, nil, fmt.Errorf("the host %q is %w: expected a name or an address%s", host, ErrInput, hint)
		}
		names = append(names, strings.ToLower(strings.TrimSuffix(host, ".")))
	}
	if len(names)+len(addresses) == 0 {
		return nil, nil, fmt.Errorf("a node without hosts is %w: give the names and addresses at which others reach it", ErrInput)
	}
	return names, addresses, nil
}

const maxHostName = 253

// hostName reports whether text is a valid host name. It allows underscores, which the standard
// does not, because many networks have them.
func hostName(text string) bool {
	text = strings.TrimSuffix(text, ".")
	if text == "" || len(text) > maxHostName {
		return false
	}
	// Reject a name whose last label is a number, because it is a mistyped IP address.
	if top := text[strings.LastIndexByte(text, '.')+1:]; top != "" && strings.Trim(top, "0123456789") == "" && top != text {
		return false
	}
	for label := range strings.SplitSeq(text, ".") {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
		for _, r := range label {
			if r != '-' && r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') {
				return false
			}
		}
	}
	return true
}
