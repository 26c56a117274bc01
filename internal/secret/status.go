package secret

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/internal/base/health"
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
	// ClusterKey is the name of the secret key that wraps this data key.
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
	// Open counts the data keys that the node has unwrapped. Closed counts those that it failed to unwrap.
	Open   int `json:"open"`
	Closed int `json:"closed"`
	// Problem is why the node can't read the cluster's secrets or does not respond; "" if there is no problem.
	Problem string `json:"problem"`
}

// Status reads the data keys from this node's state and asks all nodes for their status.
func (b *Encrypter) Status(ctx context.Context) (*Status, error) {
	out, err := b.stateStatus()
	if err != nil {
		return nil, err
	}
	for _, a := range b.askAll(ctx, request{Status: true}) {
		node := NodeStatus{Node: a.Node}
		switch {
		case a.Err != nil:
			node.Problem = "no response: " + a.Err.Error()
		case a.Response.Status == nil:
			node.Problem = "the response has no status"
		default:
			node = *a.Response.Status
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

// Counts returns how many data keys this node has unwrapped (open), and how many it failed to unwrap (closed).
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

var kindLocked = health.Register(health.Kind{
	Code: "secrets-locked", Severity: health.Critical, Alert: "FloebergSecretsLocked",
	Summary: "A node can't decrypt the cluster's secrets",
	Runbook: "troubleshooting.md#the-secret-key-is-missing",
})

// Problems returns a problem if this node can't read the cluster's secrets.
func (b *Encrypter) Problems() []health.Problem {
	err := b.problem()
	if err == nil {
		return nil
	}
	cause := "this node can't use the secret key now"
	switch {
	case errors.Is(err, ErrNoKey):
		cause = "this node has no secret key"
	case errors.Is(err, ErrWrongKey):
		cause = "this node's secret key differs from the cluster's"
	}
	problem := kindLocked.Problemf("node %s can't use the cluster's secrets: %v", b.opts.Node, err)
	return []health.Problem{problem.WithPublic(cause + ": it can't read the cluster's secrets")}
}
