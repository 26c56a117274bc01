package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/test/helpers/process"
)

// Host is a machine on the network.
type Host struct {
	address netip.Addr
	space   *os.File // its network namespace
	tun     *os.File // the device for reading the host's outgoing packets and writing its incoming ones
}

// Address returns the address at which other hosts reach this one.
func (h *Host) Address() string { return h.address.String() }

// Start starts a process on the host.
func (h *Host) Start(cmd *exec.Cmd) error { return process.StartIn(cmd, h.space) }

// Namespace returns the path of the host's network namespace, for nsenter.
func (h *Host) Namespace() string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), h.space.Fd()) }

// Dial connects to a port of the host as a local client would, unaffected by network faults.
func (h *Host) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	// A socket belongs to the network namespace in which it was created.
	var conn net.Conn
	err := inside(h.space, func() (err error) {
		// Disable the fallback to another IP family, so that Dial creates the socket on this thread, which is in the host's namespace.
		conn, err = (&net.Dialer{FallbackDelay: -1}).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Listen opens a TCP port at the host's address. With the returned listener, a server that runs outside of the simulated network can serve all
// hosts.
func (h *Host) Listen(port int) (listener net.Listener, err error) {
	err = inside(h.space, func() error {
		listener, err = net.Listen("tcp4", net.JoinHostPort(h.Address(), strconv.Itoa(port)))
		return err
	})
	return listener, err
}

func (h *Host) close() error {
	var errs []error
	for _, f := range []*os.File{h.tun, h.space} {
		if f != nil {
			errs = append(errs, f.Close())
		}
	}
	return errors.Join(errs...)
}

// inside runs f in a network namespace. It uses a thread that exits afterwards, so the thread never has to return to its original namespace.
func inside(space *os.File, f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
		if err := unix.Setns(int(space.Fd()), unix.CLONE_NEWNET); err != nil {
			done <- fmt.Errorf("entering a network namespace: %w", err)
			return
		}
		done <- f()
	}()
	return <-done
}

// newHost creates a network namespace with one interface, which has the given address.
func newHost(address netip.Prefix, ethernet bool) (*Host, error) {
	h := &Host{address: address.Addr()}
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
		done <- h.make(address, ethernet)
	}()
	if err := <-done; err != nil {
		return nil, errors.Join(err, h.close())
	}
	return h, nil
}

func (h *Host) make(address netip.Prefix, ethernet bool) (err error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("creating a network namespace (needs root): %w", err)
	}
	if h.space, err = os.Open("/proc/thread-self/ns/net"); err != nil {
		return fmt.Errorf("opening a network namespace: %w", err)
	}
	if h.tun, err = tunnel(ethernet); err != nil {
		return err
	}
	return configure(address)
}

const (
	// Interface is the name of each host's interface.
	Interface = "mesh0"
	// the MTU of Ethernet
	mtu = 1500
)

// tunnel creates the interface in the namespace of the calling thread.
func tunnel(ethernet bool) (*os.File, error) {
	const device = "/dev/net/tun"
	fd, err := unix.Open(device, unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", device, err)
	}
	request, err := unix.NewIfreq(Interface)
	if err == nil {
		kind := uint16(unix.IFF_TUN) // IP packets without a link header
		if ethernet {
			kind = unix.IFF_TAP
		}
		request.SetUint16(kind | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("creating a network interface: %w", err), unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), device), nil
}

// configure sets up the interface and the loopback of the calling thread's
// namespace.
func configure(address netip.Prefix) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("opening a socket in a network namespace: %w", err)
	}
	defer unix.Close(fd)
	ip := address.Addr().As4()
	mask := net.CIDRMask(address.Bits(), 32)
	for _, step := range []struct {
		name    string
		request uint
		set     func(*unix.Ifreq) error
	}{
		{"lo", unix.SIOCSIFFLAGS, up},
		{Interface, unix.SIOCSIFADDR, func(r *unix.Ifreq) error { return r.SetInet4Addr(ip[:]) }},
		{Interface, unix.SIOCSIFNETMASK, func(r *unix.Ifreq) error { return r.SetInet4Addr(mask) }},
		{Interface, unix.SIOCSIFMTU, func(r *unix.Ifreq) error { r.SetUint32(mtu); return nil }},
		{Interface, unix.SIOCSIFFLAGS, up},
	} {
		request, err := unix.NewIfreq(step.name)
		if err == nil {
			err = step.set(request)
		}
		if err == nil {
			err = unix.IoctlIfreq(fd, step.request, request)
		}
		if err != nil {
			return fmt.Errorf("setting up %s of a network namespace: %w", step.name, err)
		}
	}
	return nil
}

func up(r *unix.Ifreq) error {
	r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING | unix.IFF_MULTICAST)
	return nil
}
