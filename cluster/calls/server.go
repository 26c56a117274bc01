package calls

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster/internal/logging"
	"github.com/floeberg/floeberg/internal/base/trace"
)

const (
	maxStreams        = 1000
	readHeaderTimeout = 10 * time.Second
	// maxCallTime bounds the work for one call if the caller gives no shorter time.
	maxCallTime = 2 * time.Minute
)

// Server handles the calls of other nodes. It refuses those of nodes that belong to another cluster.
type Server struct {
	// CalledBy is invoked for each call from a node of another cluster. It reports whether this cluster was recovered from that other cluster.
	// Set the field before Start.
	CalledBy func(clusterID, host string) (predecessor bool)

	clusterID func() string
	logger    *slog.Logger
	tracer    *trace.Tracer
	mux       *http.ServeMux
	server    *http.Server
	done      chan struct{}
}

// NewServer returns a server without handlers. clusterID returns "" until the node knows its cluster.
func NewServer(clusterID func() string, logger *slog.Logger, tracer *trace.Tracer) *Server {
	mux := http.NewServeMux()
	return &Server{
		clusterID: clusterID, logger: logger.With("component", "cluster"), tracer: tracer, mux: mux, done: make(chan struct{}),
		server: &http.Server{
			Handler:           mux,
			Protocols:         callProtocols(),
			ReadHeaderTimeout: readHeaderTimeout,
			HTTP2: &http.HTTP2Config{
				MaxConcurrentStreams: maxStreams,
				SendPingTimeout:      pingAfter, PingTimeout: pingTimeout,
			},
			ErrorLog: logging.NewStandard(logger, "calls"),
		},
	}
}

// Start serves calls in the background until Close.
func (s *Server) Start(streams net.Listener) {
	go func() {
		defer close(s.done)
		if err := s.server.Serve(streams); err != nil && !errors.Is(err, http.ErrServerClosed) {
			s.logger.Debug("serving node-to-node calls ended", "error", err)
		}
	}()
}

// Close stops a server that was started.
func (s *Server) Close() {
	_ = s.server.Close() // the port closes the connections as well
	<-s.done
}

// Handle registers the handler for a path. Request and response are protobuf messages.
func Handle[T any, In interface {
	*T
	proto.Message
}, Out proto.Message](s *Server, path string, handle func(context.Context, In) (Out, error)) {
	s.mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		own, theirs := s.clusterID(), r.Header.Get(headerCluster)
		if own != "" && theirs != "" && own != theirs {
			if host, _, _ := net.SplitHostPort(r.RemoteAddr); s.CalledBy != nil && s.CalledBy(theirs, cmp.Or(host, r.RemoteAddr)) {
				w.Header().Set(headerSuccessor, own)
			}
			http.Error(w, "this node belongs to cluster "+own, http.StatusMisdirectedRequest)
			return
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxCallBytes))
		if err != nil {
			http.Error(w, "unreadable body", http.StatusBadRequest)
			return
		}
		in := In(new(T))
		if err := proto.Unmarshal(body, in); err != nil {
			http.Error(w, "malformed message", http.StatusBadRequest)
			return
		}
		ctx := r.Context()
		if theirs == "" {
			ctx = context.WithValue(ctx, noClusterKey{}, true)
		}
		if parent := r.Header.Get(trace.ParentHeader); parent != "" {
			span := s.tracer.Begin(path, parent)
			defer span.End()
			ctx = trace.With(ctx, &trace.Request{Span: span})
		}
		out, err := handle(ctx, in)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		data, err := proto.Marshal(out)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", contentType)
		if _, err := w.Write(data); err != nil {
			s.logger.Debug("response to a call not delivered", "call", path, "error", err)
		}
	})
}

type noClusterKey struct{}

// MayBeForeign reports whether the calling node has sent no cluster id. Such a node does not know its cluster's id yet, and so may belong to
// another cluster.
func MayBeForeign(ctx context.Context) bool { return ctx.Value(noClusterKey{}) != nil }

// Within returns a context that expires after timeoutMs, which is the time that the calling node has left. If timeoutMs is 0 or
// exceeds maxCallTime, the context expires after maxCallTime.
func Within(ctx context.Context, timeoutMs uint64) (context.Context, context.CancelFunc) {
	timeout := maxCallTime
	if timeoutMs > 0 && timeoutMs < uint64(maxCallTime.Milliseconds()) {
		timeout = time.Duration(timeoutMs) * time.Millisecond
	}
	return context.WithTimeout(ctx, timeout)
}

// RemainingMs returns the time to a context's deadline; 0 if it has none.
func RemainingMs(ctx context.Context) uint64 {
	deadline, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return uint64(max(time.Until(deadline).Milliseconds(), 1))
}
