package cluster_test

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// TestReachable checks that only a real node counts as reachable, and not a gateway that accepts connections for a dead
// host.
func TestReachable(t *testing.T) {
	t.Parallel()
	ca := newTestCA(t)
	secured := clustertest.Start(t, clustertest.Options{TCP: true, Nodes: 1, Adjust: func(_ int, o *cluster.Options) { o.TLS = ca.issue(o.ID, 2) }})
	plain := clustertest.Start(t, clustertest.Options{TCP: true, Nodes: 1})
	accepting := func(then func(net.Conn)) string {
		l, err := net.Listen("tcp", port.Address(t))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				go then(conn)
			}
		}()
		return l.Addr().String()
	}
	files := ca.issue("gateway", 3)
	cert, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	handshake := func(c net.Conn) {
		_ = tls.Server(c, &tls.Config{Certificates: []tls.Certificate{cert}}).Handshake()
		_ = c.Close()
	}
	for _, tc := range []struct {
		what, address string
		want          bool
		limit         time.Duration
	}{
		{"node with TLS", secured.Address(0), true, time.Minute},
		{"node without TLS", plain.Address(0), true, time.Minute},
		{"closed port", port.Address(t), false, time.Minute},
		{"gateway that closes", accepting(func(c net.Conn) { _ = c.Close() }), false, time.Minute},
		{"gateway with TLS", accepting(handshake), false, time.Minute},
		{"gateway that is silent", accepting(func(c net.Conn) { _, _ = io.Copy(io.Discard, c); _ = c.Close() }), false, 300 * time.Millisecond},
	} {
		t.Run(tc.what, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), tc.limit)
			defer cancel()
			if got := cluster.Reachable(ctx, tc.address); got != tc.want {
				t.Errorf("answers: %v, want %v", got, tc.want)
			}
		})
	}
}
