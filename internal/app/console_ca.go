package app

import (
	"crypto/x509"
	"encoding/pem"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

// clientCA returns the certificates of the cluster's CA as PEM. It returns nil if that CA did not sign the certificate that
// clients see. Clients see the proxy's certificate if one is configured, and otherwise this node's.
func (a *App) clientCA() (certificates []byte) {
	presented := a.config.TLS
	if proxy := a.effectiveConfig().Proxy; proxy.Cert != "" {
		presented.Cert, presented.Key = proxy.Cert, proxy.Key
	}
	text, errCA := tlsfiles.ReadPEM(a.config.ClusterTLS.CA)
	pair, errPair := presented.ReadPair()
	if errCA != nil || errPair != nil {
		return nil
	}
	signed := false
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil { // the file may also have the key
			signed = signed || pair.Leaf.CheckSignatureFrom(ca) == nil
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}
	if !signed {
		return nil
	}
	return certificates
}
