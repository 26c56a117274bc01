package calls

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"

	"github.com/floeberg/floeberg/cluster/port"
)

// Reachable reports whether a node responds at a cluster address, with or without TLS.
func Reachable(ctx context.Context, address string) bool {
	return reachableWithTLS(ctx, address) || reachableWithoutTLS(ctx, address)
}

// reachableWithTLS reports whether there is a server that demands a client's certificate, as nodes do.
func reachableWithTLS(ctx context.Context, address string) bool {
	demanded := false
	d := tls.Dialer{Config: &tls.Config{
		MinVersion: tls.VersionTLS13,
		// Skip verification: no data is exchanged with the node, and a recovery may run without the cluster's
		// certificates.
		InsecureSkipVerify: true, //nolint:gosec // see above
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			demanded = true
			return new(tls.Certificate), nil
		},
	}}
	if conn, err := d.DialContext(ctx, "tcp", address); err == nil {
		_ = conn.Close() // nothing was sent
	}
	return demanded
}

func reachableWithoutTLS(ctx context.Context, address string) bool {
	transport := &http.Transport{
		Protocols: callProtocols(),
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			conn, err := port.DialTCP(ctx, address)
			if err != nil {
				return nil, err
			}
			if _, err := conn.Write(port.CallHeader()); err != nil {
				_ = conn.Close() // the write's error matters more
				return nil, err
			}
			return conn, nil
		},
	}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(ctx, http.MethodHead, "http://"+address+"/", nil)
	if err != nil {
		return false
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return false
	}
	_ = resp.Body.Close() // the body is empty
	return true
}
