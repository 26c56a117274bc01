// Package port is a node's cluster port: one listener with mutual TLS for several kinds of streams, and the
// connections to the ports of other nodes. The section "Cluster port" of ../DESIGN.md has the reasons.
package port

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

const (
	// handshakeTimeout bounds TLS and the stream's header, so that a peer that connects and
	// sends nothing does not occupy a slot for long.
	handshakeTimeout = 5 * time.Second
	// maxHandshakes limits the number of connections that have not sent a complete header yet.
	maxHandshakes = 256
	// With these keep-alive settings the kernel notices a dead peer within three seconds.
	idleProbe     = time.Second
	probeInterval = time.Second
	probeCount    = 2
)

// DialTCP opens a TCP connection with keep-alive probes, so that a dead peer is detected quickly.
func DialTCP(ctx context.Context, address string) (net.Conn, error) {
	d := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{
		Enable: true, Idle: idleProbe, Interval: probeInterval, Count: probeCount,
	}}
	return d.DialContext(ctx, "tcp", address)
}

func listenTCP(address string) (net.Listener, error) {
	lc := net.ListenConfig{KeepAliveConfig: net.KeepAliveConfig{
		Enable: true, Idle: idleProbe, Interval: probeInterval, Count: probeCount,
	}}
	return lc.Listen(context.Background(), "tcp", address)
}

var (
	// ErrClosed is returned once the port is closed.
	ErrClosed = errors.New("cluster: the node is shut down")
	// ErrOtherCluster is the error for refusing a stream or a call from a node of another cluster.
	ErrOtherCluster = errors.New("the node belongs to another cluster")
)

// Options configure a port. Those without a default are required.
type Options struct {
	// Listen is the address of the port, and Advertise is where others reach it.
	Listen, Advertise string
	// TLS are the files for mutual TLS. Default: plain TCP.
	TLS *tlsfiles.Files
	// CertificatesRead is called after each reload of the TLS files.
	CertificatesRead func(err error)
	// Accepts decides whether this node accepts a Raft stream or a term stream. It returns an error to refuse the stream. The parameter node is
	// the id of the stream's target. The parameter hash is the sender's ClusterHash, or nil if the sender does not know its cluster yet.
	Accepts func(hash []byte, node string) error
	// Dial opens outgoing connections, and OpenListener opens the listener. The port adds TLS on top of both. Default: TCP.
	Dial         func(ctx context.Context, address string) (net.Conn, error)
	OpenListener func(address string) (net.Listener, error)
	Logger       *slog.Logger
}

// Port is the cluster port. It accepts TLS connections, and routes each one to the Listener for its kind of stream. It also
// dials the cluster ports of other nodes.
type Port struct {
	listener  net.Listener
	advertise string
	tls       *credentials
	dialer    func(ctx context.Context, address string) (net.Conn, error)
	logger    *slog.Logger

	accepts     func(hash []byte, node string) error
	stopLookups context.CancelFunc

	raft *Listener
	call *Listener
	term *Listener

	mu     sync.Mutex
	conns  map[*trackedConn]struct{}
	closed bool
	wg     sync.WaitGroup
	slots  chan struct{}
}

// Open begins to accept connections. Each connection waits until the Listener for its kind of stream accepts it.
func Open(opts Options) (*Port, error) {
	if opts.OpenListener == nil {
		opts.OpenListener = listenTCP
	}
	p := &Port{
		accepts: opts.Accepts,
		dialer:  opts.Dial,
		logger:  opts.Logger.With("component", "port"),
		conns:   make(map[*trackedConn]struct{}),
		slots:   make(chan struct{}, maxHandshakes),
	}
	if opts.TLS != nil {
		creds, err := newCredentials(*opts.TLS, p.logger, opts.CertificatesRead, p.recheck)
		if err != nil {
			return nil, err
		}
		p.tls = creds
	}
	l, err := opts.OpenListener(opts.Listen)
	if err != nil {
		return nil, fmt.Errorf("cluster: cluster address: %w", err)
	}
	p.listener = l
	life, cancel := context.WithCancel(context.Background())
	p.stopLookups = cancel
	if p.dialer == nil {
		p.dialer = newNameDialer(life).dial
	}
	p.advertise = advertised(opts.Advertise, l.Addr())
	addr := nodeAddr(p.advertise)
	p.raft = newListener(addr)
	p.call = newListener(addr)
	p.term = newListener(addr)
	p.wg.Add(1)
	go p.accept()
	return p, nil
}

// Address returns where others reach the port.
func (p *Port) Address() string { return p.advertise }

// Raft returns the listener of Raft streams.
func (p *Port) Raft() *Listener { return p.raft }

// Calls returns the listener for the streams that carry node-to-node calls.
func (p *Port) Calls() *Listener { return p.call }

// Terms returns the listener of term streams.
func (p *Port) Terms() *Listener { return p.term }

// advertised returns the address that other nodes should dial. If the given address has port 0, the result has the port that the system has
// chosen.
func advertised(address string, bound net.Addr) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || port != "0" {
		return address
	}
	_, port, err = net.SplitHostPort(bound.String())
	if err != nil {
		return address
	}
	return net.JoinHostPort(host, port)
}

