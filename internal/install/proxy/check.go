package proxy

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"regexp"
	"syscall"

	"github.com/floeberg/floeberg/internal/config"
)

var oldHAProxy = regexp.MustCompile(`Proxy version (1\.\d+|2\.[0-3])\.`)

// Check returns all reasons why the proxies can't be set up, each with its fix. It changes nothing, and reads none of the
// files that the settings name.
func (m Machine) Check(ctx context.Context, cfg *config.Config) error {
	return m.check(ctx, cfg, false)
}

func (m Machine) check(ctx context.Context, cfg *config.Config, keepEdits bool) error {
	if _, err := Files(cfg, nil); err != nil {
		return err
	}
	var problems []error
	for _, s := range services(cfg) {
		problems = append(problems, m.checkInstalled(ctx, s.name, "-v"), m.checkUnedited(ctx, s, keepEdits))
	}
	if cfg.Proxy.VirtualIP != "" {
		problems = append(problems, m.checkInstalled(ctx, "curl", "--version"))
	}
	if m.Root == "" {
		problems = append(problems, m.checkPorts(ctx), checkSubnet(cfg.Proxy))
	}
	return errors.Join(problems...)
}

func (m Machine) checkInstalled(ctx context.Context, name, versionFlag string) error {
	out, err := m.output(ctx, name, versionFlag)
	if err != nil {
		return fmt.Errorf("%[1]s is not installed (%[2]w): run apt install %[1]s, or dnf install %[1]s", name, err)
	}
	if old := oldHAProxy.FindSubmatch(out); old != nil {
		return fmt.Errorf("HAProxy %s is too old: install 2.4 or later", old[1])
	}
	return nil
}

// checkUnedited accepts a file that is missing, generated, or has the checksum that its package lists.
func (m Machine) checkUnedited(ctx context.Context, s service, keepEdits bool) error {
	content, err := os.ReadFile(m.path(s.file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(content) == 0 || isGenerated(content) || (keepEdits && isEdited(content)) {
		return nil
	}
	// A machine has only one of these commands.
	deb, _ := m.output(ctx, "dpkg-query", "--show", "--showformat=${Conffiles}", s.name)
	rpm, _ := m.output(ctx, "rpm", "--query", "--dump", s.name)
	if bytes.Contains(deb, fmt.Appendf(nil, "%x", md5.Sum(content))) || bytes.Contains(rpm, fmt.Appendf(nil, "%x", sha256.Sum256(content))) {
		return nil
	}
	return fmt.Errorf("%s was edited, and is not overwritten: move it away if nothing else needs it, or configure %s by hand (docs/security.md)", s.file, s.name)
}

func (m Machine) checkPorts(ctx context.Context) error {
	// Our HAProxy may hold the ports, also if its configuration file was moved away.
	if _, err := os.Stat(pairFile); err == nil && m.isActive(ctx, haproxy.name) {
		return nil
	}
	for _, address := range []*net.TCPAddr{{Port: 443}, {Port: 8184}, {IP: net.IPv4(127, 0, 0, 1), Port: 8180}} {
		listener, err := net.ListenTCP("tcp", address)
		if err == nil {
			listener.Close()
		} else if errors.Is(err, syscall.EADDRINUSE) {
			return fmt.Errorf("port %[1]d is in use, and HAProxy needs it: stop the process that ss -ltnp 'sport = %[1]d' shows", address.Port)
		}
	}
	return nil
}

func checkSubnet(p config.Proxy) error {
	if p.VirtualIP == "" {
		return nil
	}
	device, err := net.InterfaceByName(p.Interface)
	if err != nil {
		return fmt.Errorf("this machine has no network interface %s: choose one that ip address lists", p.Interface)
	}
	addresses, err := device.Addrs()
	if err != nil {
		return err
	}
	for _, address := range addresses {
		if subnet, ok := address.(*net.IPNet); ok && subnet.Contains(net.ParseIP(p.VirtualIP)) {
			return nil
		}
	}
	return fmt.Errorf("the virtual IP %s is outside the subnets of %s %v: choose an unused address in the machines' subnet, or name another interface with --interface (the setting proxy-interface)", p.VirtualIP, p.Interface, addresses)
}
