package network

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"sync"
	"time"
)

// Network connects each host with every other.
type Network struct {
	hosts []*Host
	later *later

	mu        sync.Mutex
	links     map[[2]int]Link // keyed by source and destination host
	stations  map[station]int // the host of each MAC address; nil unless the network is an Ethernet
	delivered int
	dropped   int
}

// Link describes a connection in one direction. The zero value is a good connection.
type Link struct {
	// Down drops every packet.
	Down bool
	// Loss is the probability that a packet is dropped.
	Loss float64
	// Each packet is delayed by Delay plus a random duration of up to Jitter. Jitter therefore reorders packets.
	Delay, Jitter time.Duration
}

// subnet is the subnet that the manual's examples use. It exists only in the hosts' namespaces.
var subnet = netip.MustParsePrefix("10.0.0.0/24")

// New creates a network without faults.
func New(hosts int) (*Network, error) { return newNetwork(hosts, false) }

// NewEthernet is like New, but the hosts find each other with ARP, so an address can move between them.
func NewEthernet(hosts int) (*Network, error) { return newNetwork(hosts, true) }

func newNetwork(hosts int, ethernet bool) (*Network, error) {
	n := &Network{links: map[[2]int]Link{}, later: newLater()}
	if ethernet {
		n.stations = map[station]int{}
	}
	address := subnet.Addr()
	for range hosts {
		address = address.Next()
		h, err := newHost(netip.PrefixFrom(address, subnet.Bits()), ethernet)
		if err != nil {
			return nil, errors.Join(err, n.Close())
		}
		n.hosts = append(n.hosts, h)
	}
	for i := range n.hosts {
		go n.carry(i)
	}
	return n, nil
}

// Host returns host i.
func (n *Network) Host(i int) *Host { return n.hosts[i] }

// Close removes the network. The caller must first end the processes on its hosts.
func (n *Network) Close() error {
	n.later.close()
	var errs []error
	for _, h := range n.hosts {
		errs = append(errs, h.close())
	}
	return errors.Join(errs...)
}

// Set changes the link from one host to another, in this direction only.
func (n *Network) Set(from, to int, l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.links[[2]int{from, to}] = l
}

// Between sets both directions between two hosts.
func (n *Network) Between(a, b int, l Link) {
	n.Set(a, b, l)
	n.Set(b, a, l)
}

// From sets the links from a host to all others.
func (n *Network) From(host int, l Link) {
	for i := range n.hosts {
		n.Set(host, i, l)
	}
}

// To sets the links from all other hosts to this one.
func (n *Network) To(host int, l Link) {
	for i := range n.hosts {
		n.Set(i, host, l)
	}
}

// Isolate cuts all links of a host.
func (n *Network) Isolate(host int) {
	n.From(host, Link{Down: true})
	n.To(host, Link{Down: true})
}

// Everywhere sets all links.
func (n *Network) Everywhere(l Link) {
	for i := range n.hosts {
		n.From(i, l)
	}
}

// Heal removes all faults.
func (n *Network) Heal() { n.Everywhere(Link{}) }

// String reports how many packets were forwarded and dropped.
func (n *Network) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return fmt.Sprintf("%d packets handed on, %d dropped", n.delivered, n.dropped)
}

// carry forwards the packets of a host until the host is closed.
func (n *Network) carry(from int) {
	buffer := make([]byte, 1<<16)
	for {
		size, err := n.hosts[from].tun.Read(buffer)
		if err != nil {
			return // the host was closed
		}
		if n.stations != nil {
			n.switchFrame(from, buffer[:size])
		} else if to, ok := n.destination(buffer[:size]); ok {
			n.send(from, to, buffer[:size])
		}
	}
}

// send passes a packet over the link between two hosts.
func (n *Network) send(from, to int, packet []byte) {
	wait, ok := n.outcome(from, to)
	switch out := n.hosts[to].tun; {
	case !ok:
	case wait == 0:
		put(out, packet)
	default:
		packet := append([]byte(nil), packet...)
		n.later.add(time.Now().Add(wait), func() { put(out, packet) })
	}
}

// put delivers a packet to a host. If the write fails, the packet is lost, as on a real network.
func put(tun *os.File, packet []byte) { _, _ = tun.Write(packet) }

// destination returns the host to which an IPv4 packet is addressed.
func (n *Network) destination(packet []byte) (host int, ok bool) {
	const header, at = 20, 16
	if len(packet) < header || packet[0]>>4 != 4 {
		return 0, false // ignore IPv6 router solicitations
	}
	to := netip.AddrFrom4([4]byte(packet[at : at+4]))
	for i, h := range n.hosts {
		if h.address == to {
			return i, true
		}
	}
	return 0, false
}

// outcome decides whether a packet arrives, and after what time.
func (n *Network) outcome(from, to int) (wait time.Duration, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.links[[2]int{from, to}]
	if l.Down || l.Loss > 0 && rand.Float64() < l.Loss {
		n.dropped++
		return 0, false
	}
	n.delivered++
	wait = l.Delay
	if l.Jitter > 0 {
		wait += rand.N(l.Jitter)
	}
	return wait, true
}
