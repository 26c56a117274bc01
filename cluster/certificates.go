package cluster

import (
	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

// TLSFiles are PEM files for mutual TLS between nodes. The CA must sign the certificates of all nodes and no other certificates,
// because anyone with a certificate from this CA is accepted as a node. While the CA is being replaced, the CA file may contain
// both the old and the new CA.
type TLSFiles = tlsfiles.Files

// Certificate describes a certificate that this node needs for connections between nodes.
type Certificate = port.Certificate

// The uses of certificates between nodes.
const (
	// CertificateNode is this node's certificate.
	CertificateNode = port.CertificateNode
	// CertificateCA is the certificate of the cluster's CA.
	CertificateCA = port.CertificateCA
	// CertificateProxy is the certificate of the proxy on this node's machine.
	CertificateProxy = port.CertificateProxy
	// CertificateTrino is the client certificate of a Trino that calls this node.
	CertificateTrino = port.CertificateTrino
)

// Certificates returns the certificates currently used for connections between nodes, plus Options.OtherCertificates.
func (n *Node) Certificates() []Certificate {
	if n.opts.OtherCertificates == nil {
		return n.port.Certificates()
	}
	return append(n.port.Certificates(), n.opts.OtherCertificates()...)
}

// ReloadCertificates reloads the TLS files, whose paths may have changed. On an error the old certificates remain in
// use. It does nothing if TLS is off, because enabling TLS requires a restart.
func (n *Node) ReloadCertificates(files TLSFiles) error { return n.port.ReloadCertificates(files) }
