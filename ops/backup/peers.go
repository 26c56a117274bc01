package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/peers"
)

// Peers reaches the Handle method of each node's Scheduler. Its Ask returns ErrNoNode if the cluster does not have the
// node.
type Peers = peers.Peers

// request is a request from one Scheduler to another. Old and new binaries talk to each other, so fields may only be
// added, and unknown requests are refused.
type request struct {
	Do        string `json:"do"`
	Operation string `json:"operation,omitempty"`
	Key       string `json:"key,omitempty"`
}

// The kinds of requests.
const (
	askCreate     = "create"
	askOperation  = "operation"
	askOperations = "operations"
)

// response is a Scheduler's reply to another node. Only one of its fields is set.
type response struct {
	Operation  *Operation  `json:"operation,omitempty"`
	Operations []Operation `json:"operations,omitempty"`
	// The remaining fields carry errors.
	NotNow      string `json:"not_now,omitempty"`
	NoOperation string `json:"no_operation,omitempty"`
	KeyReused   bool   `json:"key_reused,omitempty"`
}

// remoteError is an error that another node returned. It preserves the original message.
type remoteError struct {
	kind error
	text string
}

func (s *remoteError) Error() string { return s.text }
func (s *remoteError) Unwrap() error { return s.kind }

func (k *Scheduler) callNode(ctx context.Context, node string, q request) (*response, error) {
	data, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	raw, err := k.opts.Peers.Ask(ctx, node, data)
	if err != nil {
		return nil, fmt.Errorf("%w: node %s does not respond: %w", ErrNotNow, node, err)
	}
	var a response
	if err := json.Unmarshal(raw, &a); err != nil {
		return nil, fmt.Errorf("the response of node %s can't be read: %w", node, err)
	}
	switch {
	case a.NotNow != "":
		return nil, &remoteError{ErrNotNow, a.NotNow}
	case a.NoOperation != "":
		return nil, &remoteError{ErrNoOperation, a.NoOperation}
	case a.KeyReused:
		return nil, ErrKeyReused
	}
	return &a, nil
}

// Handle serves a request from another node's Scheduler.
func (k *Scheduler) Handle(_ context.Context, data []byte) ([]byte, error) {
	var q request
	if err := json.Unmarshal(data, &q); err != nil {
		return nil, fmt.Errorf("malformed question: %w", err)
	}
	var a response
	var err error
	switch q.Do {
	case askCreate:
		var op Operation
		op, err = k.startCreate(q.Key)
		a.Operation = &op
	case askOperation:
		var op Operation
		op, err = k.ops.find(q.Operation)
		a.Operation = &op
	case askOperations:
		a.Operations = k.ops.list()
	default:
		return nil, fmt.Errorf("this binary does not support the request %q", q.Do)
	}
	switch {
	case errors.Is(err, ErrNotNow):
		a = response{NotNow: err.Error()}
	case errors.Is(err, ErrNoOperation):
		a = response{NoOperation: err.Error()}
	case errors.Is(err, ErrKeyReused):
		a = response{KeyReused: true}
	case err != nil:
		return nil, err
	}
	return json.Marshal(a)
}

// Create asks the leader to create a snapshot, and returns once the operation is queued. key is an optional idempotency key: a
// retry with the same key returns the original operation.
func (k *Scheduler) Create(ctx context.Context, key string) (*Operation, error) {
	leader := k.opts.LeaderID()
	if leader == "" {
		return nil, fmt.Errorf("%w: there is no leader", ErrNotNow)
	}
	a, err := k.callNode(ctx, leader, request{Do: askCreate, Key: key})
	if err != nil {
		return nil, err
	}
	return a.Operation, nil
}

func (k *Scheduler) startCreate(key string) (Operation, error) {
	v, err := k.Repository()
	if err != nil {
		return Operation{}, err
	}
	return k.ops.start(KindCreate, "", key, func(ctx context.Context, op *operation) error {
		m, err := k.write(ctx, v, k.ops.progress(op))
		if err != nil {
			return err
		}
		k.ops.update(func() { op.Manifest, op.Backup = m, m.ID })
		return nil
	})
}

