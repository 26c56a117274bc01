package serve

import (
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
)

// lastChange returns the time of the last change that stale reads show, for "floeberg proxy stale-reads on". The probe needs no
// credentials, so lastChange returns the zero time unless the request comes from this machine. It also does so on a ready node,
// because a proxy on this machine may forward clients to it without a header that says so.
func (s *server) lastChange(r *http.Request) time.Time {
	if s.opts.Ledger == nil || !isFromThisMachine(r) || s.opts.Ready() == nil {
		return time.Time{}
	}
	v, err := s.opts.Ledger.View(r.Context(), ledger.Read{Consistency: cluster.Stale})
	if err != nil {
		return time.Time{}
	}
	defer v.Close()
	if v.TimeMs == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(v.TimeMs)).UTC()
}

// isFromThisMachine reports whether a request was made on this machine, and not forwarded for a client by a proxy there.
func isFromThisMachine(r *http.Request) bool {
	if r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != "" {
		return false
	}
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return false
	}
	if peer.Addr().IsLoopback() {
		return true
	}
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && local.AddrPort().Addr().Unmap() == peer.Addr().Unmap()
}
