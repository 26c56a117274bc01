package audit_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// header matches the header that RFC 5424 puts before a message: facility 13 at severity 6.
var header = regexp.MustCompile(`^<110>1 \d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z [!-~]+ floeberg \d+ audit - (\{.*\})$`)

// wantMessages checks that the messages are valid syslog messages whose records have consecutive numbers.
func wantMessages(t *testing.T, messages []string) {
	t.Helper()
	for i, m := range messages {
		found := header.FindStringSubmatch(m)
		if found == nil {
			t.Fatalf("%q is no message", m)
		}
		if line := parse(t, found[1]); line.Seq != uint64(i+1) {
			t.Errorf("message %d is record %d", i+1, line.Seq)
		}
	}
}

func syslog(t *testing.T, url string) audit.Sink {
	t.Helper()
	s, err := audit.NewSyslog(url, tlsfiles.Files{}, newClock().Now)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func ensure(t *testing.T, log *audit.Log, n int) {
	t.Helper()
	for range n {
		if err := log.AddBefore(t.Context(), audit.Record{Event: audit.Decision, Principal: "a\nb"}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSyslogByDatagrams(t *testing.T) {
	t.Parallel()
	for _, network := range []string{"udp", "unixgram"} {
		t.Run(network, func(t *testing.T) {
			t.Parallel()
			address := "127.0.0.1:0"
			if network == "unixgram" {
				address = filepath.Join(t.TempDir(), "log")
			}
			collector, err := net.ListenPacket(network, address)
			if err != nil {
				t.Fatal(err)
			}
			defer collector.Close()
			url := "syslog://" + collector.LocalAddr().String()
			if network == "unixgram" {
				url = "syslog+unix://" + address
			}
			log := open(t, audit.Options{Sinks: []audit.Sink{syslog(t, url)}, OnFailure: audit.Refuse})
			ensure(t, log, 3)
			var messages []string
			buf := make([]byte, 64<<10)
			for range 4 {
				n, _, err := collector.ReadFrom(buf)
				if err != nil {
					t.Fatal(err)
				}
				messages = append(messages, string(buf[:n]))
			}
			wantMessages(t, messages)
		})
	}
}

// accept returns the next connection to a collector.
func accept(t *testing.T, collector net.Listener) net.Conn {
	t.Helper()
	conn, err := collector.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(await.Timeout)); err != nil {
		t.Fatal(err)
	}
	return conn
}

// receive reads n messages from a stream.
func receive(t *testing.T, from io.Reader, n int) []string {
	t.Helper()
	in := bufio.NewReader(from)
	var messages []string
	for range n {
		length, err := in.ReadString(' ')
		if err != nil {
			t.Fatal(err)
		}
		n, err := strconv.Atoi(strings.TrimSuffix(length, " "))
		if err != nil {
			t.Fatal(err)
		}
		message := make([]byte, n)
		if _, err := io.ReadFull(in, message); err != nil {
			t.Fatal(err)
		}
		messages = append(messages, string(message))
	}
	return messages
}

// listen starts a collector on an address.
func listen(t *testing.T, address string) *net.TCPListener {
	t.Helper()
	collector, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = collector.Close() })
	tcp, _ := collector.(*net.TCPListener)
	if err := tcp.SetDeadline(time.Now().Add(await.Timeout)); err != nil {
		t.Fatal(err)
	}
	return tcp
}

func TestSyslogByStream(t *testing.T) {
	t.Parallel()
	collector := listen(t, "127.0.0.1:0")
	log := open(t, audit.Options{Sinks: []audit.Sink{syslog(t, "syslog+tcp://"+collector.Addr().String())}, OnFailure: audit.Refuse})
	ensure(t, log, 3)
	wantMessages(t, receive(t, accept(t, collector), 4))
}

// TestSyslogCollectorRestarts checks that a restarted collector receives all records: those that it had not read before
// the restart, and those written since.
func TestSyslogCollectorRestarts(t *testing.T) {
	t.Parallel()
	for name, read := range map[string]int{"all were read": 4, "none was read": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			restartCollector(t, "syslog+tcp", read, func(address string) net.Listener { return listen(t, address) })
		})
	}
}

