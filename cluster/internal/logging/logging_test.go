package logging

import (
	"errors"
	"log/slog"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestRepeatedWarningsAreDropped(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	l := NewRaft(slog.New(slog.NewTextHandler(&out, nil)))
	for range 50 {
		l.Error("failed to heartbeat to", "peer", "a", "error", errors.New("refused"))
		l.Error("failed to heartbeat to", "peer", "b", "error", errors.New("refused"))
		l.Info("entering follower state", "follower", hclog.Fmt("%v", "x"))
		l.Warn("no known peers, aborting election")
	}
	if lines := strings.Count(out.String(), "\n"); lines != 2 {
		t.Errorf("%d lines:\n%s", lines, out.String())
	}
	w := NewStandard(slog.New(slog.NewTextHandler(&out, nil)), "gossip")
	out.Reset()
	w.Print("[WARN] memberlist: Was able to connect to n1 over TCP but UDP probes failed")
	w.Print("[DEBUG] memberlist: nothing of interest")
	if got := out.String(); !strings.Contains(got, "level=WARN") || strings.Count(got, "\n") != 1 {
		t.Errorf("memberlist's lines became %q", got)
	}
}

// Expected warnings, such as those about a gracefully stopped node, are logged at the debug level. All others keep their level.
func TestExpectedWarningsAreDebug(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	l := NewRaft(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug})))
	l.MayBeAbsent = func(node string) bool { return node == "n1" || node == "10.0.0.1:8182" }
	refused := errors.New("refused")
	for _, tc := range []struct {
		msg      string
		args     []any
		expected bool
	}{
		{"failed to appendEntries to", []any{"peer", raft.Server{ID: "n1"}, "error", refused}, true},
		{"failed to appendEntries to", []any{"peer", raft.Server{ID: "n2"}, "error", refused}, false},
		{"failed to heartbeat to", []any{"peer", raft.ServerAddress("10.0.0.1:8182"), "error", refused}, true},
		{"failed to heartbeat to", []any{"peer", raft.ServerAddress("10.0.0.2:8182"), "error", refused}, false},
		{"failed to contact", []any{"server-id", raft.ServerID("n1")}, true},
		{"failed to contact", []any{"server-id", raft.ServerID("n2")}, false},
		{"heartbeat timeout reached, starting election", []any{"last-leader-id", raft.ServerID("")}, true},
		{"heartbeat timeout reached, starting election", []any{"last-leader-id", raft.ServerID("n2")}, false},
		{"failed to get previous log", []any{"error", raft.ErrLogNotFound}, true},
		{"failed to get previous log", []any{"error", syscall.ENOSPC}, false},
		{"failed to decode incoming command", []any{"error", raft.ErrTransportShutdown}, true},
		{"failed to decode incoming command", []any{"error", errors.New("msgpack: invalid")}, false},
		{"failed to contact quorum of nodes, stepping down", nil, false},
	} {
		out.Reset()
		l.Error(tc.msg, tc.args...)
		if got := strings.Contains(out.String(), "level=DEBUG"); out.Len() == 0 || got != tc.expected {
			t.Errorf("%s %v: %q", tc.msg, tc.args, out.String())
		}
	}
}
