package secret

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Status describes the cluster's data keys and which nodes can use them.
type Status struct {
	DataKeys []DataKeyStatus
	Nodes    []NodeStatus
	// Index is the last log entry that this node has applied.
	Index uint64
}

// DataKeyStatus describes a data key.
type DataKeyStatus struct {
	ID string
	// ClusterKey is the name of the key that wraps it.
	ClusterKey string
	Created    time.Time
	// Seals is set for the active data key, which encrypts new secrets.
	Seals bool
	// Secrets is how many secrets use the key.
	Secrets int
}

// NodeStatus describes one node's keys.
type NodeStatus struct {
	Node string `json:"node"`
	// ClusterKey is the name of the node's secret key; "" if it has none.
	ClusterKey string `json:"cluster_key"`
	// Previous are the earlier secret keys that the node also has.
	Previous []string `json:"previous"`
	// Open and Closed count the data keys that the node has and has not unwrapped.
	Open   int `json:"open"`
	Closed int `json:"closed"`
	// Problem is why the node can't read the cluster's secrets or does not answer; "" if
	// there is no problem.
	Problem string `json:"problem"`
}

// Status reads the data keys from this node's state and asks all nodes for their status.
func (b *Encrypter) Status(ctx context.Context) (*Status, error) {
	out, err := b.stateStatus()
	if err != nil {
		return nil, err
	}
	for _, a := range b.askAll(ctx, question{Status: true}) {
		node := NodeStatus{Node: a.Node}
		switch {
		case a.Err != nil:
			node.Problem = "no response: " + a.Err.Error()
		case a.Answer.Status == nil:
			node.Problem = "the response has no status"
		default:
			node = *a.Answer.Status
		}
		out.Nodes = append(out.Nodes, node)
	}
	return out, nil
}

func (b *Encrypter) stateStatus() (*Status, error) {
	v, err := b.opts.Ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	known, err := v.DataKeys()
	if err != nil {
		return nil, err
	}
	uses := make(map[string]int)
	for _, o := range b.opts.Owners {
		err := o.Sealed(v, func(rec Record) error {
			id, err := sealedBy(rec.Sealed)
			if err != nil {
				return fmt.Errorf("%s: %w", rec.Purpose, err)
			}
			uses[id.String()]++
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	out := &Status{Index: v.Index}
	for _, rec := range known.Keys {
		id, err := readID(rec.GetId())
		if err != nil {
			return nil, err
		}
		out.DataKeys = append(out.DataKeys, DataKeyStatus{
			ID: id.String(), ClusterKey: rec.GetClusterKey(), Created: time.UnixMilli(int64(rec.GetCreatedMs())).UTC(),
			Seals: string(known.Seals) == string(rec.GetId()), Secrets: uses[id.String()],
		})
	}
	return out, nil
}

// ownStatus returns this node's status.
func (b *Encrypter) ownStatus() *NodeStatus {
	out := &NodeStatus{Node: b.opts.Node, Previous: []string{}}
	if names := b.ring.names(); len(names) > 0 {
		out.ClusterKey, out.Previous = names[0], names[1:]
	}
	out.Open, out.Closed = b.Counts()
	if err := b.problem(); err != nil {
		out.Problem = err.Error()
	}
	return out
}

// Counts returns how many data keys of the state this node has and has not unwrapped.
func (b *Encrypter) Counts() (open, closed int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.open), len(b.shut)
}

// problem returns why this node can't read secrets or create the first data key.
func (b *Encrypter) problem() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, a := range b.shut {
		if errors.Is(a.err, ErrWrongKey) {
			return a.err
		}
	}
	for _, a := range b.shut {
		return a.err
	}
	if b.creating != nil {
		return b.creating.err
	}
	return nil
}

// Problems returns a line for each node that can't read the cluster's secrets. It leaves
// out nodes that do not answer; the cluster's status reports those.
func (b *Encrypter) Problems(ctx context.Context) []string {
	var out []string
	for _, a := range b.askAll(ctx, question{Status: true}) {
		if a.Answer.Status != nil && a.Answer.Status.Problem != "" {
			out = append(out, fmt.Sprintf("node %s can't use the cluster's secrets: %s", a.Node, a.Answer.Status.Problem))
		}
	}
	return out
}

// Hint describes this node's problem without names and addresses, for unauthenticated
// callers; "" if there is none.
func (b *Encrypter) Hint() string {
	err := b.problem()
	switch {
	case err == nil:
		return ""
	case errors.Is(err, ErrNoKey):
		return "this node has no secret key: it can't read the cluster's secrets"
	case errors.Is(err, ErrWrongKey):
		return "this node's secret key differs from the cluster's: it can't read the cluster's secrets"
	}
	return "this node can't use the secret key now: it can't read the cluster's secrets"
}
