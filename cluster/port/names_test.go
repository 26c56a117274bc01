package port

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// fakeNetwork is a DNS server whose responses the test sends, and a network in which only 192.0.2.99 is silent.
type fakeNetwork struct {
	*nameDialer
	t *testing.T
	// responses has the addresses for the next lookup; none is a failure.
	responses chan []string
	dialled   string
}

func newFakeNetwork(t *testing.T) *fakeNetwork {
	n := &fakeNetwork{nameDialer: newNameDialer(t.Context()), t: t, responses: make(chan []string, 1)}
	n.resolve = func(ctx context.Context, _ string) (ips []netip.Addr, err error) {
		select {
		case response := <-n.responses:
			for _, ip := range response {
				ips = append(ips, netip.MustParseAddr(ip))
			}
		case <-ctx.Done():
		}
		if len(ips) == 0 {
			return nil, errors.New("DNS fails")
		}
		return ips, nil
	}
	n.connect = func(ctx context.Context, address string) (net.Conn, error) {
		if address == "192.0.2.99:1" {
			<-ctx.Done()
		}
		n.dialled = address
		conn, _ := net.Pipe()
		return conn, ctx.Err()
	}
	return n
}

func (n *fakeNetwork) wantDial(address string, after time.Duration) net.Conn {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), 2*time.Second)
	defer cancel()
	began := time.Now()
	conn, err := n.dial(ctx, "n1.test:1")
	if err != nil || n.dialled != address || time.Since(began) != after {
		n.t.Fatalf("dialled %s after %v (%v), want %s after %v", n.dialled, time.Since(began), err, address, after)
	}
	return conn
}

func TestDialWithoutDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newFakeNetwork(t)
		n.responses <- nil
		if _, err := n.dial(t.Context(), "n1.test:1"); err == nil {
			t.Fatal("dialled a name that never had an address")
		}
		time.AfterFunc(time.Second, func() { n.responses <- []string{"192.0.2.1"} })
		n.wantDial("192.0.2.1:1", time.Second).Close()
		n.responses <- nil
		n.wantDial("192.0.2.1:1", 0).Close()
		n.wantDial("192.0.2.1:1", 100*time.Millisecond).Close()

		synctest.Wait()
		n.responses <- []string{"192.0.2.2"} // too late for the last dial
		synctest.Wait()
		n.wantDial("192.0.2.2:1", 100*time.Millisecond).Close()
	})
}

func TestConnectionToAFormerAddressCloses(t *testing.T) {
	for ip, want := range map[string]error{"192.0.2.1": nil, "192.0.2.2": io.ErrClosedPipe} {
		synctest.Test(t, func(t *testing.T) {
			n := newFakeNetwork(t)
			n.responses <- []string{"192.0.2.1"}
			n.wantDial("192.0.2.1:1", 0)
			n.responses <- nil
			conn := n.wantDial("192.0.2.1:1", 0)
			for _, response := range [][]string{nil, nil, {ip}} {
				n.responses <- response
			}
			<-time.After(time.Minute)
			if err := conn.SetDeadline(time.Time{}); !errors.Is(err, want) {
				t.Errorf("the name has %s: got %v, want %v", ip, err, want)
			}
		})
	}
}

func TestDialPrefersTheAddressThatWorked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newFakeNetwork(t)
		for _, after := range []time.Duration{time.Second, 0} {
			n.responses <- []string{"192.0.2.99", "192.0.2.1"}
			n.wantDial("192.0.2.1:1", after)
		}
	})
}
