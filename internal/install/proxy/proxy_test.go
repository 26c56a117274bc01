package proxy_test

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

const packaged = "the distribution's default\n"

// host is a directory with a machine's files. It records commands instead of running them.
type host struct {
	proxy.Machine
	t       *testing.T
	cfg     *config.Config
	ca      *certs.CA
	calls   string
	failing string // commands with this prefix fail
}

func newHost(t *testing.T) *host {
	h, dir := &host{t: t}, t.TempDir()
	h.Root = t.TempDir()
	h.Run = func(_ context.Context, name string, args ...string) ([]byte, error) {
		call := name + " " + strings.Join(args, " ")
		h.calls += call + "\n"
		if h.failing != "" && strings.HasPrefix(call, h.failing) {
			return nil, errors.New("failed")
		}
		return fmt.Appendf(nil, "%x", md5.Sum([]byte(packaged))), nil
	}
	// The settings name the same files inside and outside of the root.
	h.check(os.MkdirAll(filepath.Dir(h.Root+dir), 0o700), os.Symlink(dir, h.Root+dir))
	_, err := certs.MakeCA(certs.CAOptions{Dir: dir, Now: time.Now()})
	h.check(err)
	h.ca, err = certs.OpenCA(dir, time.Now())
	h.check(err)
	node, company := h.issue(dir), h.issue(dir+"/company")
	h.cfg, err = config.Load(config.Sources{Flags: map[string]string{
		"http-listen": "192.0.2.1:8181", "tls-cert": node.Certificate, "tls-key": node.Key,
		"cluster-ca": dir + "/ca.crt", "cluster-cert": node.Certificate, "cluster-key": node.Key,
		"proxy-cert": company.Certificate, "proxy-key": company.Key,
		"proxy-virtual-ip": "192.0.2.77", "proxy-interface": "ens3", "proxy-members-file": dir + "/members",
	}})
	h.check(err)
	h.write(proxy.HAProxyFile, packaged)
	return h
}

func (h *host) check(errs ...error) {
	h.t.Helper()
	if err := errors.Join(errs...); err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) issue(dir string, hosts ...string) *certs.Files {
	files, err := h.ca.Issue(certs.NodeOptions{Dir: dir, ID: "n", Hosts: append(hosts, "node"), Now: time.Now()})
	h.check(err)
	return files
}

func (h *host) write(path, text string) {
	h.check(os.MkdirAll(filepath.Dir(h.Root+path), 0o700), os.WriteFile(h.Root+path, []byte(text), 0o600))
}

func (h *host) read(path string) string {
	text, err := os.ReadFile(h.Root + path)
	h.check(err)
	return string(text)
}

