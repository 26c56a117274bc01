package audit

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

// Syslog sends lines to a collector according to RFC 5424. Over UDP, it sends one datagram for each line. Over TCP, TLS (RFC
// 5425) and unix streams, it separates the messages by prefixing each with its length (RFC 6587).
type Syslog struct {
	network, address string
	now              func() time.Time
	host             string
	// certificate is the client certificate, if any. The field files holds the paths of the certificate's files.
	certificate *tls.Certificate
	files       tlsfiles.Files

	conn net.Conn
	// sent holds the last lines written to a stream, and sentAt is the time of that write. The collector may not have received these lines.
	sent   []byte
	sentAt time.Time
}

const (
	syslogTimeout = 5 * time.Second
	// refusalDelay is how long a collector may take to check a client certificate.
	refusalDelay = 100 * time.Millisecond
	maxDatagram  = 60 << 10
	maxSent      = 256 << 10
	// syslogPriority is facility 13, "log audit", at severity 6, informational.
	syslogPriority = 13*8 + 6
)

// ParseSyslog parses the URL of a collector: syslog://HOST[:PORT] for UDP, syslog+tcp://HOST[:PORT], syslog+tls://HOST[:PORT], or
// syslog+unix:///PATH for a local socket. The result network is "tls", or a network name as in package net.
func ParseSyslog(text string) (network, address string, err error) {
	u, err := url.Parse(text)
	if err != nil || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return "", "", errBadSyslog
	}
	port := cmp.Or(u.Port(), "514")
	switch u.Scheme {
	case "syslog", "syslog+udp":
		network = "udp"
	case "syslog+tcp":
		network = "tcp"
	case "syslog+tls":
		network, port = "tls", cmp.Or(u.Port(), "6514")
	case "syslog+unix":
		if u.Host != "" || u.Path == "" {
			return "", "", errBadSyslog
		}
		return "unix", u.Path, nil
	default:
		return "", "", errBadSyslog
	}
	if u.Hostname() == "" || u.Path != "" && u.Path != "/" {
		return "", "", errBadSyslog
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", "", errBadSyslog
	}
	return network, net.JoinHostPort(u.Hostname(), port), nil
}

var errBadSyslog = errors.New("expected syslog://HOST:PORT, syslog+tcp://HOST:PORT, syslog+tls://HOST:PORT or syslog+unix:///PATH")

// NewSyslog returns a sink for a collector. It connects at the first write, so that a collector that is down does not keep a node
// from starting. If the collector requests a client certificate, the sink sends the certificate from the parameter files, if there
// is one.
func NewSyslog(text string, files tlsfiles.Files, now func() time.Time) (*Syslog, error) {
	network, address, err := ParseSyslog(text)
	if err != nil {
		return nil, err
	}
	host, err := os.Hostname()
	if err != nil || host == "" {
		host = "-"
	}
	s := &Syslog{network: network, address: address, now: now, host: headerText(host), certificate: &tls.Certificate{}, files: files}
	if files.IsSet() {
		s.certificate, err = files.ReadPair()
	}
	return s, err
}

// headerText returns text in the form that a message's header allows.
func headerText(text string) string {
	return strings.Map(func(r rune) rune {
		if r <= ' ' || r >= 0x7F {
			return '_'
		}
		return r
	}, text[:min(len(text), 255)])
}

// Name implements Sink.
func (s *Syslog) Name() string { return "syslog" }

