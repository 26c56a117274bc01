package listener

import (
	"crypto/tls"
	"fmt"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

// TLS are the settings of HTTPS.
type TLS struct {
	// Files are the certificate and, if clients must have certificates, the CAs that sign the client certificates.
	Files tlsfiles.Files
	// Optional also accepts clients without a certificate.
	Optional bool
	// MinVersion is the oldest version of TLS that is accepted.
	MinVersion uint16
}

// cipherSuites lists the TLS 1.2 suites that provide authenticated encryption and forward secrecy, like all TLS 1.3
// suites. Every client of the last ten years supports one of them.
var cipherSuites = []uint16{
	tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
	tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
}

// base returns the TLS settings that don't depend on the certificate files.
func (t *TLS) base() *tls.Config {
	return &tls.Config{
		MinVersion: t.MinVersion, CipherSuites: cipherSuites, NextProtos: []string{"h2", "http/1.1"},
		DynamicRecordSizingDisabled: true, // Short records would split a small response: see JoinWrites.
	}
}

func (t *TLS) parse(files tlsfiles.Files) (*tls.Config, error) {
	pair, err := files.ReadPair()
	if err != nil {
		return nil, fmt.Errorf("tls-cert: %w", err)
	}
	config := t.base()
	config.Certificates = []tls.Certificate{*pair}
	if files.CA == "" {
		return config, nil
	}
	if config.ClientCAs, err = tlsfiles.ReadCAs(files.CA); err != nil {
		return nil, fmt.Errorf("tls-client-ca: %w", err)
	}
	config.ClientAuth = tls.RequireAndVerifyClientCert
	if t.Optional {
		config.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return config, nil
}