func (h *host) want(text string, parts ...string) {
	h.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			h.t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

// update returns the updated services and the error as text.
func (h *host) update() string { return fmt.Sprint(h.Update(h.t.Context(), h.cfg)) }

func TestUpdate(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.want(h.update(), "[haproxy keepalived] <nil>")
	h.want(h.calls, "setsebool -P haproxy_connect_any on", "setsebool -P keepalived_connect_any on", "enable keepalived", "restart haproxy")
	h.want(h.update(), "[] <nil>")

	h.write(h.cfg.Proxy.MembersFile, "192.0.2.2\n")
	h.failing = "systemctl reload"
	h.want(h.update(), "journalctl -u haproxy")
	h.failing = ""
	h.want(h.update(), "[haproxy keepalived] <nil>")
	files := h.read(proxy.HAProxyFile) + h.read(proxy.KeepalivedFile)
	h.want(files, " setenv HTTPS", " setenv VIRTUAL_IP 192.0.2.77\n", " setenv OWN_IP 192.0.2.1\n", " peer 192.0.2.1 192.0.2.1:8185 ssl",
		" abns@floeberg-192.0.2.2 name 192.0.2.2\n", " 192.0.2.2:8181 check\n", " 192.0.2.2:8181 track long_requests/192.0.2.2\n",
		"interface ens3", "192.0.2.77/32", "virtual_router_id 77", "priority 82", "{\n        192.0.2.2\n    }")
	if strings.Contains(files, "10.0.0.") || strings.Contains(files, "/etc/floeberg") {
		t.Errorf("an example is left in:\n%s", files)
	}

	next := h.issue(t.TempDir())
	h.check(os.Rename(next.Certificate, h.cfg.Proxy.Cert))
	h.want(h.update(), "replace both")
	h.check(os.Rename(next.Key, h.cfg.Proxy.Key))
	h.want(h.update(), "[haproxy] <nil>")
	h.want(h.read("/etc/haproxy/floeberg.pem"), h.read(h.cfg.Proxy.Cert))
}

func TestVRRPVersion(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.want(h.update(), "<nil>")
	h.want(h.read(proxy.KeepalivedFile), "reset-clients 192.0.2.77")
	if text := h.read(proxy.KeepalivedFile); strings.Contains(text, "version") || strings.Contains(text, "advert") {
		t.Errorf("machines that were installed with VRRP 2 would not hear this default:\n%s", text)
	}
	settings, err := h.cfg.Effective()
	h.check(err)
	settings["proxy-vrrp-version"] = "3"
	h.cfg, err = config.Load(config.Sources{Flags: settings})
	h.check(err)
	h.want(h.update(), "[keepalived] <nil>")
	h.want(h.read(proxy.KeepalivedFile), "\n    version 3\n    advert_int 0.")
}

// The proxies trust only the cluster's CA, which has not signed a company's certificate.
func TestPeersGetTheNodesCertificate(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.want(h.update(), "<nil>")
	h.want(h.read(proxy.HAProxyFile), "default-bind ssl crt /etc/haproxy/floeberg-peer.pem", ":443 transparent ssl crt /etc/haproxy/floeberg.pem")
	next := h.issue(t.TempDir())
	h.check(os.Rename(next.Certificate, h.cfg.ClusterTLS.Cert), os.Rename(next.Key, h.cfg.ClusterTLS.Key))
	h.want(h.update(), "[haproxy] <nil>")
	h.want(h.read("/etc/haproxy/floeberg-peer.pem"), h.read(h.cfg.ClusterTLS.Cert))
}

// An unedited file of an earlier release lacks no-sni-auto, and has the checksum of its own text.
func TestUpdateReplacesTheFileOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.want(h.update(), "<nil>")
	const body = "defaults\n    mode http\n"
	h.write(proxy.HAProxyFile, fmt.Sprintf("# Generated by floeberg proxy update. An edit stops all updates. sha256:%x\n%s", sha256.Sum256([]byte(body)), body))
	h.want(h.update(), "[haproxy] <nil>")
	_, defaults, _ := strings.Cut(h.read(proxy.HAProxyFile), "\ndefaults\n")
	defaults, _, _ = strings.Cut(defaults, "\nfrontend ")
	h.want(defaults, ".if version_atleast(3.3)\n", "    default-server no-sni-auto\n.endif\n")
}

// TestUpdateAddsDropIns updates a machine whose proxies have no systemd drop-ins, as in release 0.6.
func TestUpdateAddsDropIns(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.want(h.update(), "<nil>")
	h.check(os.RemoveAll(h.Root + "/etc/systemd"))
	h.failing = "systemctl enable"
	h.want(h.update(), "failed")
	h.failing, h.calls = "", ""
	h.want(h.update(), "[] <nil>")
	h.want(h.calls, "enable haproxy", "enable keepalived")
	h.want(h.read("/etc/systemd/system/haproxy.service.d/floeberg.conf"), "After=floeberg.service")
	h.want(h.read("/etc/systemd/system/keepalived.service.d/floeberg.conf"), "After=haproxy.service")
}

func TestRefusalsKeepTheConfiguration(t *testing.T) {
	t.Parallel()
	for want, spoil := range map[string]func(*host){
		"keepalived.conf was edited": func(h *host) { h.write(proxy.KeepalivedFile, "mine") },
		"line 2 is not an IP":        func(h *host) { h.write(h.cfg.Proxy.MembersFile, "192.0.2.2\nfe80::1%a b\n") },
		"apt install keepalived":     func(h *host) { h.failing = "keepalived" },
		"haproxy -c":                 func(h *host) { h.failing = "haproxy -c" },
		"address of a machine":       func(h *host) { h.cfg.Proxy.VirtualIP = "192.0.2.1" },
		"must be IPv4":               func(h *host) { h.cfg.Proxy.VirtualIP = "fd00::1" },
	} {
		h := newHost(t)
		spoil(h)
		before := h.read(proxy.HAProxyFile)
		h.want(h.update(), want)
		if h.read(proxy.HAProxyFile) != before {
			t.Errorf("%s: the file was replaced", want)
		}
	}
}

func TestNotifier(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	n := proxy.Notifier{Config: h.cfg}
	notify := func(want bool, members ...netip.Addr) {
		t.Helper()
		h.check(n.Notify(members))
		if got := os.Remove(h.cfg.Proxy.MembersFile+".changed") == nil; got != want {
			t.Errorf("update requested: %t", got)
		}
	}
	a, b := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	notify(true, a)
	notify(true, b, a)
	notify(false, a, b)
	h.write(h.cfg.Proxy.Cert, "new")
	notify(true, a, b)
	h.write(h.cfg.ClusterTLS.Cert, "new")
	notify(true, a, b)
	notify(true)
	h.want(h.read(h.cfg.Proxy.MembersFile), "192.0.2.1\n192.0.2.2\n")
}