// Write implements Sink. On a new connection, it first resends the lines that the previous connection may have lost. So a
// collector may receive a line twice, but never a partial line.
func (s *Syslog) Write(lines []byte) error {
	if err := s.checkStream(); err != nil {
		return errors.Join(err, s.Close())
	}
	unsent := lines
	if s.conn == nil {
		if err := s.dial(); err != nil {
			return err
		}
		unsent = slices.Concat(s.sent, lines)
	}
	if err := s.conn.SetWriteDeadline(time.Now().Add(syslogTimeout)); err != nil {
		return errors.Join(err, s.Close())
	}
	var framed []byte
	for line := range bytes.Lines(unsent) {
		message := s.message(bytes.TrimSuffix(line, []byte("\n")))
		if s.datagrams() {
			// Truncate the message, because a datagram that is too long for the network would fail on every retry.
			message = message[:min(len(message), maxDatagram)]
			if _, err := s.conn.Write(message); err != nil {
				return errors.Join(err, s.Close())
			}
			continue
		}
		framed = append(strconv.AppendInt(framed, int64(len(message)), 10), ' ')
		framed = append(framed, message...)
	}
	if len(framed) == 0 {
		return nil
	}
	if _, err := s.conn.Write(framed); err != nil {
		return errors.Join(err, s.Close())
	}
	s.sent, s.sentAt = append(s.sent, lines...), s.now()
	if over := len(s.sent) - maxSent; over > 0 {
		s.sent = s.sent[over+bytes.IndexByte(s.sent[over:], '\n')+1:]
	}
	return nil
}

// checkStream closes the connection if the collector has closed the other end. A write to such a connection would succeed, but the lines would
// be lost.
func (s *Syslog) checkStream() error {
	if s.conn == nil || s.datagrams() {
		return nil
	}
	_ = s.conn.SetReadDeadline(time.Now().Add(time.Millisecond)) // if it fails, Read does
	_, err := s.conn.Read(make([]byte, 512))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	if errors.Is(err, io.EOF) {
		if s.now().Sub(s.sentAt) > syslogTimeout {
			s.sent = nil // the collector read everything before it closed the idle stream
		}
		_ = s.Close() // fails if TLS can't say goodbye
		return nil
	}
	return err
}

func (s *Syslog) datagrams() bool {
	network := s.conn.RemoteAddr().Network()
	return network == "udp" || network == "unixgram"
}

// message puts a syslog header before a line. The header has the current time, and the line has the time of the record.
func (s *Syslog) message(line []byte) []byte {
	out := fmt.Appendf(make([]byte, 0, len(line)+128), "<%d>1 %s %s floeberg %d audit - ",
		syslogPriority, s.now().UTC().Format("2006-01-02T15:04:05.000000Z"), s.host, os.Getpid())
	return append(out, line...)
}

func (s *Syslog) dial() error {
	dial, networks := (&net.Dialer{Timeout: syslogTimeout}).Dial, []string{s.network}
	switch s.network {
	case "unix": // most local sockets accept datagrams
		networks = []string{"unixgram", "unix"}
	case "tls":
		dial, networks = s.dialTLS, []string{"tcp"}
	}
	var errs []error
	for _, network := range networks {
		conn, err := dial(network, s.address)
		if err == nil {
			s.conn = conn
			return nil
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// dialTLS connects to a collector and presents the client certificate if the collector requests one.
func (s *Syslog) dialTLS(network, address string) (net.Conn, error) {
	requested, begun := false, time.Now()
	dialer := &tls.Dialer{NetDialer: &net.Dialer{Timeout: syslogTimeout}, Config: &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			requested = true
			if renewed, err := s.files.ReadPair(); err == nil { // a failed renewal leaves the old one in force
				s.certificate = renewed
			}
			return s.certificate, nil
		},
	}}
	conn, err := dialer.Dial(network, address)
	if err == nil && requested {
		// In TLS 1.3, the collector refuses a client certificate only after the handshake. Wait briefly for such a refusal.
		// Otherwise the first write would succeed although its lines are lost.
		_ = conn.SetReadDeadline(time.Now().Add(time.Since(begun) + refusalDelay)) // if it fails, Read does
		if _, err = conn.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			return conn, nil
		}
		_ = conn.Close()
	}
	if err != nil && requested && !s.files.IsSet() {
		err = fmt.Errorf("the collector requests a client certificate: set --audit-tls-cert and --audit-tls-key: %w", err)
	}
	return conn, err
}

// Sync implements Sink. If the collector has closed the connection since the last write, Sync resends the last lines. Sync can't
// sync the collector's disk.
func (s *Syslog) Sync() error { return s.Write(nil) }

// Reopen implements Sink.
func (s *Syslog) Reopen() error { return s.Close() }

// Close implements Sink.
func (s *Syslog) Close() error {
	if s.conn == nil {
		return nil
	}
	err := s.conn.Close()
	s.conn = nil
	return err
}