func (p *Port) accept() {
	defer p.wg.Done()
	for {
		conn, err := p.listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			// The usual cause is too many open files. Pause, so that other connections can close.
			p.logger.Error("accepting a connection failed", "error", err)
			time.Sleep(10 * time.Millisecond)
			continue
		}
		select {
		case p.slots <- struct{}{}:
		default:
			p.logger.Warn("connection refused: too many handshakes under way", "remote", conn.RemoteAddr().String())
			_ = conn.Close() // an error changes nothing
			continue
		}
		tracked, ok := p.track(conn)
		if !ok {
			<-p.slots
			return
		}
		p.wg.Add(1)
		go p.route(tracked)
	}
}

// route performs the handshake on a new connection, and then passes the connection to the Listener for its kind of stream.
func (p *Port) route(raw *trackedConn) {
	defer p.wg.Done()
	kind, conn, err := p.handshake(raw)
	<-p.slots
	if err != nil {
		// The cause may be a port scan, for example. Log at the debug level, because operators need not act.
		p.logger.Debug("connection refused", "remote", conn.RemoteAddr().String(), "error", err)
		_ = conn.Close()
		return
	}
	to := map[byte]*Listener{streamRaft: p.raft, streamCall: p.call, streamTerm: p.term}[kind]
	if !to.offer(conn) {
		_ = conn.Close()
	}
}

func (p *Port) handshake(raw *trackedConn) (byte, net.Conn, error) {
	var conn net.Conn = raw
	if err := conn.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return 0, conn, err
	}
	if p.tls != nil {
		secured := tls.Server(conn, p.tls.server())
		err := secured.Handshake()
		if err == nil {
			err = p.admit(raw, peerOf{secured.ConnectionState().PeerCertificates, x509.ExtKeyUsageClientAuth})
		}
		if err != nil {
			return 0, conn, err
		}
		conn = &plainConn{secured}
	}
	var first [1]byte
	if _, err := io.ReadFull(conn, first[:]); err != nil {
		return 0, conn, err
	}
	switch first[0] {
	case streamCall:
	case streamRaft, streamTerm:
		hash, node, err := readStreamHeader(conn)
		if bytes.Equal(hash, make([]byte, clusterHashSize)) {
			hash = nil
		}
		if err == nil {
			err = p.accepts(hash, node)
		}
		if err != nil {
			return 0, conn, err
		}
	default:
		return 0, conn, fmt.Errorf("unknown kind of stream: %#x", first[0])
	}
	return first[0], conn, conn.SetDeadline(time.Time{})
}

// plainConn hides TLS from net/http, which would otherwise look for a protocol negotiated by TLS. The stream's first byte has
// already selected the protocol.
type plainConn struct{ net.Conn }

// Dial opens a connection to another node and sends the stream's header.
func (p *Port) Dial(ctx context.Context, address string, header []byte) (net.Conn, error) {
	raw, err := p.dialer(ctx, address)
	if err != nil {
		return nil, err
	}
	tracked, ok := p.track(raw)
	if !ok {
		return nil, ErrClosed
	}
	var conn net.Conn = tracked
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
	}
	if p.tls != nil {
		secured := tls.Client(conn, p.tls.client())
		err := secured.HandshakeContext(ctx)
		if err == nil {
			err = p.admit(tracked, peerOf{secured.ConnectionState().PeerCertificates, x509.ExtKeyUsageServerAuth})
		}
		if err != nil {
			_ = conn.Close() // the handshake's error matters more
			return nil, err
		}
		conn = &plainConn{secured}
	}
	if _, err := conn.Write(header); err != nil {
		_ = conn.Close()
		return nil, err
	}
	if err := conn.SetDeadline(time.Time{}); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// track remembers a connection until it is closed, so that Close can close all of them. Otherwise raft's handlers and pools
// would wait until the peers close the connections.
func (p *Port) track(conn net.Conn) (*trackedConn, bool) {
	tracked := &trackedConn{Conn: conn, port: p}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		_ = conn.Close()
		return nil, false
	}
	p.conns[tracked] = struct{}{}
	return tracked, true
}

type trackedConn struct {
	net.Conn
	port *Port
	peer *peerOf // nil before it is known; guarded by port.mu
}

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	c.port.mu.Lock()
	delete(c.port.conns, c)
	c.port.mu.Unlock()
	return c.Conn.Close()
}

// Close closes the listener and all connections.
func (p *Port) Close() {
	_ = p.listener.Close() // fails only if it is closed already
	p.stopLookups()
	p.mu.Lock()
	p.closed = true
	conns := make([]net.Conn, 0, len(p.conns))
	for c := range p.conns {
		conns = append(conns, c)
	}
	p.mu.Unlock()
	for _, c := range conns {
		_ = c.Close() // an error changes nothing
	}
	p.raft.shut()
	p.call.shut()
	p.term.shut()
	p.wg.Wait()
}
