package proxy_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

// serve starts a fake HAProxy. The fake serves the certificate that is currently installed, and responds with the HTTP status in
// the argument health.
func (h *host) serve(health int) (frontend *httptest.Server) {
	pair, err := tls.LoadX509KeyPair(h.Root+"/etc/haproxy/floeberg.pem", h.Root+"/etc/haproxy/floeberg.pem")
	h.check(err)
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(health) })
	monitor := httptest.NewServer(handler)
	frontend = httptest.NewUnstartedServer(handler)
	frontend.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	frontend.StartTLS()
	h.t.Cleanup(func() { frontend.Close(); monitor.Close() })
	h.Dial = func(_ context.Context, network, address string) (net.Conn, error) {
		if strings.HasSuffix(address, ":443") {
			return net.Dial(network, frontend.Listener.Addr().String())
		}
		return net.Dial(network, monitor.Listener.Addr().String())
	}
	return frontend
}

func (h *host) probe() string {
	p := h.Probe(h.t.Context(), h.cfg)
	return fmt.Sprint(p.State, " ", p.Problems)
}

func TestProbe(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	if p := h.Probe(t.Context(), h.cfg); p != nil {
		t.Errorf("a machine without proxies has %v", p)
	}
	h.update()
	h.serve(http.StatusOK)
	h.write("/proc/net/raw", "  sl  local_address\n 112: 010200C0:0070 00000000:0000 07\n")
	h.want(h.probe(), "serving []")

	h.issueCompany("192.0.2.1")
	h.want(h.probe(), "serving [port 443 serves another certificate")
	h.cfg.Proxy.Name = "catalog.example.com"
	h.update()
	h.want(h.probe(), "failing [clients refuse the certificate", "proxy update fails: HAProxy does not get")
	h.issueCompany(h.cfg.Proxy.Name)
	h.update()
	frontend := h.serve(http.StatusServiceUnavailable)
	h.want(h.probe(), "failing [HAProxy reaches no ready node: see journalctl -u haproxy]")

	frontend.Close()
	h.write("/proc/net/raw", "  sl  local_address\n")
	h.want(h.probe(), "stopped [keepalived is stopped", "HAProxy does not respond on port 443")
}

func TestProblemsOfAProxy(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.cfg.Proxy.VirtualIP = ""
	h.update()
	for _, step := range []struct {
		status int
		want   string
	}{
		{http.StatusServiceUnavailable, "failing [proxy-fails: "},
		{http.StatusNonAuthoritativeInfo, "serving stale reads [proxy-stale-reads: "},
		{http.StatusOK, "serving []"},
	} {
		h.serve(step.status)
		p := h.Probe(t.Context(), h.cfg)
		problems := h.AddToStatus(t.Context(), []peers.Reply[*management.Proxy]{{Response: p}}, &management.ClusterStatus{})
		h.want(fmt.Sprint(p.StateText(), " ", problems), step.want)
	}
}

func TestClosedPort(t *testing.T) {
	t.Parallel()
	for closed, want := range map[string]string{
		"":                            "[]",
		"1>2 3>2":                     "[proxy-port-closed: n2: HAProxy's list of clients is out of reach for n1, n3: open TCP port 8185 between the machines]",
		"1>2 2>2 3>2":                 "[]", // that HAProxy does not listen, as with an edited haproxy.cfg
		"1>1 2>1 3>1 1>2 2>2 3>2 1>3": "[proxy-port-closed: n3: ",
	} {
		h := newHost(t)
		h.write(h.cfg.Proxy.MembersFile, "192.0.2.1\n192.0.2.2\n192.0.2.3\n")
		h.update()
		h.serve(http.StatusOK)
		open := h.Dial
		var probes []peers.Reply[*management.Proxy]
		for _, from := range []string{"1", "2", "3"} {
			h.cfg.NodeID, h.cfg.HTTP.Advertise = "n"+from, "192.0.2."+from+":8181"
			h.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				if to, isPeer := strings.CutSuffix(strings.TrimPrefix(address, "192.0.2."), ":8185"); isPeer && strings.Contains(closed, from+">"+to) {
					return nil, os.ErrDeadlineExceeded
				}
				return open(ctx, network, address)
			}
			probes = append(probes, peers.Reply[*management.Proxy]{Response: h.Probe(t.Context(), h.cfg)})
		}
		problems := h.AddToStatus(t.Context(), probes, &management.ClusterStatus{})
		h.want(fmt.Sprint(closed, ": ", problems), closed+": "+want)
	}
}

// issueCompany issues a new company certificate for name, and writes it to the proxy's certificate and key files.
func (h *host) issueCompany(name string) {
	next := h.issue(h.t.TempDir(), name)
	h.check(os.Rename(next.Certificate, h.cfg.Proxy.Cert), os.Rename(next.Key, h.cfg.Proxy.Key))
}

// probeOf returns the result of a node's probe. A star after the state marks a holder of the virtual IP.
func probeOf(node, state string) peers.Reply[*management.Proxy] {
	reply := peers.Reply[*management.Proxy]{Node: node}
	switch state, holds := strings.CutSuffix(state, "*"); state {
	case "old":
		reply.Err = errors.New("unknown service")
	case "none":
	default:
		reply.Response = &management.Proxy{Node: node, State: state, VirtualIP: "192.0.2.77", HoldsVirtualIP: holds}
	}
	return reply
}

func TestStatus(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		states   string
		responds bool
		want     string
	}{
		{"none none none", false, "1 []"},
		{"serving* serving stopped", false, "1 []"},
		{"serving* failing stopped", false, "0 []"},
		{"serving old old", true, "1 []"},
		{"serving serving down", true, "1 []"},
		{"serving serving serving", false, "0 [virtual-ip-lost: no machine holds"},
		{"serving serving serving", true, "1 [virtual-ip-conflict: a machine that is not a member"},
		{"serving* serving serving*", true, "1 [virtual-ip-conflict: several machines hold the virtual IP 192.0.2.77 (n0, n2)"},
	} {
		h, s := newHost(t), &management.ClusterStatus{FailureTolerance: 1}
		var all []peers.Reply[*management.Proxy]
		for i, state := range strings.Fields(c.states) {
			m := management.Member{ID: fmt.Sprint("n", i)}
			s.Members = append(s.Members, m)
			if state != "down" {
				all = append(all, probeOf(m.ID, state))
			}
		}
		if c.responds {
			h.update()
			h.serve(http.StatusOK)
		}
		problems := h.AddToStatus(t.Context(), all, s)
		h.want(fmt.Sprint(c.states, ": ", s.FailureTolerance, problems), c.states+": "+c.want)
	}
}

func TestUpdateKeepsEditsAndWorkingCertificates(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.update()
	h.write(proxy.HAProxyFile, h.read(proxy.HAProxyFile)+"# mine\n")
	h.cfg.Proxy.Name = "192.0.2.1"
	h.issueCompany("192.0.2.1")
	h.want(h.update(), "[haproxy] <nil>")
	working := h.read(h.cfg.Proxy.Cert)

	h.issueCompany("wiki.example.com")
	h.write(h.cfg.Proxy.MembersFile, "192.0.2.2\n")
	h.want(h.update(), "[keepalived] HAProxy does not get", "lacks the addresses [192.0.2.2]")
	h.want(h.read("/etc/haproxy/floeberg.pem"), working)
	h.want(h.read(proxy.HAProxyFile), "# mine")
	h.want(fmt.Sprint(h.Check(t.Context(), h.cfg)), "haproxy.cfg was edited")

	h.cfg.Proxy.VirtualIP = ""
	h.update()
	h.want(h.calls, "disable --now keepalived")
}
