package worker

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// PollEvery is how often a remote worker asks for work, and how often it sends a heartbeat during a run.
const PollEvery = time.Second

// Message is a remote worker's request to its node. A Message without a session asks for work. A Message with only a session is a heartbeat.
type Message struct {
	Session string `json:"session,omitempty"`
	Call    *Call  `json:"call,omitempty"`
	// Ended is set only in the last message of a session. It holds the error with which the worker's process ended, or "" after a success.
	Ended *string `json:"ended,omitempty"`
}

// Response is a node's response to a Message. It has no session if there is no work.
type Response struct {
	Session string `json:"session,omitempty"`
	Reply   *Reply `json:"reply,omitempty"`
}

// Remote is a worker that runs maintenance for a node on another machine.
type Remote struct {
	// Exchange sends a message to the node.
	Exchange func(context.Context, *Message) (*Response, error)
	// Work does one run, as Process.Run does.
	Work   func(context.Context, Node) error
	Logger *slog.Logger
}

// Serve asks for work until the context ends.
func (r Remote) Serve(ctx context.Context) {
	for failing := false; ctx.Err() == nil; {
		offer, err := r.Exchange(ctx, &Message{})
		switch {
		case err != nil && !failing && ctx.Err() == nil:
			r.Logger.Warn("failed to ask the node for work; retrying", "error", err)
		case err == nil && failing:
			r.Logger.Info("the node responds again")
		}
		if failing = err != nil; failing || offer.Session == "" {
			backoff.Sleep(ctx, PollEvery)
			continue
		}
		if err := r.run(ctx, offer.Session); err != nil {
			r.Logger.Warn("maintenance run ended early", "error", err)
		}
	}
}

func (r Remote) run(ctx context.Context, session string) error {
	working, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for backoff.Sleep(working, PollEvery) {
			if _, err := r.Exchange(working, &Message{Session: session}); err != nil {
				stop()
			}
		}
	}()
	err := r.Work(working, func(ctx context.Context, c *Call) (*Reply, error) {
		if c.Result != nil {
			r.Logger.Info("maintenance job ended", "job", c.Result.Job, "outcome", c.Result.Outcome, "details", c.Result.Message)
		}
		response, err := r.Exchange(ctx, &Message{Session: session, Call: c})
		if err != nil {
			return nil, err
		}
		if response.Reply == nil {
			return nil, errors.New("the node has sent no reply")
		}
		return response.Reply, nil
	})
	stop()
	ended := ""
	if exit, ok := errors.AsType[*ExitError](err); ok {
		ended = exit.Message
	} else if err != nil {
		ended = err.Error()
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*PollEvery)
	defer cancel()
	_, _ = r.Exchange(last, &Message{Session: session, Ended: &ended}) // if this fails, the session times out on the node
	return err
}