// restartCollector restarts a syslog collector after it has read the given number of records, and checks that the new
// collector receives all records.
func restartCollector(t *testing.T, scheme string, read int, start func(address string) net.Listener) {
	t.Helper()
	number, err := port.Take()
	if err != nil {
		t.Fatal(err)
	}
	address := net.JoinHostPort("127.0.0.1", strconv.Itoa(number))
	collector := start(address)
	log := open(t, audit.Options{Sinks: []audit.Sink{syslog(t, scheme+"://"+address)}})
	ensure(t, log, 3)
	conn := accept(t, collector)
	receive(t, conn, read)
	if err := errors.Join(conn.Close(), collector.Close()); err != nil {
		t.Fatal(err)
	}
	collector = start(address)
	ensure(t, log, 3)
	// The sink resends the first four records, because the collector closed the connection soon after they were written.
	wantMessages(t, receive(t, accept(t, collector), 7))
	if err := log.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestSyslogOverTLS is not parallel, because it sets the CAs of the process.
func TestSyslogOverTLS(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(ca, text, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", ca)
	start := func(address string) net.Listener { return tls.NewListener(listen(t, address), server.TLS) }
	restartCollector(t, "syslog+tls", 4, start)

	collector := start("127.0.0.1:0")
	go func() {
		if conn, err := collector.Accept(); err == nil {
			_, _ = io.Copy(io.Discard, conn)
			_ = conn.Close()
		}
	}()
	_, number, err := net.SplitHostPort(collector.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if err := syslog(t, "syslog+tls://localhost:"+number).Write([]byte("1\n")); !errors.As(err, new(x509.HostnameError)) {
		t.Errorf("a certificate for another name: %v", err)
	}

	for version, name := range map[uint16]string{tls.VersionTLS12: "TLS 1.2", tls.VersionTLS13: "TLS 1.3"} {
		t.Run("a client certificate is required in "+name, func(t *testing.T) { requireCertificate(t, server, version) })
	}
}

// requireCertificate starts a collector that requires a client certificate. It sends a record once with a certificate and once without. The
// client reuses the collector's certificate.
func requireCertificate(t *testing.T, server *httptest.Server, version uint16) {
	config := server.TLS.Clone()
	config.MaxVersion, config.ClientAuth, config.ClientCAs = version, tls.RequireAnyClientCert, x509.NewCertPool()
	collector := tls.NewListener(listen(t, "127.0.0.1:0"), config)
	received := make(chan string, 1)
	go func() {
		for {
			conn, err := collector.Accept()
			if err != nil {
				return
			}
			if text, err := bufio.NewReader(conn).ReadString('}'); err == nil {
				received <- text
			}
			_ = conn.Close()
		}
	}()
	url := "syslog+tls://" + collector.Addr().String()
	without := syslog(t, url)
	if err := without.Write([]byte("{1}\n")); err == nil || !strings.Contains(err.Error(), "set --audit-tls-cert") {
		t.Errorf("without a certificate: %v", err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	files := tlsfiles.Files{Cert: filepath.Join(t.TempDir(), "cert"), Key: filepath.Join(t.TempDir(), "key")}
	for path, block := range map[string]*pem.Block{
		files.Cert: {Type: "CERTIFICATE", Bytes: server.Certificate().Raw}, files.Key: {Type: "PRIVATE KEY", Bytes: key},
	} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	with, err := audit.NewSyslog(url, files, newClock().Now)
	if err != nil {
		t.Fatal(err)
	}
	defer with.Close()
	if err := with.Write([]byte("{2}\n")); err != nil {
		t.Fatal(err)
	}
	if got := <-received; !strings.HasSuffix(got, " {2}") {
		t.Errorf("received %q", got)
	}
}

// TestSyslogIdleConnection checks that a collector that closes an idle connection gets no record
// twice.
func TestSyslogIdleConnection(t *testing.T) {
	t.Parallel()
	collector, c := listen(t, "127.0.0.1:0"), newClock()
	sink, err := audit.NewSyslog("syslog+tcp://"+collector.Addr().String(), tlsfiles.Files{}, c.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer sink.Close()
	if err := sink.Write([]byte("1\n2\n")); err != nil {
		t.Fatal(err)
	}
	conn := accept(t, collector)
	receive(t, conn, 2)
	c.advance(time.Minute)
	if err := conn.Close(); err != nil {
		t.Fatal(err)
	}
	await.True(t, "another connection", func() bool {
		if err := errors.Join(sink.Sync(), collector.SetDeadline(time.Now().Add(time.Millisecond))); err != nil {
			t.Fatal(err)
		}
		conn, err = collector.Accept()
		return err == nil
	})
	defer conn.Close()
	if err := sink.Write([]byte("3\n")); err != nil {
		t.Fatal(err)
	}
	if got := receive(t, conn, 1); !strings.HasSuffix(got[0], " 3") {
		t.Errorf("got %q", got)
	}
}

// A collector that starts late gets the queued records.
func TestSyslogThatComesLate(t *testing.T) {
	t.Parallel()
	address := filepath.Join(t.TempDir(), "log")
	log := open(t, audit.Options{Sinks: []audit.Sink{syslog(t, "syslog+unix://"+address)}, OnFailure: audit.Refuse})
	await.True(t, "the failure to be noticed", func() bool { return len(problems(log)) == 1 })
	if err := log.AddBefore(t.Context(), audit.Record{Event: audit.Decision}); err == nil {
		t.Error("a change is let through")
	}
	collector, err := net.ListenPacket("unixgram", address)
	if err != nil {
		t.Fatal(err)
	}
	defer collector.Close()
	await.True(t, "the sink to be well", func() bool { return len(problems(log)) == 0 })
	buf := make([]byte, 64<<10)
	var messages []string
	for range 2 {
		n, _, err := collector.ReadFrom(buf)
		if err != nil {
			t.Fatal(err)
		}
		messages = append(messages, string(buf[:n]))
	}
	wantMessages(t, messages)
}
