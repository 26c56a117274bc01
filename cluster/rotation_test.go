package cluster_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// dialTLS connects to a node with the given client certificates, and accepts any server certificate.
func dialTLS(t *testing.T, c *clustertest.Cluster, i int, own ...tls.Certificate) *tls.Conn {
	t.Helper()
	raw, err := c.Network.Dial(t.Context(), "client", c.Address(i))
	if err != nil {
		t.Fatal(err)
	}
	conn := tls.Client(raw, &tls.Config{Certificates: own, InsecureSkipVerify: true})
	if err := conn.Handshake(); err != nil {
		t.Fatal(err)
	}
	return conn
}

// serial returns the serial number of a node's certificate.
func serial(t *testing.T, c *clustertest.Cluster, i int) int64 {
	t.Helper()
	conn := dialTLS(t, c, i)
	defer func() { _ = conn.Close() }()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.Int64()
}

func awaitSerial(c *clustertest.Cluster, t *testing.T, i int, want int64) {
	t.Helper()
	c.Await(fmt.Sprintf("certificate %d on %s", want, clustertest.ID(i)), func() string {
		if got := serial(t, c, i); got != want {
			return fmt.Sprintf("it shows %d", got)
		}
		return ""
	})
}

func replaceFile(t *testing.T, path string, parts ...string) {
	t.Helper()
	var all []byte
	for _, part := range parts {
		raw, err := os.ReadFile(part)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, raw...)
	}
	if err := os.WriteFile(path+".new", all, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}

func TestCertificateReload(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		ca, foreign := newTestCA(t), newTestCA(t)
		var read, refused atomic.Int64
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: func(_ int, o *cluster.Options) {
			o.TLS = ca.issue("n1", 100)
			o.Events.CertificatesRead = func(err error) {
				if err != nil {
					refused.Add(1)
					return
				}
				read.Add(1)
			}
		}})
		if got := serial(t, c, 0); got != 100 {
			t.Fatalf("serial %d, want 100", got)
		}
		ca.issue("n1", 101)
		awaitSerial(c, t, 0, 101)

		// The old certificate stays in effect if the new files are invalid, or if the other nodes would refuse the new certificate.
		cert := filepath.Join(ca.dir, "n1.pem")
		if err := os.WriteFile(cert, []byte("no certificate"), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Await("the broken file to be seen", func() string { return orMissing(refused.Load() >= 1) })
		other := foreign.issue("n1", 102)
		replaceFile(t, filepath.Join(ca.dir, "n1.key"), other.Key)
		replaceFile(t, cert, other.Cert)
		c.Await("the foreign certificate to be seen", func() string { return orMissing(refused.Load() >= 2) })
		if err := os.Remove(cert); err != nil {
			t.Fatal(err)
		}
		c.Await("the missing file to be seen", func() string { return orMissing(refused.Load() >= 3) })
		if got := serial(t, c, 0); got != 101 {
			t.Errorf("serial %d with broken files, want 101", got)
		}

		// An explicit reload takes effect at once, and may name other files.
		if err := c.Node(0).ReloadCertificates(*other); err != nil {
			t.Error(err)
		}
		if got := serial(t, c, 0); got != 102 {
			t.Errorf("serial %d, want 102", got)
		}
		if err := c.Node(0).ReloadCertificates(*ca.issue("n1", 103)); err != nil {
			t.Error(err)
		}
		if got := serial(t, c, 0); got != 103 || read.Load() < 3 {
			t.Errorf("serial %d, read %d times", got, read.Load())
		}
	})
}

func orMissing(there bool) string {
	if there {
		return ""
	}
	return "not yet"
}

