package hive

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"
	"unicode"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// greetingTimeout is the timeout for connecting, and also for the first call on a connection.
const greetingTimeout = 10 * time.Second

// useList is the advice that is appended to the errors about an unsupported metastore.
const useList = "export its tables with an SQL query, and import them with --list"

// connection is a connection to one server. It makes one call at a time.
type connection struct {
	net.Conn
	address  string
	reader   *bufio.Reader
	sequence int32
	greeted  bool
}

// connect opens a connection, and makes a test call to check that the server responds like a metastore.
func connect(ctx context.Context, address string, timeout time.Duration) (*connection, error) {
	socket, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("can't connect to the metastore %s: %w", address, err)
	}
	c := &connection{Conn: socket, address: address, reader: bufio.NewReader(socket)}
	// Field 99 contains line breaks, because an HTTP server at this address would not respond before the end of a line. A metastore
	// ignores the field.
	greeting := request{method: "get_database", args: thrift.Struct{1: thrift.Text("default"), 99: thrift.Text("\r\n\r\n")}}
	if _, err := c.call(ctx, greeting, timeout); err != nil && !IsRefusal(err) {
		c.Close()
		return nil, err
	}
	c.greeted = true
	return c, nil
}

// call returns the result of a request. After any error but a Refusal, the connection is unusable.
func (c *connection) call(ctx context.Context, r request, timeout time.Duration) (thrift.Value, error) {
	c.SetDeadline(time.Now().Add(timeout))
	stop := context.AfterFunc(ctx, func() { c.Close() })
	response, err := c.exchange(r, timeout)
	if !stop() {
		return thrift.Value{}, context.Cause(ctx)
	}
	if err == nil {
		if err := refusalIn(response, r); err != nil {
			return thrift.Value{}, err
		}
		if r.result == 0 || response.Body[0].Type == r.result {
			return response.Body[0], nil
		}
		err = fmt.Errorf("sent no result for %s; check that this is the port of a Hive metastore", r.method)
	}
	return thrift.Value{}, fmt.Errorf("the metastore %s %w", c.address, err)
}

// exchange sends a call and reads the response. Its error messages are incomplete sentences, such as "did not respond". The caller prefixes
// them with "the metastore ADDRESS".
func (c *connection) exchange(r request, timeout time.Duration) (response thrift.Message, err error) {
	c.sequence++
	if _, err = c.Write(thrift.Message{Kind: thrift.Call, Method: r.method, Sequence: c.sequence, Body: r.args}.Encode()); err == nil {
		_, err = c.reader.Peek(2)
	}
	begin, _ := c.reader.Peek(c.reader.Buffered())
	switch {
	case len(begin) > 0 && (err == nil || begin[0] != 0x80) && !thrift.Begins(begin):
		return response, otherProtocol(begin)
	case len(begin) == 0:
		return response, c.noResponse(r, err, timeout)
	}
	response, err = thrift.Read(c.reader)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = fmt.Errorf("did not finish its response to %s within %v", r.method, timeout)
	case isClosed(err):
		err = fmt.Errorf("closed the connection in the middle of its response to %s", r.method)
	case err != nil:
		err = fmt.Errorf("sent an invalid response to %s: %w", r.method, err)
	case response.Method != r.method || response.Sequence != c.sequence || response.Kind != thrift.Reply && response.Kind != thrift.Exception:
		err = fmt.Errorf("sent a message that is not the response to %s; check that this is the port of a Hive metastore", r.method)
	}
	return response, err
}

func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// noResponse returns a descriptive error for a call that failed before any byte of the response arrived.
func (c *connection) noResponse(r request, err error, timeout time.Duration) error {
	const check = "Check the port, which is 9083 by default. If the metastore needs Kerberos, TLS, frames or the compact protocol, " + useList
	late := errors.Is(err, os.ErrDeadlineExceeded)
	switch {
	case late && c.greeted:
		return fmt.Errorf("did not respond to %s within %v", r.method, timeout)
	case late:
		return fmt.Errorf("accepted the connection, but did not respond within %v. %s", timeout, check)
	case isClosed(err) && c.greeted:
		return fmt.Errorf("closed the connection without a response to %s; see its log", r.method)
	case isClosed(err):
		return errors.New("closed the connection without a response. " + check)
	}
	return fmt.Errorf("did not respond to %s: %w", r.method, err)
}

// otherProtocol names the protocol of a response by its first bytes.
func otherProtocol(begin []byte) error {
	const saslBad, saslError, tlsAlert, tlsHandshake, compact = 3, 4, 0x15, 0x16, 0x82
	switch first := begin[0]; {
	case bytes.HasPrefix(begin, []byte("HTTP/")), first == '<':
		return errors.New("responded in HTTP. Give the Thrift port, which is 9083 by default, or http:// for a REST catalog. If the metastore has only HTTP, " + useList)
	case first == tlsAlert, first == tlsHandshake:
		return errors.New("needs TLS, which the import does not support: " + useList)
	case first == saslBad, first == saslError:
		return errors.New("needs a login with SASL, such as Kerberos, or is a HiveServer2. Check the port, or " + useList)
	case first == compact:
		return errors.New("uses Thrift's compact protocol, which the import does not support: " + useList)
	case len(begin) > 4 && thrift.Begins(begin[4:]):
		return errors.New("uses Thrift's framed transport, which the import does not support: " + useList)
	}
	return fmt.Errorf("responded with %q, which is not Thrift. Check the port, which is 9083 by default, or %s", begin[:min(len(begin), 24)], useList)
}

// refusalIn returns the exception in a response, or nil.
func refusalIn(response thrift.Message, r request) error {
	const unknownMethod = 1
	refusal := func(message thrift.Value, cause error) error {
		return &Refusal{Message: fmt.Sprintf("the metastore refused %s: %s", r.method, firstLine(message.Text())), whole: message.Text(), cause: cause}
	}
	if response.Kind == thrift.Exception {
		if response.Body[2].Int() == unknownMethod {
			return refusal(response.Body[1], errUnknownMethod)
		}
		return refusal(response.Body[1], nil)
	}
	for id, exception := range response.Body {
		switch id {
		case 0:
		case r.notFound:
			return refusal(exception.Struct()[1], ErrNotFound)
		default:
			return refusal(exception.Struct()[1], nil)
		}
	}
	return nil
}

// firstLine cuts off Java's stack trace, and anything else after a control character.
func firstLine(message string) string {
	message = strings.TrimSpace(message)
	if end := strings.IndexFunc(message, unicode.IsControl); end >= 0 {
		message = message[:end]
	}
	return strings.ToValidUTF8(message[:min(len(message), 500)], "")
}
