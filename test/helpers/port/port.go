// Package port reserves ports for tests.
//
// A port that the system chooses is not reserved: an outgoing connection or another test process can take it at any time. Tests need ports that stay
// reserved while a server is down. So each test process claims blocks of ports below the range that the system uses for outgoing connections.
package port

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"testing"
)

const (
	loopback = "127.0.0.1"

	first, last = 10_000, 32_000
	// blockSize is how many ports are claimed at once. A process claims a block by listening on its first port.
	blockSize = 250
	blocks    = (last - first) / blockSize
)

// errNone is returned if other processes have claimed all blocks.
var errNone = errors.New("every block of ports is claimed")

var own struct {
	sync.Mutex
	claims []net.Listener // held until the process ends
	free   []int
}

// On Linux, the first use of an os.Process makes Go fork once to check for pidfd support. This fork ignores syscall.ForkLock. If it happened during
// bindable, the child would inherit the socket, and the port would stay in use after bindable has closed the socket. So trigger the fork now,
// before any socket is open.
func init() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Release()
	}
}

// Take returns a free loopback port (TCP and UDP) that no test gets again while this process runs.
func Take() (int, error) {
	own.Lock()
	defer own.Unlock()
	for {
		if len(own.free) == 0 {
			claim, base, err := claimBlock()
			if err != nil {
				return 0, err
			}
			own.claims = append(own.claims, claim)
			for port := base + 1; port < base+blockSize; port++ {
				own.free = append(own.free, port)
			}
		}
		port := own.free[0]
		own.free = own.free[1:]
		if bindable(port) {
			return port, nil
		}
	}
}

// Address returns a loopback address with a port that is reserved until the test ends.
func Address(t testing.TB) string {
	t.Helper()
	port, err := Take()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		own.Lock()
		defer own.Unlock()
		own.free = append(own.free, port)
	})
	return at(port)
}

// Row returns the first of several consecutive ports that are reserved until the test ends.
func Row(t testing.TB, length int) int {
	t.Helper()
	if length >= blockSize {
		t.Fatalf("%d ports in a row are more than a block has", length)
	}
	claim, base, err := claimBlock()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := claim.Close(); err != nil {
			t.Error(err)
		}
	})
	return base + 1
}

// claimBlock reserves a block of ports until the returned listener is closed. A process that listens on the first port of a block owns the rest. The
// system closes the listener no matter how the process ends, so a crash leaks no block.
func claimBlock() (claim net.Listener, base int, err error) {
	start := rand.IntN(blocks) // a random start makes it unlikely that a released block is reused at once
	for i := range blocks {
		base := first + (start+i)%blocks*blockSize
		if claim, err := net.Listen("tcp", at(base)); err == nil {
			return claim, base, nil
		}
	}
	return nil, 0, fmt.Errorf("%w: %d to %d", errNone, first, last)
}

// bindable reports whether a port is free. The check is needed because processes other than tests can use a port in a claimed block. No child
// process may start during the check, because the child would inherit the open socket until it calls exec.
func bindable(port int) bool {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	tcp, err := net.Listen("tcp", at(port))
	if err != nil {
		return false
	}
	udp, err := net.ListenPacket("udp", at(port))
	if err == nil {
		err = udp.Close()
	}
	return errors.Join(err, tcp.Close()) == nil
}

func at(port int) string { return net.JoinHostPort(loopback, strconv.Itoa(port)) }
