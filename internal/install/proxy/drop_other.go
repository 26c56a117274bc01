//go:build !linux

package proxy

import (
	"context"
	"errors"
	"io"
	"net/netip"
)

// dropNewConnections needs Linux, as keepalived does.
func dropNewConnections(context.Context, netip.AddrPort) (io.Closer, error) {
	return nil, errors.ErrUnsupported
}
