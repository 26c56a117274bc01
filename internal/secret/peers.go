package secret

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/internal/base/peers"
)

// request is a request from one node to another. During a rolling upgrade the other node
// may run another version, so fields are only added.
type request struct {
	// Status asks for the node's NodeStatus.
	Status bool `json:"status,omitempty"`
	// Try asks whether the node can unwrap a data key.
	Try *trial `json:"try,omitempty"`
}

type trial struct {
	ClusterKey string `json:"cluster_key"`
	Wrapped    []byte `json:"wrapped"`
}

type response struct {
	Status *NodeStatus `json:"status,omitempty"`
	// Problem is why the node can't unwrap the key; "" if it can.
	Problem string `json:"problem,omitempty"`
}

// Handle responds to another node's request.
func (b *Encrypter) Handle(ctx context.Context, raw []byte) ([]byte, error) {
	var q request
	if err := json.Unmarshal(raw, &q); err != nil {
		return nil, fmt.Errorf("malformed question: %w", err)
	}
	var a response
	switch {
	case q.Status:
		a.Status = b.ownStatus()
	case q.Try != nil:
		if _, err := b.ring.unwrap(ctx, q.Try.ClusterKey, q.Try.Wrapped); err != nil {
			a.Problem = err.Error()
		}
	default:
		return nil, errors.New("unknown question: this node may run an older version")
	}
	return json.Marshal(a)
}

// askAll asks all nodes.
func (b *Encrypter) askAll(ctx context.Context, q request) []peers.Reply[response] {
	return peers.Ask[response](ctx, serviceTimeout+b.opts.KeyTimeout, b.opts.Peers, b.opts.Peers.Nodes(), q)
}

// single is a cluster of one node.
type single struct{ *Encrypter }

// Nodes implements peers.Peers.
func (s single) Nodes() []string { return []string{s.opts.Node} }

// Ask implements peers.Peers.
func (s single) Ask(ctx context.Context, _ string, request []byte) ([]byte, error) {
	return s.Handle(ctx, request)
}
