//go:build integration

package cluster_test

import (
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// pki is a directory of certificates that `floeberg cert` made, as in docs/install-manual.md.
type pki struct {
	t   *testing.T
	dir string
}

func newPKI(t *testing.T) *pki {
	t.Helper()
	needProcesses(t)
	p := &pki{t: t, dir: t.TempDir()}
	p.cert("ca", "--out", p.at("ca"))
	return p
}

func (p *pki) at(name ...string) string {
	return filepath.Join(append([]string{p.dir}, name...)...)
}

// cert runs floeberg cert.
func (p *pki) cert(args ...string) {
	p.t.Helper()
	if code, stdout, stderr := floeberg(p.t, "", append([]string{"cert"}, args...)...); code != 0 {
		p.t.Fatalf("cert %v: exit code %d, %s%s", args, code, stdout, stderr)
	}
}

// node creates the certificate, key and CA bundle of a node.
func (p *pki) node(id, host string) {
	p.t.Helper()
	p.cert("node", "--ca", p.at("ca"), "--id", id, "--host", host, "--out", p.at(id))
	p.trust(id, "ca")
}

// trust replaces the CA bundle of a node.
func (p *pki) trust(id string, cas ...string) {
	p.t.Helper()
	var bundle []byte
	for _, ca := range cas {
		raw, err := os.ReadFile(p.at(ca, "ca.crt"))
		if err != nil {
			p.t.Fatal(err)
		}
		bundle = append(bundle, raw...)
	}
	next := p.at(id, "ca.crt.new")
	if err := os.WriteFile(next, bundle, 0o600); err != nil {
		p.t.Fatal(err)
	}
	if err := os.Rename(next, p.at(id, "ca.crt")); err != nil {
		p.t.Fatal(err)
	}
}

// args returns a node's settings for its certificates.
func (p *pki) args(id string) []string {
	return []string{"--cluster-ca", p.at(id, "ca.crt"), "--cluster-cert", p.at(id, "node.crt"), "--cluster-key", p.at(id, "node.key")}
}

func (p *pki) pair(id string) []tls.Certificate {
	p.t.Helper()
	pair, err := tls.LoadX509KeyPair(p.at(id, "node.crt"), p.at(id, "node.key"))
	if err != nil {
		p.t.Fatal(err)
	}
	return []tls.Certificate{pair}
}

// shownSerial returns the serial number of the certificate that a node presents.
func shownSerial(n *cluster.Node) (string, error) {
	conn, err := tls.Dial("tcp", n.ClusterAddress(), &tls.Config{InsecureSkipVerify: true}) // the test only inspects the certificate
	if err != nil {
		return "", err
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
}

// hello is the start of a call between nodes: the byte that selects the protocol, and the preface and settings of HTTP/2.
const hello = "\x02PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"

// replyOn sends the hello message and returns the first byte of the reply, or "" if the peer closes the connection.
func replyOn(conn net.Conn) (string, error) {
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(await.Timeout)); err != nil {
		return "", err
	}
	if _, err := io.WriteString(conn, hello); err != nil {
		return "", nil // closed already
	}
	first := make([]byte, 1)
	n, err := conn.Read(first)
	var netErr net.Error
	if errors.As(err, &netErr) && netErr.Timeout() {
		return "", errors.New("the connection was left open")
	}
	return string(first[:n]), nil
}

// knock connects to a node's cluster port with the given client certificates, and returns the first byte of the node's reply; see replyOn.
func knock(address string, certificates []tls.Certificate) (string, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return "", err
	}
	// The client does not verify the node's certificate, because the test only checks how the node verifies clients. With TLS 1.3, a refused
	// client gets the error at its first read, not in the handshake.
	return replyOn(tls.Client(conn, &tls.Config{InsecureSkipVerify: true, Certificates: certificates}))
}

