package proxy

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"strconv"
	"syscall"
	"time"
)

const (
	// drainTime is enough for a TLS handshake and a request. With VRRP 3, the next holder has the virtual IP before a client repeats
	// its connection attempt after one second.
	drainTime = 500 * time.Millisecond
	// releaseTimeout limits the wait for a keepalived that hangs.
	releaseTimeout = 3 * time.Second
)

// virtualAddress matches the virtual IP in keepalived.conf. After a manual installation, no other file has it.
var virtualAddress = regexp.MustCompile(`(?m)^\s*virtual_ipaddress\s*\{\s*([\d.]+)`)

// HandOver stops keepalived, as the ExecStop command of its unit, so that the move of the virtual IP cuts no TLS handshake. New connections wait
// for the next holder. On a machine without the virtual IP, HandOver does nothing, and returns false.
func (m Machine) HandOver(ctx context.Context) (bool, error) {
	keepalivedPID, err := strconv.Atoi(os.Getenv("MAINPID"))
	if err != nil {
		return false, errors.New("only systemd runs this command, while keepalived runs: use systemctl stop keepalived")
	}
	virtualIP, err := m.readVirtualIP()
	if err != nil || !hasAddress(virtualIP.String()) {
		return false, err
	}
	// A client on this machine has the virtual IP as its own address. With this, its next connection attempt takes another one.
	// A container may forbid that. The handover then still helps all other clients.
	errOwnClients := os.WriteFile(m.path("/proc/sys/net/ipv4/ip_dynaddr"), []byte("1"), 0o644)
	for _, port := range []uint16{httpsPort, trinoPort} {
		listener, err := dropNewConnections(ctx, netip.AddrPortFrom(virtualIP, port))
		if err != nil {
			return false, fmt.Errorf("delaying new connections: %w", err)
		}
		defer listener.Close()
	}
	time.Sleep(drainTime)
	if err := syscall.Kill(keepalivedPID, syscall.SIGTERM); err != nil {
		return false, fmt.Errorf("stopping process %d: %w", keepalivedPID, err)
	}
	for began := time.Now(); hasAddress(virtualIP.String()); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > releaseTimeout {
			return false, fmt.Errorf("this machine still holds %s: see journalctl -u keepalived", virtualIP)
		}
	}
	return true, errOwnClients
}

func (m Machine) readVirtualIP() (netip.Addr, error) {
	text, err := os.ReadFile(m.path(KeepalivedFile))
	if err != nil {
		return netip.Addr{}, err
	}
	found := virtualAddress.FindSubmatch(text)
	if found == nil {
		return netip.Addr{}, fmt.Errorf("%s names no virtual IP: put it first in virtual_ipaddress", KeepalivedFile)
	}
	return netip.ParseAddr(string(found[1]))
}
