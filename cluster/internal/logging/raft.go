// Package logging writes the log lines of raft, memberlist and net/http to slog. It lowers the level of harmless lines, and
// drops repeated warnings.
package logging

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// routine lists the warnings that raft logs for normal steps of its protocol.
var routine = map[string]bool{
	// Raft logs these on a new or removed node.
	"no known peers, aborting election":                   true,
	"not part of stable configuration, aborting election": true,
	"heartbeat timeout reached, not part of a stable configuration or a non-voter, not triggering a leader election": true,
	// Raft logs these while a follower gets the entries that it missed.
	"appendEntries rejected, sending older logs": true,
	"previous log term mis-match":                true,
	"clearing log suffix":                        true,
	// Raft logs these during an election. The node logs the election's result itself.
	"new leader elected, stepping down":                          true,
	"peer has newer term, stopping replication":                  true,
	"duplicate requestVote from":                                 true,
	"rejecting vote request since we have a leader":              true,
	"rejecting vote request since our last term is greater":      true,
	"rejecting vote request since our last index is greater":     true,
	"rejecting pre-vote request since we have a leader":          true,
	"rejecting pre-vote request since our last term is greater":  true,
	"rejecting pre-vote request since our last index is greater": true,
}

// Raft writes raft's log lines to slog. It lowers info lines to the debug level, since the node itself logs the events
// that matter to operators. It also lowers harmless warnings to debug, and drops repeated warnings.
type Raft struct {
	hclog.Logger // a null logger that supplies the methods which raft does not call
	to           *slog.Logger
	repeats      *Repeats
	// MayBeAbsent reports whether a node, given by its id or cluster address, was stopped gracefully or is new.
	MayBeAbsent func(node string) bool
}

// NewRaft returns the logger for raft.
func NewRaft(to *slog.Logger) *Raft {
	return &Raft{
		Logger: hclog.NewNullLogger(), to: to.With("component", "raft"), repeats: NewRepeats(),
		MayBeAbsent: func(string) bool { return false },
	}
}

// Debug implements hclog.Logger.
func (l *Raft) Debug(msg string, args ...any) { l.log(slog.LevelDebug, msg, args) }

// Info implements hclog.Logger.
func (l *Raft) Info(msg string, args ...any) { l.log(slog.LevelDebug, msg, args) }

// Warn implements hclog.Logger.
func (l *Raft) Warn(msg string, args ...any) { l.log(slog.LevelWarn, msg, args) }

// Error implements hclog.Logger.
func (l *Raft) Error(msg string, args ...any) { l.log(slog.LevelError, msg, args) }

// With implements hclog.Logger.
func (l *Raft) With(args ...any) hclog.Logger {
	other := *l
	other.to = l.to.With(args...)
	return &other
}

// isExpected reports whether a warning of raft is harmless: a routine protocol step, or the result of a planned start
// or stop.
func (l *Raft) isExpected(msg string, args []any) bool {
	if routine[msg] {
		return true
	}
	for i := 1; i < len(args); i += 2 {
		switch v := args[i].(type) {
		case raft.Server:
			if l.MayBeAbsent(string(v.ID)) {
				return true
			}
		case raft.ServerID:
			if l.MayBeAbsent(string(v)) {
				return true
			}
			// A node that has just started knows no leader, so its first heartbeat timeout is expected.
			if v == "" && msg == "heartbeat timeout reached, starting election" {
				return true
			}
		case raft.ServerAddress:
			if l.MayBeAbsent(string(v)) {
				return true
			}
		case error:
			switch msg {
			case "failed to get previous log":
				return errors.Is(v, raft.ErrLogNotFound) // this follower is behind
			case "failed to decode incoming command", "failed to flush response":
				// Either this node or the peer is stopping. If the connection has really broken, the peer logs that.
				return errors.Is(v, net.ErrClosed) || errors.Is(v, raft.ErrTransportShutdown) || errors.Is(v, syscall.ECONNRESET)
			}
		}
	}
	return false
}

func (l *Raft) log(to slog.Level, msg string, args []any) {
	if to >= slog.LevelWarn && l.isExpected(msg, args) {
		to = slog.LevelDebug
	}
	if !l.to.Enabled(context.Background(), to) {
		return
	}
	attrs := make([]any, 0, len(args))
	for i, arg := range args {
		if f, ok := arg.(hclog.Format); ok && len(f) > 0 {
			if format, ok := f[0].(string); ok {
				arg = fmt.Sprintf(format, f[1:]...)
			}
		}
		if i%2 == 1 {
			if _, isErr := arg.(error); !isErr {
				arg = fmt.Sprint(arg)
			}
		}
		attrs = append(attrs, arg)
	}
	if to >= slog.LevelWarn {
		subject := ""
		for i := 0; i+1 < len(attrs); i += 2 {
			if attrs[i] == "peer" || attrs[i] == "id" {
				subject = fmt.Sprint(attrs[i+1])
			}
		}
		held, ok := l.repeats.Pass(msg + "\x00" + subject)
		if !ok {
			return
		}
		if held > 0 {
			attrs = append(attrs, "repeated", held)
		}
	}
	l.to.Log(context.Background(), to, msg, attrs...)
}