// TestCertificates makes a cluster's certificates as the docs say and checks that nodes refuse certificates of another CA. Then the test replaces the
// nodes' certificates and the CA while clients work; no request may fail.
func TestCertificates(t *testing.T) {
	t.Parallel()
	p, foreign := newPKI(t), newPKI(t)
	ids := []string{"n1", "n2", "n3"}
	for _, id := range ids {
		p.node(id, "127.0.0.1,localhost")
	}
	p.node("guest", "127.0.0.1")
	foreign.node("n1", "127.0.0.1")
	c := start(t, cluster.Options{ArgsOf: p.args})

	for _, n := range c.Nodes {
		for name, tc := range map[string]struct {
			shows     []tls.Certificate
			responses bool
		}{
			"a node": {p.pair("guest"), true}, "nothing": {nil, false}, "a foreign certificate": {foreign.pair("n1"), false},
		} {
			got, err := knock(n.ClusterAddress(), tc.shows)
			if err != nil || (got != "") != tc.responses {
				t.Errorf("%s, to a client with %s: %q, %v", n.ID, name, got, err)
			}
		}
		plain, err := net.Dial("tcp", n.ClusterAddress())
		if err != nil {
			t.Fatal(err)
		}
		if got, err := replyOn(plain); err != nil || got != "" {
			t.Errorf("%s, to a plain connection: %q, %v", n.ID, got, err)
		}
	}

	finishLoad := startLoad(t, c)
	serial := func(n *cluster.Node) string {
		t.Helper()
		shown, err := shownSerial(n)
		if err != nil {
			t.Fatal(err)
		}
		return shown
	}
	reads := func(n *cluster.Node, result string) float64 {
		t.Helper()
		return scrape(t, n)[fmt.Sprintf(`floeberg_certificate_reloads_total{result=%q,use="cluster"}`, result)]
	}
	trust := func(cas ...string) {
		t.Helper()
		for i, id := range ids {
			before := reads(c.Nodes[i], "ok")
			p.trust(id, cas...)
			if err := c.Nodes[i].Hangup(); err != nil {
				t.Fatal(err)
			}
			await.True(t, id+" to reload its files", func() bool { return reads(c.Nodes[i], "ok") > before })
		}
	}
	// renew sends no SIGHUP: the nodes find the new files by themselves.
	renew := func(ca string) {
		t.Helper()
		var before []string
		for i, id := range ids {
			before = append(before, serial(c.Nodes[i]))
			p.cert("node", "--ca", p.at(ca), "--id", id, "--host", "127.0.0.1", "--out", p.at(id), "--renew")
		}
		for i, n := range c.Nodes {
			await.True(t, n.ID+" to present another certificate", func() bool { return serial(n) != before[i] })
		}
	}
	renew("ca")
	p.cert("ca", "--out", p.at("ca2"), "--name", "second")
	trust("ca", "ca2")
	renew("ca2")
	trust("ca2")

	// A node keeps its old certificate if the other nodes would refuse the new one, and logs the reason.
	first := c.Nodes[0]
	before := serial(first)
	p.cert("node", "--ca", p.at("ca"), "--id", "n1", "--host", "127.0.0.1", "--out", p.at("n1"), "--renew")
	await.True(t, "n1 to refuse a certificate", func() bool {
		return reads(first, "failed") > 0 && strings.Contains(first.Log(50), "no CA in")
	})
	if now := serial(first); now != before {
		t.Errorf("n1 presents %s after %s", now, before)
	}
	if got, err := knock(c.Nodes[1].ClusterAddress(), p.pair("guest")); err != nil || got != "" {
		t.Errorf("a client with a certificate of the old CA got %q, %v", got, err)
	}
	finishLoad()
}

// outside returns an address of this machine that other machines can reach, or "" if there is
// none.
func outside(t *testing.T) string {
	t.Helper()
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range addresses {
		if ip, ok := a.(*net.IPNet); ok && !ip.IP.IsLoopback() && ip.IP.To4() != nil && ip.IP.IsGlobalUnicast() {
			return ip.IP.String()
		}
	}
	return ""
}

// TestOffLoopback checks that a node with a public address refuses to start without
// certificates and a gossip key, and starts with them.
func TestOffLoopback(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	ip := outside(t)
	if ip == "" {
		ip = "192.0.2.1" // a documentation address suffices to test the refusal
	}
	address := func() string {
		number, err := port.Take()
		if err != nil {
			t.Fatal(err)
		}
		return net.JoinHostPort(ip, strconv.Itoa(number))
	}
	p := newPKI(t)
	p.node("n1", ip)
	key := base64.StdEncoding.EncodeToString([]byte("0123456789abcdef0123456789abcdef"))
	clusterListen, gossipListen := []string{"--cluster-listen", address()}, []string{"--gossip-listen", address()}
	for name, tc := range map[string]struct {
		args []string
		says string
	}{
		"no certificates":   {clusterListen, "cluster-ca"},
		"no gossip key":     {append(append([]string{}, gossipListen...), p.args("n1")...), "gossip-key"},
		"half of them":      {append(append([]string{}, clusterListen...), p.args("n1")[:2]...), "cluster-cert"},
		"a key of too few":  {append(append(append([]string{}, gossipListen...), p.args("n1")...), "--gossip-key", "c2hvcnQ="), "gossip-key"},
		"all but the hosts": {append(append(append([]string{}, clusterListen...), gossipListen...), "--gossip-key", key), "cluster-ca"},
	} {
		code, stdout, stderr := floeberg(t, "", append([]string{"serve", "--data-dir", t.TempDir()}, tc.args...)...)
		if code != 78 || stdout != "" || strings.Count(stderr, "\n") != 1 || !strings.Contains(stderr, tc.says) {
			t.Errorf("%s: exit code %d, %q %q", name, code, stdout, stderr)
		}
	}
	if outside(t) == "" {
		t.Log("this machine has only loopback addresses; not testing another one")
		return
	}
	// These listen addresses override the loopback addresses that the harness puts earlier on the command line.
	c := start(t, cluster.Options{Nodes: 1, Args: append(append(append(p.args("n1"), clusterListen...), gossipListen...), "--gossip-key", key, "--join", gossipListen[1])})
	awaitCluster(t, c)
	plain, err := net.Dial("tcp", clusterListen[1])
	if err != nil {
		t.Fatal(err)
	}
	if got, err := replyOn(plain); err != nil || got != "" {
		t.Errorf("a plain connection got %q, %v", got, err)
	}
	if got, err := knock(clusterListen[1], p.pair("n1")); err != nil || got == "" {
		t.Errorf("a node gets %q, %v", got, err)
	}
}
