package listener

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/port"
)

// If a joined response can't be sent, the client must not get the next response in its place.
func TestFailedJoinEndsTheConnection(t *testing.T) {
	t.Parallel()
	s := newServer(t, port.Address(t), false)
	failure := make(chan error, 1)
	s.Handle(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/late" {
			return
		}
		w.Header().Set("Content-Length", "10000")
		failure <- JoinWrites(w, r, func() error {
			_, err := w.Write(make([]byte, 10_000))
			return errors.Join(err, http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0)))
		})
	}))
	conn, err := net.DialTimeout("tcp", s.Addr(), time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := fmt.Fprint(conn, "GET /late HTTP/1.1\r\nHost: n1\r\n\r\nGET /next HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if got, _ := io.ReadAll(conn); len(got) > 0 {
		t.Errorf("the client got %.100q", got)
	}
	if err := <-failure; !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the handler got %v", err)
	}
}
