package cluster

import (
	"context"
	"errors"
	"io"
	"log/slog"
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

// callServer serves the calls of other nodes.
type callServer struct {
	server *http.Server
	done   chan struct{}
}

func (n *Node) serveCalls() *callServer {
	check := &callCheck{clusterID: n.ClusterID, logger: n.logger, tracer: n.opts.Tracer}
	mux := http.NewServeMux()
	handle(check, mux, pathBelonging, func() *BelongingRequest { return new(BelongingRequest) }, n.memberCheck.answerMember)
	handle(check, mux, pathHello, func() *HelloRequest { return new(HelloRequest) }, n.joining.answerHello)
	handle(check, mux, pathKeyring, func() *KeyringRequest { return new(KeyringRequest) }, n.answerKeyring)
	handle(check, mux, pathPropose, func() *ProposeRequest { return new(ProposeRequest) }, n.answerPropose)
	handle(check, mux, pathReadIndex, func() *ReadIndexRequest { return new(ReadIndexRequest) }, n.answerReadIndex)
	handle(check, mux, pathMembership, func() *MembershipRequest { return new(MembershipRequest) }, n.answerMembership)
	handle(check, mux, pathOverview, func() *OverviewRequest { return new(OverviewRequest) }, n.answerOverview)
	handle(check, mux, pathStatus, func() *StatusRequest { return new(StatusRequest) }, n.answerStatus)
	handle(check, mux, pathService, func() *ServiceRequest { return new(ServiceRequest) }, n.answerService)
	handle(check, mux, pathVerify, func() *VerifyRequest { return new(VerifyRequest) }, n.answerVerify)
	handle(check, mux, pathCondemn, func() *CondemnRequest { return new(CondemnRequest) }, n.answerStop)
	s := &callServer{
		server: &http.Server{
			Handler:           mux,
			Protocols:         callProtocols(),
			ReadHeaderTimeout: readHeaderTimeout,
			HTTP2: &http.HTTP2Config{
				MaxConcurrentStreams: maxStreams,
				SendPingTimeout:      pingAfter, PingTimeout: pingTimeout,
			},
			ErrorLog: logging.NewStandard(n.opts.Logger, "calls"),
		},
		done: make(chan struct{}),
	}
	go func() {
		defer close(s.done)
		if err := s.server.Serve(n.port.call); err != nil && !errors.Is(err, http.ErrServerClosed) {
			n.logger.Debug("serving node-to-node calls ended", "error", err)
		}
	}()
	return s
}

func (s *callServer) close() {
	_ = s.server.Close() // the port closes the connections as well
	<-s.done
}

// callCheck refuses calls of nodes that belong to another cluster.
type callCheck struct {
	clusterID func() string
	logger    *slog.Logger
	tracer    *trace.Tracer
}

// handle registers one call. Request and response are protobuf.
func handle[In, Out proto.Message](c *callCheck, mux *http.ServeMux, path string, fresh func() In, answer func(context.Context, In) (Out, error)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		own, theirs := c.clusterID(), r.Header.Get(headerCluster)
		if own != "" && theirs != "" && own != theirs {
			http.Error(w, "this node belongs to cluster "+own, http.StatusMisdirectedRequest)
			return
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxCallBytes))
		if err != nil {
			http.Error(w, "unreadable body", http.StatusBadRequest)
			return
		}
		in := fresh()
		if err := proto.Unmarshal(body, in); err != nil {
			http.Error(w, "malformed message", http.StatusBadRequest)
			return
		}
		ctx := r.Context()
		if parent := r.Header.Get(trace.ParentHeader); parent != "" {
			span := c.tracer.Begin(path, parent)
			defer span.End()
			ctx = trace.With(ctx, &trace.Request{Span: span})
		}
		out, err := answer(ctx, in)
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
			c.logger.Debug("response to a call not delivered", "call", path, "error", err)
		}
	})
}

// within bounds the work for a call by the time that the caller still waits.
func within(ctx context.Context, timeoutMs uint64) (context.Context, context.CancelFunc) {
	timeout := maxCallTime
	if timeoutMs > 0 && timeoutMs < uint64(maxCallTime.Milliseconds()) {
		timeout = time.Duration(timeoutMs) * time.Millisecond
	}
	return context.WithTimeout(ctx, timeout)
}

// remainingMs returns the time to a context's deadline; 0 if it has none.
func remainingMs(ctx context.Context) uint64 {
	deadline, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return uint64(max(time.Until(deadline).Milliseconds(), 1))
}
