package access_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// A node sends its audit records, before and after a restart, to a syslog collector that requires a client certificate.
// The collector's copy must pass verification. The test is not parallel, because it sets SSL_CERT_FILE for the node.
func TestAuditAtCollector(t *testing.T) {
	dir, address := t.TempDir(), port.Address(t)
	at := func(name ...string) string { return filepath.Join(append([]string{dir}, name...)...) }
	for _, args := range [][]string{
		{"ca", "--out", at("ca")}, {"node", "--ca", at("ca"), "--id", "n1", "--host", "127.0.0.1", "--out", at("n1")},
	} {
		if code, _, stderr := clitest.Command(t, append([]string{"cert"}, args...)...); code != clitest.ExitDone {
			t.Fatal(stderr)
		}
	}
	t.Setenv("SSL_CERT_FILE", at("ca", "ca.crt"))
	collected := collect(t, address, at("ca", "ca.crt"), at("n1", "node.crt"), at("n1", "node.key"))

	for process := range 2 {
		http := port.Address(t)
		p := clitest.Launch(t, "serve", "--data-dir", at("data"), "--http-listen", http, "--cluster-listen", "127.0.0.1:0", "--gossip-listen", "127.0.0.1:0",
			"--audit-log", at("audit.jsonl")+",syslog+tls://"+address, "--audit-tls-cert", at("n1", "node.crt"), "--audit-tls-key", at("n1", "node.key"))
		await.True(t, "a change", func() bool {
			code, _ := clitest.Request(t, clitest.AdminKey, "POST", "http://"+http+"/v1/default/namespaces", fmt.Sprintf(`{"namespace":["n%d"]}`, process))
			return code == 200
		})
		if err := p.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if code := p.AwaitExit(t); code != clitest.ExitDone {
			t.Fatalf("exit code %d", code)
		}
		await.True(t, "the last record", func() bool { return strings.Count(collected.String(), `"event":"end"`) == process+1 })
	}

	lines := strings.SplitAfter(collected.String(), "\n")
	for name, tc := range map[string]struct {
		removed, code int
		says          string
	}{
		"whole":           {0, clitest.ExitDone, "nothing removed"},
		"without a line":  {1, clitest.ExitFailed, "are missing"},
		"without the end": {strings.Count(collected.String()[:strings.Index(collected.String(), `"event":"end"`)], "\n"), clitest.ExitFailed, "records between"},
	} {
		text := lines
		if tc.removed > 0 {
			text = append(append([]string{}, lines[:tc.removed]...), lines[tc.removed+1:]...)
		}
		if err := os.WriteFile(at("copy"), []byte(strings.Join(text, "")), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, stdout, stderr := clitest.Command(t, "audit", "verify", "--offline", at("copy")); code != tc.code || !strings.Contains(stdout, tc.says) {
			t.Errorf("%s: exit code %d\n%s%s", name, code, stdout, stderr)
		}
	}
}

// collect starts a collector that requires a client certificate. The returned buffer gets one line for each message.
func collect(t *testing.T, address, ca, cert, key string) *output.Buffer {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(ca)
	if err != nil {
		t.Fatal(err)
	}
	caPool := x509.NewCertPool()
	caPool.AppendCertsFromPEM(text)
	collector, err := tls.Listen("tcp", address, &tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: caPool,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = collector.Close() })
	received := &output.Buffer{}
	go func() {
		for {
			conn, err := collector.Accept()
			if err != nil {
				return
			}
			receive(conn, received)
		}
	}()
	return received
}

// receive copies the text of messages until the connection ends.
func receive(conn net.Conn, to io.Writer) {
	defer conn.Close()
	in := bufio.NewReader(conn)
	for {
		var length int
		if _, err := fmt.Fscanf(in, "%d ", &length); err != nil {
			return
		}
		message := make([]byte, length)
		if _, err := io.ReadFull(in, message); err != nil {
			return
		}
		_, text, _ := strings.Cut(string(message), " audit - ")
		fmt.Fprintln(to, text)
	}
}
