package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// maxElectionDoublings limits the election timeout to 8 times the configured one.
const maxElectionDoublings = 3

// elections doubles the election timeout while terms pass without a leader. An election needs eight sequential syncs,
// because the candidate and the voters write the term and the vote. On slow disks these take longer than the configured
// timeout, so no election would ever finish.
type elections struct {
	timeout time.Duration // the configured one
	raft    interface {
		LeaderWithID() (raft.ServerAddress, raft.ServerID)
		CurrentTerm() uint64
		ReloadableConfig() raft.ReloadableConfig
		ReloadConfig(raft.ReloadableConfig) error
	}
	logger *slog.Logger
}

func (e *elections) run(ctx context.Context) {
	led := e.raft.CurrentTerm() // the last term with a leader
	for {
		term := e.raft.CurrentTerm()
		if _, leader := e.raft.LeaderWithID(); leader != "" {
			led = term
		}
		// Keep the configured timeout for the first election after the last known leader, and for one retry after a split vote.
		e.setTimeout(e.timeout << min(term-min(term, led+1), maxElectionDoublings))
		if !backoff.Sleep(ctx, e.timeout) {
			return
		}
	}
}

func (e *elections) setTimeout(timeout time.Duration) {
	config := e.raft.ReloadableConfig()
	if config.ElectionTimeout == timeout {
		return
	}
	config.ElectionTimeout = timeout
	if err := e.raft.ReloadConfig(config); err != nil {
		e.logger.Warn("changing the election timeout failed", "error", err)
	}
}
