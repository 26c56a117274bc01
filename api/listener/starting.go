package listener

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/middleware"
)

// maxStartWait is how long a request waits for the node to start. Clients of a restarted node
// see a pause instead of an error.
const maxStartWait = 30 * time.Second

// startHandler responds to probes while the node starts. All other requests wait until the node has its handler.
type startHandler struct {
	node    string
	started chan struct{}
	handler atomic.Pointer[http.Handler] // set before started is closed
}

func newStartHandler(node string) *startHandler {
	return &startHandler{node: node, started: make(chan struct{})}
}

// serve passes all requests to h from now on.
func (s *startHandler) serve(h http.Handler) {
	if s.handler.Swap(&h) == nil {
		close(s.started)
	}
}

// ServeHTTP implements http.Handler.
func (s *startHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	select {
	case <-s.started:
		(*s.handler.Load()).ServeHTTP(w, r)
		return
	default:
	}
	switch path := strings.TrimSuffix(r.URL.Path, "/"); path {
	case "/health":
		s.respond(w, r, http.StatusOK, `{"status":"ok"}`)
		return
	case "/ready", "/metrics":
	default:
		timer := time.NewTimer(maxStartWait)
		defer timer.Stop()
		select {
		case <-s.started:
			(*s.handler.Load()).ServeHTTP(w, r)
			return
		case <-r.Context().Done():
		case <-timer.C:
		}
	}
	w.Header().Set("Retry-After", "2")
	s.respond(w, r, http.StatusServiceUnavailable,
		`{"error":{"message":"This node is starting","type":"ServiceUnavailableException","code":503}}`)
}

func (s *startHandler) respond(w http.ResponseWriter, r *http.Request, status int, body string) {
	middleware.SecureHeaders(w.Header(), r.TLS != nil)
	w.Header().Set("Floeberg-Node", s.node)
	w.Header().Set(middleware.RequestIDHeader, uuid.NewString())
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "private, no-cache")
	w.WriteHeader(status)
	if r.Method == http.MethodHead {
		return
	}
	_, _ = io.WriteString(w, body) // fails only if the client is gone
}