// The CA can be replaced without an interruption in three steps: trust both CAs, replace the certificates, and trust only the
// new CA. After the last step, nodes with an old certificate are disconnected.
func TestCARotation(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		before, after := newTestCA(t), newTestCA(t)
		dir := t.TempDir()
		oldCA, newCA := filepath.Join(before.dir, "ca.pem"), filepath.Join(after.dir, "ca.pem")
		files := make([]*cluster.TLSFiles, 3)
		for i := range files {
			issued := before.issue(clustertest.ID(i), int64(i+1))
			files[i] = &cluster.TLSFiles{CA: filepath.Join(dir, clustertest.ID(i)+".ca"), Cert: issued.Cert, Key: issued.Key}
			replaceFile(t, files[i].CA, oldCA)
		}
		c := clustertest.Start(t, clustertest.Options{Adjust: func(i int, o *cluster.Options) { o.TLS = files[i] }})

		pair, err := tls.LoadX509KeyPair(before.issue("left behind", 50).Cert, filepath.Join(before.dir, "left behind.key"))
		if err != nil {
			t.Fatal(err)
		}
		left := dialTLS(t, c, 0, pair)
		defer func() { _ = left.Close() }()
		if _, err := left.Write([]byte("\x02" + http2Preface + "\x00\x00\x00\x04\x00\x00\x00\x00\x00")); err != nil {
			t.Fatal(err)
		}

		reload := func(i int) {
			t.Helper()
			if err := c.Node(i).ReloadCertificates(*files[i]); err != nil {
				t.Fatal(err)
			}
		}
		n := 0
		proposeAll := func() {
			t.Helper()
			for i := range 3 {
				n++
				mustPropose(t, c.Node(i), put("key", fmt.Sprint(n)))
				if got := mustRead(t, c.Node((i+1)%3), "key"); got != fmt.Sprint(n) {
					t.Errorf("read %q, want %d", got, n)
				}
			}
		}
		for i := range 3 {
			replaceFile(t, files[i].CA, oldCA, newCA)
			reload(i)
			proposeAll()
		}
		for i := range 3 {
			issued := after.issue(clustertest.ID(i), int64(i+11))
			files[i].Cert, files[i].Key = issued.Cert, issued.Key
			reload(i)
			awaitSerial(c, t, i, int64(i+11))
			proposeAll()
		}
		for i := range 3 {
			replaceFile(t, files[i].CA, newCA)
			reload(i)
			proposeAll()
		}
		// The node must close the connection that was opened with a certificate of the old CA. Responses may still arrive before the close, so
		// read until an error.
		if err := left.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
			t.Fatal(err)
		}
		var netErr net.Error
		for {
			_, err := left.Read(make([]byte, 4096))
			if errors.As(err, &netErr) && netErr.Timeout() {
				t.Error("a connection of the old authority was left open")
			}
			if err != nil {
				break
			}
		}
		// A node also refuses to load a certificate of the old CA as its own.
		late := before.issue("n1", 60)
		late.CA = files[0].CA
		if err := c.Node(0).ReloadCertificates(*late); err == nil || !strings.Contains(err.Error(), files[0].CA) {
			t.Errorf("got %v", err)
		}
	})
}

func TestInvalidCertificates(t *testing.T) {
	t.Parallel()
	ca, foreign := newTestCA(t), newTestCA(t)
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}
	foreignNode := foreign.issue("n1", 7)
	foreignNode.CA = filepath.Join(ca.dir, "ca.pem")
	mixed := *ca.issue("n1", 8)
	mixed.Key = ca.issue("n2", 9).Key
	broken := *ca.issue("n3", 10)
	broken.CA = filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(broken.CA, bytes.Repeat([]byte("x"), 100), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		files *cluster.TLSFiles
		says  string
	}{
		"another authority's": {foreignNode, "no CA in"},
		"an expired one":      {ca.issueLike("late", &x509.Certificate{SerialNumber: big.NewInt(3), NotAfter: time.Now().Add(-time.Hour), ExtKeyUsage: both}), "floeberg cert node --renew"},
		"one for servers only": {ca.issueLike("server", &x509.Certificate{
			SerialNumber: big.NewInt(4), NotAfter: time.Now().Add(time.Hour), ExtKeyUsage: both[1:],
		}), "for servers and for clients"},
		"another key":      {&mixed, "n1.pem"},
		"no authority":     {&broken, "holds no certificate"},
		"no such file":     {&cluster.TLSFiles{CA: mixed.CA, Cert: mixed.Cert, Key: "/nonexistent/key"}, "/nonexistent/key"},
		"no such bundle":   {&cluster.TLSFiles{CA: "/nonexistent/ca", Cert: mixed.Cert, Key: ca.issue("n1", 8).Key}, "/nonexistent/ca"},
		"a key as a chain": {&cluster.TLSFiles{CA: mixed.CA, Cert: mixed.Key, Key: mixed.Key}, "n2.key"},
	} {
		t.Run(name, func(t *testing.T) {
			c := clustertest.Start(t, clustertest.Options{Nodes: 1, Stopped: true, Adjust: func(_ int, o *cluster.Options) { o.TLS = tc.files }})
			err := c.TryStartNode(0)
			if err == nil || !strings.Contains(err.Error(), tc.says) || strings.Contains(err.Error(), "\n") {
				t.Errorf("got %v, want %q", err, tc.says)
			}
		})
	}
}

func TestCertificateWarnings(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		ca := newTestCA(t)
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: func(_ int, o *cluster.Options) { o.TLS = ca.issue("n1", 5) }})
		got := c.Node(0).Certificates()
		if len(got) != 2 || got[0].Use != cluster.CertificateNode || got[0].Subject != "CN=n1" || got[1].Use != cluster.CertificateCA || got[1].Subject != "CN=cluster CA" {
			t.Fatalf("%+v", got)
		}
		identified(c)
		// The test certificates expire within an hour, so the overview warns about them.
		overview, err := c.Node(0).Overview(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if w := overview.Warnings; len(w) != 2 || !strings.HasPrefix(w[0], "n1: the certificate of this node expires") {
			t.Errorf("warnings %q", w)
		}
		const days = 24 * time.Hour
		for before, want := range map[time.Duration]string{
			31 * days: "", 29*days + time.Hour: "in 29 days", time.Hour: "in 0 days", 0: "has expired", -5 * days: "has expired",
		} {
			text := got[0].Warning(got[0].Expires.Add(-before))
			if (want == "") != (text == "") || !strings.Contains(text, want) {
				t.Errorf("%s before the end: %q, want %q", before, text, want)
			}
		}
	})
}
