package cluster

import (
	"context"
	"net"
	"os/exec"
	"time"

	"github.com/floeberg/floeberg/test/helpers/process"
)

// Host is the machine on which a node runs.
type Host interface {
	// Address returns the address at which nodes on other hosts reach this one.
	Address() string
	// Start starts a process on the host.
	Start(cmd *exec.Cmd) error
	// Dial connects to an address as a process on the host would.
	Dial(ctx context.Context, network, address string) (net.Conn, error)
}

const loopback = "127.0.0.1"

// local is this machine.
type local struct{ net.Dialer }

func (local) Address() string           { return loopback }
func (local) Start(cmd *exec.Cmd) error { return process.Start(cmd) }

func (d local) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return d.DialContext(ctx, network, address)
}

// host returns the host of node i.
func (o Options) host(i int) Host {
	if len(o.Hosts) == 0 {
		return local{net.Dialer{Timeout: 2 * time.Second}}
	}
	return o.Hosts[i]
}
