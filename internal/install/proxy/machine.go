package proxy

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/floeberg/floeberg/deploy"
	"github.com/floeberg/floeberg/internal/config"
)

// Machine is the host of the proxies. The zero value is this machine.
type Machine struct {
	// Root is a directory that stands for /. If Root is set, Run is required, and the network is not checked.
	Root string
	// Run runs a command and returns its output.
	Run func(ctx context.Context, name string, args ...string) ([]byte, error)
	// Dial opens the connections of probes. If Root is set, probes require Dial.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// service is one of the proxies. Its binary, package and unit have the same name.
type service struct{ name, file, dropIn string }

var (
	haproxy    = service{"haproxy", HAProxyFile, deploy.HAProxyDropIn}
	keepalived = service{"keepalived", KeepalivedFile, deploy.KeepalivedDropIn}
)

func services(cfg *config.Config) []service {
	if cfg.Proxy.VirtualIP == "" {
		return []service{haproxy}
	}
	return []service{haproxy, keepalived}
}

func (m Machine) path(path string) string { return filepath.Join(m.Root, path) }

func (m Machine) output(ctx context.Context, name string, args ...string) ([]byte, error) {
	switch {
	case m.Run != nil:
		return m.Run(ctx, name, args...)
	case m.Root != "":
		return nil, fmt.Errorf("commands can't run below %s", m.Root)
	}
	return exec.CommandContext(ctx, name, args...).CombinedOutput()
}

func (m Machine) dial(ctx context.Context, network, address string) (net.Conn, error) {
	switch {
	case m.Dial != nil:
		return m.Dial(ctx, network, address)
	case m.Root != "":
		return nil, fmt.Errorf("there is no network below %s", m.Root)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (m Machine) run(ctx context.Context, name string, args ...string) error {
	if out, err := m.output(ctx, name, args...); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

// Systemctl runs systemctl. An error includes its output.
func (m Machine) Systemctl(ctx context.Context, args ...string) error {
	return m.run(ctx, "systemctl", args...)
}

func (m Machine) isActive(ctx context.Context, unit string) bool {
	return m.Systemctl(ctx, "is-active", unit) == nil
}
