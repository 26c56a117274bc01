package hive_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// peer starts a server that handles the first call of each connection with the given function, and returns its URL.
func peer(t *testing.T, serve func(conn net.Conn, reply thrift.Message)) string {
	t.Helper()
	listener, err := net.Listen("tcp", port.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			if call, err := thrift.Read(bufio.NewReader(conn)); err == nil {
				serve(conn, thrift.Message{Kind: thrift.Reply, Method: call.Method, Sequence: call.Sequence})
			}
			conn.Close()
		}
	}()
	return "thrift://" + listener.Addr().String()
}

func says(text string) func(net.Conn, thrift.Message) {
	return func(conn net.Conn, _ thrift.Message) { _, _ = io.WriteString(conn, text) }
}

// repeats returns a handler that begins a reply, and then repeats a text until the client disconnects.
func repeats(text string) func(net.Conn, thrift.Message) {
	return func(conn net.Conn, reply thrift.Message) {
		begin := reply.Encode()
		for _, err := conn.Write(begin[:len(begin)-1]); err == nil; {
			_, err = io.WriteString(conn, text)
		}
	}
}

func TestOtherPeers(t *testing.T) {
	t.Parallel()
	web := func(start func(*httptest.Server)) string {
		server := httptest.NewUnstartedServer(http.NotFoundHandler())
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		start(server)
		t.Cleanup(server.Close)
		return "thrift://" + server.Listener.Addr().String()
	}
	for name, test := range map[string]struct {
		url  string
		want []string
	}{
		"HTTP":    {web((*httptest.Server).Start), []string{"responded in HTTP", "--list"}},
		"TLS":     {web((*httptest.Server).StartTLS), []string{"needs TLS", "--list"}},
		"SASL":    {peer(t, says("\x04\x00\x00\x00\x13Invalid status -128")), []string{"SASL, such as Kerberos", "--list"}},
		"SSH":     {peer(t, says("SSH-2.0-OpenSSH_9.2\r\n")), []string{`"SSH-2.0-OpenSSH_9.2\r\n", which is not Thrift`}},
		"compact": {peer(t, says("\x82\x41\x01")), []string{"compact protocol", "--list"}},
		"framed":  {peer(t, says("\x00\x00\x00\x20\x80\x01\x00\x02")), []string{"framed transport", "--list"}},
		"closing": {peer(t, says("")), []string{"closed the connection without a response", "frames", "--list"}},
		"cut":     {peer(t, says("\x80\x01\x00\x02\x00\x00")), []string{"in the middle of its response"}},
		"a byte":  {peer(t, says("\x80")), []string{"in the middle of its response"}},
		"endless": {peer(t, repeats("\x0b\x00\x01\x00\x10\x00\x00"+strings.Repeat("x", 1<<20))), []string{"longer than 64 MiB"}},
		"nested":  {peer(t, repeats("\x0c\x00\x01")), []string{"nested more than"}},
		"echo": {peer(t, func(conn net.Conn, reply thrift.Message) {
			reply.Kind = thrift.Call
			_, _ = conn.Write(reply.Encode())
		}), []string{"a message that is not the response"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := connect(t, test.url, "", 0).Databases(t.Context())
			wantError(t, err, append(test.want, strings.TrimPrefix(test.url, "thrift://"))...)
			if IsRefusal(err) {
				t.Error("the error lets the import go on")
			}
		})
	}
}

func TestSilentPeers(t *testing.T) {
	t.Parallel()
	for _, begin := range []string{"", "\x80\x01\x00\x02"} {
		url := peer(t, func(conn net.Conn, _ thrift.Message) {
			_, _ = io.WriteString(conn, begin)
			_, _ = io.Copy(io.Discard, conn)
		})
		_, err := connect(t, url, "", 300*time.Millisecond).Databases(t.Context())
		if err == nil || !strings.Contains(err.Error(), "i/o timeout") { // a busy machine may not even connect
			wantError(t, err, "did not", "within 300ms")
		}
	}
}

func TestAnotherService(t *testing.T) {
	t.Parallel()
	m := hivetest.Start(t)
	m.Set(hivetest.Settings{Unknown: []string{"get_database", "get_all_databases"}})
	_, err := connect(t, m.URL, "", 0).Databases(t.Context())
	wantError(t, err, "HiveServer2")
}

func TestInterruptedCall(t *testing.T) {
	t.Parallel()
	m := hivetest.Start(t)
	ctx, cancel := context.WithCancel(t.Context())
	m.Before(func(method string) {
		if method == "get_all_databases" {
			cancel()
			<-t.Context().Done()
		}
	})
	if _, err := connect(t, m.URL, "", time.Hour).Databases(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
