package client_test

import (
	"bufio"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
)

// TestUnsure checks that the client sets Unsure if a node dies after it received a write, even if that node then refuses
// the next connection. The node may have applied the write, so an error from the next node is not the final outcome.
func TestUnsure(t *testing.T) {
	t.Parallel()
	next := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(next.Close)
	for method, body := range map[string]any{http.MethodPost: client.Object{"a": 1}, http.MethodDelete: nil} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			c := client.New(client.Options{URLs: []string{dying(t), next.URL}})
			for i, want := range []client.Response{{Status: http.StatusNoContent, Attempts: 1}, {Status: http.StatusServiceUnavailable, Attempts: 2, Unsure: true}} {
				got, err := c.DoAt(t.Context(), 0, client.Request{Method: method, Path: "/", Body: body})
				if err != nil {
					t.Fatal(err)
				}
				if got.Status != want.Status || got.Attempts != want.Attempts || got.Unsure != want.Unsure {
					t.Errorf("request %d: got %s after %d attempts, unsure: %v", i, got, got.Attempts, got.Unsure)
				}
			}
			// The first node's address now refuses connections. The request never reaches that node, so Unsure must be false.
			got, err := c.DoAt(t.Context(), 0, client.Request{Method: method, Path: "/", Body: body})
			if err != nil {
				t.Fatal(err)
			}
			if got.Attempts != 2 || got.Unsure {
				t.Errorf("a dead node: %d attempts, unsure: %v", got.Attempts, got.Unsure)
			}
		})
	}
}

// dying returns the address of a node that responds to one request, reads another on the same connection, and closes everything.
func dying(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		in := bufio.NewReader(conn)
		read := func() {
			req, err := http.ReadRequest(in)
			if err == nil {
				_, err = req.Body.Read(make([]byte, 1024))
			}
			if err != nil && err.Error() != "EOF" {
				t.Error(err)
			}
		}
		read()
		if _, err := conn.Write([]byte("HTTP/1.1 204 No Content\r\n\r\n")); err != nil {
			t.Error(err)
		}
		read()
		if err := listener.Close(); err != nil {
			t.Error(err)
		}
	}()
	return "http://" + listener.Addr().String()
}
