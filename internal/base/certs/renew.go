package certs

import (
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

// renewBefore is the remaining lifetime at which a certificate is renewed. It is well above the 30 days at which the expiry warning
// begins.
const renewBefore = 90 * 24 * time.Hour

// ErrOtherIssuer is returned if a certificate is due for renewal, but another CA has signed it.
var ErrOtherIssuer = errors.New("was signed by another CA")

// Renew replaces the certificate at path if necessary, and reports whether it did. A renewal is necessary if the certificate expires soon, has
// expired, is not valid yet, or does not cover all the given hosts. The new certificate keeps the key and all the old host names. Only the
// certificate file changes, so the replacement is one atomic rename. caFile may hold several CAs.
//
// The new certificate is valid from the CA's NotBefore, and never expires earlier than the old one. So a renewal on a machine with a wrong
// clock does no harm.
func Renew(path, caFile, caKeyFile string, now time.Time, hosts ...string) (bool, error) {
	chain, err := readCertificates(path)
	if err != nil {
		return false, err
	}
	old := chain[0]
	missing := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		invalid := !hostName(host) && net.ParseIP(host) == nil // an invalid host must not prevent a renewal
		return invalid || old.VerifyHostname(host) == nil
	})
	usable := !now.Before(old.NotBefore) && len(missing) == 0
	if usable && old.NotAfter.Sub(now) > renewBefore {
		return false, nil
	}
	ca, err := caWithKey(caFile, caKeyFile)
	if err != nil {
		return false, err
	}
	if old.IsCA || old.CheckSignatureFrom(ca.cert) != nil {
		return false, fmt.Errorf("%s %w than that of %s: replace it by hand", path, ErrOtherIssuer, caKeyFile)
	}
	if now.Before(ca.cert.NotBefore) || !now.Before(ca.cert.NotAfter) {
		return false, fmt.Errorf("the CA in %s is valid from %s to %s, and today is %s: correct the clock, or replace the CA",
			caFile, day(ca.cert.NotBefore), day(ca.cert.NotAfter), day(now))
	}
	end, err := ca.end(NodeOptions{Now: now})
	if err != nil {
		return false, err
	}
	next := *old
	next.SerialNumber, next.NotBefore = nil, ca.cert.NotBefore
	if len(missing) > 0 {
		names, addresses, err := splitHosts(missing)
		if err != nil {
			return false, err
		}
		next.DNSNames, next.IPAddresses = slices.Concat(old.DNSNames, names), slices.Concat(old.IPAddresses, addresses)
	}
	if end.After(old.NotAfter) {
		next.NotAfter = end
	} else if usable {
		return false, nil // the certificate already expires together with the CA
	}
	der, err := x509.CreateCertificate(rand.Reader, &next, ca.cert, old.PublicKey, ca.key)
	if err != nil {
		return false, fmt.Errorf("renewing %s: %w", path, err)
	}
	err = replace(certificateFile(path, der))
	return err == nil, err
}

// caWithKey returns the CA in caFile whose certificate matches the private key in keyFile.
func caWithKey(caFile, keyFile string) (*CA, error) {
	key, err := readKey(keyFile)
	if err != nil {
		return nil, err
	}
	bundle, err := readCertificates(caFile)
	if err != nil {
		return nil, err
	}
	for _, cert := range bundle {
		if key.PublicKey.Equal(cert.PublicKey) {
			return &CA{cert: cert, key: key, path: caFile}, nil
		}
	}
	return nil, fmt.Errorf("the key %s %w a certificate in %s", keyFile, ErrKeyMismatch, caFile)
}
