package certs

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"time"
)

// Info describes a certificate.
type Info struct {
	Subject string `json:"subject"`
	Issuer  string `json:"issuer"`
	// CA is true if the certificate can sign other certificates.
	CA bool `json:"authority"`
	// Hosts are the names and addresses for which the certificate is valid.
	Hosts     []string  `json:"hosts"`
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`
	// State is the certificate's current validity.
	State State `json:"state"`
	// Server is set if a TLS server may use the certificate. Client is set if a TLS client may use it.
	Server bool `json:"server"`
	Client bool `json:"client"`
	// GoodFor describes the permitted uses of the certificate.
	GoodFor string `json:"good_for"`
	// Key is the type of the certificate's key, such as ECDSA P-256.
	Key    string `json:"key"`
	Serial string `json:"serial"`
	// Fingerprint is the SHA-256 of the certificate.
	Fingerprint string `json:"fingerprint"`
}

// State is the validity of a certificate at a time.
type State string

// The validity states of a certificate.
const (
	Valid   State = "valid"
	Expired State = "expired"
	NotYet  State = "not yet valid"
)

// Describe describes all certificates in a file.
func Describe(path string, now time.Time) ([]Info, error) {
	certs, err := readCertificates(path)
	if err != nil {
		return nil, err
	}
	out := make([]Info, len(certs))
	for i, cert := range certs {
		out[i] = describe(cert, now)
	}
	return out, nil
}

func describe(cert *x509.Certificate, now time.Time) Info {
	sum := sha256.Sum256(cert.Raw)
	info := Info{
		Subject: cert.Subject.String(), Issuer: cert.Issuer.String(),
		CA:    cert.IsCA && cert.KeyUsage&x509.KeyUsageCertSign != 0,
		Hosts: append([]string{}, cert.DNSNames...), NotBefore: cert.NotBefore.UTC(), NotAfter: cert.NotAfter.UTC(),
		Server: usableAs(cert, x509.ExtKeyUsageServerAuth), Client: usableAs(cert, x509.ExtKeyUsageClientAuth),
		Key: keyKind(cert), Serial: cert.SerialNumber.Text(16), Fingerprint: hex.EncodeToString(sum[:]),
		State: Valid,
	}
	for _, ip := range cert.IPAddresses {
		info.Hosts = append(info.Hosts, ip.String())
	}
	switch {
	case now.Before(cert.NotBefore):
		info.State = NotYet
	case !now.Before(cert.NotAfter):
		info.State = Expired
	}
	info.GoodFor = info.goodFor()
	return info
}

func usableAs(cert *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return !cert.IsCA && (slices.Contains(cert.ExtKeyUsage, usage) || slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny))
}

func keyKind(cert *x509.Certificate) string {
	switch key := cert.PublicKey.(type) {
	case *ecdsa.PublicKey:
		return "ECDSA " + key.Curve.Params().Name
	case ed25519.PublicKey:
		return "Ed25519"
	case *rsa.PublicKey:
		return fmt.Sprintf("RSA %d", key.N.BitLen())
	}
	return cert.PublicKeyAlgorithm.String()
}

func (i *Info) goodFor() string {
	switch {
	case i.CA:
		return "signing the certificates of nodes"
	case i.Server && i.Client:
		return "a node, as server and client"
	case i.Server:
		return "a server only; a node's certificate must also allow client authentication"
	case i.Client:
		return "a client only; a node's certificate must also allow server authentication"
	}
	return "no use in floeberg"
}
