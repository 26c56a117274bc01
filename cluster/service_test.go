package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestAskService(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 2})
		ids := []string{c.Node(0).Status().ID, c.Node(1).Status().ID}
		for i := range ids {
			c.Node(i).HandleService("echo", func(ctx context.Context, request []byte) ([]byte, error) {
				if string(request) == "wait" {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return fmt.Appendf(nil, "%d heard %s", i, request), nil
			})
		}
		for i, id := range ids {
			response, err := c.Node(0).AskService(t.Context(), id, "echo", []byte("hello"))
			if want := fmt.Sprintf("%d heard hello", i); err != nil || string(response) != want {
				t.Errorf("%s answered %q, %v, want %q", id, response, err, want)
			}
			if _, err := c.Node(0).AskService(t.Context(), id, "other", nil); err == nil {
				t.Errorf("%s answered for a part that it does not have", id)
			}
		}
		if _, err := c.Node(0).AskService(t.Context(), "nobody", "echo", nil); !errors.Is(err, cluster.ErrNoSuchNode) {
			t.Errorf("nobody: %v", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := c.Node(0).AskService(ctx, ids[1], "echo", []byte("wait")); !errors.Is(err, context.Canceled) || errors.Is(err, cluster.ErrUnavailable) {
			t.Errorf("a caller that gives up: %v", err)
		}
		leader := c.Node(0).LeaderID()
		if leader != ids[0] && leader != ids[1] || c.Node(0).Leads() == c.Node(1).Leads() {
			t.Errorf("%q leads", leader)
		}
	})
}

// The error of a request to the leader shows whether the leader may have received the request.
func TestAskLeader(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 2})
		leader, follower := c.Node(0), c.Node(1)
		if follower.Leads() {
			leader, follower = follower, leader
		}
		leader.HandleService("echo", func(_ context.Context, request []byte) ([]byte, error) {
			if len(request) == 0 {
				return nil, errors.New("no question")
			}
			return request, nil
		})
		if response, err := follower.AskLeader(t.Context(), "echo", []byte("hello")); err != nil || string(response) != "hello" {
			t.Errorf("the leader answered %q, %v", response, err)
		}
		if _, err := follower.AskLeader(t.Context(), "echo", nil); !errors.Is(err, cluster.ErrUnknown) || errors.Is(err, cluster.ErrUnavailable) {
			t.Errorf("a question that arrived and failed: %v", err)
		}
		if _, err := leader.AskLeader(t.Context(), "echo", []byte("hello")); !errors.Is(err, cluster.ErrUnavailable) {
			t.Errorf("a question that was not sent: %v", err)
		}
	})
}
