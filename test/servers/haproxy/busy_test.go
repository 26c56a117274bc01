//go:build engines

package haproxy_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/servers/haproxy"
)

// TestBusyNode sends request bodies to a node that is slow to read them. A large body fills the node's TCP receive window,
// and HAProxy's tcp-ut timeout would mistake that for a dead machine.
func TestBusyNode(t *testing.T) {
	t.Parallel()
	const busyFor = 5 * time.Second // the fault itself: longer than tcp-ut
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/ready" {
			return
		}
		time.Sleep(busyFor)
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer node.Close()
	address := node.Listener.Addr().String()
	proxy := haproxy.Start(t, [3]string{address, address, address})
	var requests sync.WaitGroup
	for _, size := range []int{32 << 10, 120 << 10, 8 << 20} {
		for _, chunked := range []bool{false, true} {
			req := request(t, proxy, http.MethodPost, "/v1/commit", make([]byte, size), false)
			if chunked {
				req.ContentLength = -1
			}
			requests.Go(func() {
				res, err := once.Do(req)
				if err != nil {
					t.Errorf("%d bytes, chunked %t: %v", size, chunked, err)
					return
				}
				res.Body.Close()
				if res.StatusCode != http.StatusOK {
					t.Errorf("%d bytes, chunked %t: %s", size, chunked, res.Status)
				}
			})
		}
	}
	requests.Wait()
}