// Verify starts a test restore of a snapshot into a scratch state on this node. It does not wait for the restore to finish. The parameter key
// is an optional idempotency key, as in Create.
func (k *Scheduler) Verify(ctx context.Context, id, key string) (*Operation, error) {
	v, err := k.Repository()
	if err != nil {
		return nil, err
	}
	id, err = v.resolve(ctx, id)
	if err != nil {
		return nil, err
	}
	m, err := v.Find(ctx, id)
	if err != nil {
		k.recordVerification(ctx, v, v.ClusterID(), id, err)
		return nil, err
	}
	op, err := k.ops.start(KindVerify, m.ID, key, func(ctx context.Context, op *operation) error {
		k.ops.update(func() { op.Manifest = m })
		if err := k.checkRoom(m); err != nil {
			return err
		}
		checksum, err := v.Verify(ctx, m, k.opts.Scratch, k.ops.progress(op))
		k.ops.update(func() { op.StateChecksum = checksum })
		k.recordVerification(ctx, v, m.ClusterID, m.ID, err)
		return err
	})
	return &op, err
}

// A test restore requires free disk space of roomFactor times the snapshot's size, because a state is up to about three times as large as its
// snapshot. Another roomKept bytes must stay free for other users of the disk.
const (
	roomFactor = 4
	roomKept   = 512 << 20
)

// checkRoom returns an error if there may not be enough disk space for a test restore.
func (k *Scheduler) checkRoom(m *Manifest) error {
	if k.opts.Room == nil {
		return nil
	}
	free, err := k.opts.Room()
	if err != nil {
		return fmt.Errorf("free disk space for a scratch state: %w", err)
	}
	if need := m.Bytes*roomFactor + roomKept; free < need {
		return fmt.Errorf("this node has %d MB free for a scratch state, but %s may need %d: use another node, or verify it on another machine with --from",
			free>>20, m.ID, need>>20)
	}
	return nil
}

// Operation returns the state of an operation of any node.
func (k *Scheduler) Operation(ctx context.Context, id string) (*Operation, error) {
	_, node, ok := strings.Cut(id, "@")
	if !ok || node == "" {
		return nil, fmt.Errorf("%w: %q is not a valid id", ErrNoOperation, id)
	}
	a, err := k.callNode(ctx, node, request{Do: askOperation, Operation: id})
	if errors.Is(err, ErrNoNode) {
		return nil, fmt.Errorf("%w: %q belongs to node %q, which is not in the cluster", ErrNoOperation, id, node)
	}
	if err != nil {
		return nil, err
	}
	return a.Operation, nil
}

// Operations returns the operations that the nodes remember, the latest first. It leaves out nodes that do not respond.
func (k *Scheduler) Operations(ctx context.Context) []Operation {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	out := []Operation{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, m := range k.opts.About().Members {
		all.Go(func() {
			if a, err := k.callNode(ctx, m.ID, request{Do: askOperations}); err == nil {
				mu.Lock()
				defer mu.Unlock()
				out = append(out, a.Operations...)
			}
		})
	}
	all.Wait()
	slices.SortFunc(out, func(a, b Operation) int { return b.StartedAt.Compare(a.StartedAt) })
	return out
}

// Find returns a snapshot by its id.
func (k *Scheduler) Find(ctx context.Context, id string) (*Manifest, error) {
	v, err := k.Repository()
	if err != nil {
		return nil, err
	}
	return v.Find(ctx, id)
}

// List lists the snapshots of this cluster and of those from which it was recovered.
func (k *Scheduler) List(ctx context.Context) (*Listing, error) {
	v, err := k.Repository()
	if err != nil {
		return nil, err
	}
	return v.ListAll(ctx)
}

// statusTimeout is how long to wait for what other nodes report about their work.
const statusTimeout = 2 * time.Second
