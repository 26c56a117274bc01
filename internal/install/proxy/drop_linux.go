package proxy

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// dropNewConnections lets connection attempts to an address go unanswered until Close, or the end of this process. The kernel gives
// them to this listener, because its address is more specific than HAProxy's. Connections that HAProxy has are not affected.
func dropNewConnections(ctx context.Context, address netip.AddrPort) (io.Closer, error) {
	listen := net.ListenConfig{Control: func(network, address string, socket syscall.RawConn) error {
		if err := shareThePort(network, address, socket); err != nil {
			return err
		}
		dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: 0}}
		var errFilter error
		err := socket.Control(func(fd uintptr) {
			errFilter = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
		})
		return cmp.Or(err, errFilter)
	}}
	listen.SetMultipathTCP(false) // such a socket takes no filter
	return listen.Listen(ctx, "tcp", address.String())
}
