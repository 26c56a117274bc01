package listener

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// acceptor accepts connections with limits.
type acceptor struct {
	t        *testing.T
	listener *limitedListener
	accepted chan net.Conn
	refused  chan string
}

func accept(t *testing.T, limits Limits) *acceptor {
	t.Helper()
	l, err := listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	a := &acceptor{t: t, accepted: make(chan net.Conn, 100), refused: make(chan string, 100)}
	limits.Refused = func(limit string) { a.refused <- limit }
	a.listener = limit(l, limits)
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			conn, err := a.listener.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil {
				t.Error(err)
				return
			}
			a.accepted <- conn
		}
	})
	t.Cleanup(func() {
		if err := a.listener.Close(); err != nil {
			t.Error(err)
		}
		wg.Wait()
	})
	return a
}

// connect connects from a loopback address. It returns the server's side of the connection, or
// the limit that refused it.
func (a *acceptor) connect(from string) (conn net.Conn, limit string) {
	a.t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}, Timeout: 10 * time.Second}
	client, err := dialer.DialContext(a.t.Context(), "tcp", a.listener.Addr().String())
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { _ = client.Close() })
	select {
	case conn := <-a.accepted:
		a.t.Cleanup(func() { _ = conn.Close() })
		return conn, ""
	case limit := <-a.refused:
		if err := client.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
			a.t.Fatal(err)
		}
		if n, err := client.Read(make([]byte, 1)); n != 0 || err == nil || errors.Is(err, io.ErrNoProgress) {
			a.t.Errorf("a refused connection reads %d bytes, %v", n, err)
		}
		return nil, limit
	case <-time.After(await.Timeout):
		a.t.Fatal("the connection was neither accepted nor refused")
		return nil, ""
	}
}

func TestConnectionLimits(t *testing.T) {
	t.Parallel()
	a := accept(t, Limits{
		Connections: 5, PerAddress: 2,
		Proxies: middleware.Proxies{Trusted: []netip.Prefix{netip.MustParsePrefix("127.0.0.3/32")}},
	})
	must := func(from, want string) net.Conn {
		t.Helper()
		conn, limit := a.connect(from)
		if limit != want {
			t.Fatalf("from %s: %q, want %q", from, limit, want)
		}
		return conn
	}
	first := must("127.0.0.1", "")
	must("127.0.0.1", "")
	must("127.0.0.1", limitAddress)
	must("127.0.0.2", "")
	// Closing a connection twice releases it once.
	if err := first.Close(); err != nil {
		t.Error(err)
	}
	_ = first.Close()
	must("127.0.0.1", "")
	must("127.0.0.1", limitAddress)
	// A proxy's connections count toward the total limit, but not toward the limit per address.
	must("127.0.0.3", "")
	last := must("127.0.0.3", "")
	must("127.0.0.3", limitTotal)
	must("127.0.0.9", limitTotal)
	if err := last.Close(); err != nil {
		t.Error(err)
	}
	must("127.0.0.9", "")
}

func TestClosedConnectionsAreReleased(t *testing.T) {
	t.Parallel()
	a := accept(t, Limits{Connections: 1, PerAddress: 1})
	for range 20 {
		conn, limit := a.connect("127.0.0.1")
		if conn == nil {
			t.Fatal(limit)
		}
		if err := conn.Close(); err != nil {
			t.Error(err)
		}
	}
	if a.listener.total != 0 || len(a.listener.byAddress) != 0 {
		t.Errorf("%d connections count, %v", a.listener.total, a.listener.byAddress)
	}
}

// Connections must not use up the file descriptors that the node needs for its state.
func TestConnectionsLeaveFilesForTheState(t *testing.T) {
	t.Parallel()
	files := maxOpenFiles()
	if files == 0 {
		t.Skip("the limit of open files is unknown")
	}
	if got := reserveFiles(1 << 30); got >= files || got < files/2 {
		t.Errorf("%d connections of %d files", got, files)
	}
	if got := reserveFiles(3); got != 3 {
		t.Errorf("%d, want 3", got)
	}
}
