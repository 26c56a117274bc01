package cluster

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/gossip"
)

// keyringTimeout bounds a request about gossip keys to one node.
const keyringTimeout = 5 * time.Second

// GossipKeys lists the ids of one node's gossip keys.
type GossipKeys struct {
	Node string
	// IDs are the ids of the node's keys, beginning with the key that it encrypts with. The list is empty if the node
	// gossips without encryption.
	IDs []string
	// Error is why the node did not make the change or did not respond; "" on success.
	Error string
}

// KeyRotation changes the gossip keys on all nodes. Its methods can be called on any
// node: the leader makes the change. Each call can be repeated.
//
// If any node does not respond, a change is refused with a *Refusal, because a node that missed the change could no
// longer gossip with the others.
type KeyRotation struct {
	clusterIdentity
	self      string
	timeout   time.Duration // bounds one change
	consensus interface {
		leads() bool
		openedTerm() uint64
		leader() (id, address string)
	}
	keyring *gossip.Keyring // nil without encryption
	list    func() []Peer
	caller  *calls.Caller
	logger  *slog.Logger

	changing sync.Mutex // on the leader: one change at a time
}

// Keyring returns the ids of every node's gossip keys. It needs no leader.
func (r *KeyRotation) Keyring(ctx context.Context) []GossipKeys {
	return r.askAll(ctx, &KeyringRequest{Operation: KeyringRequest_OPERATION_LIST})
}

// InstallGossipKey adds a key to every node's keyring. Until UseGossipKey is called, the nodes use the key only for decryption.
func (r *KeyRotation) InstallGossipKey(ctx context.Context, key []byte) ([]GossipKeys, error) {
	return r.request(ctx, &KeyringRequest{Operation: KeyringRequest_OPERATION_INSTALL, Key: key, KeyId: GossipKeyID(key)})
}

// UseGossipKey makes every node encrypt with the given key. The key must already be installed on all nodes.
func (r *KeyRotation) UseGossipKey(ctx context.Context, id string) ([]GossipKeys, error) {
	return r.request(ctx, &KeyringRequest{Operation: KeyringRequest_OPERATION_USE, KeyId: id})
}

// RemoveGossipKey removes a key from every node's keyring. It refuses if a node still encrypts with that key.
func (r *KeyRotation) RemoveGossipKey(ctx context.Context, id string) ([]GossipKeys, error) {
	return r.request(ctx, &KeyringRequest{Operation: KeyringRequest_OPERATION_REMOVE, KeyId: id})
}

// request asks the leader to change the keyring of all nodes, and retries until the context ends.
func (r *KeyRotation) request(ctx context.Context, req *KeyringRequest) ([]GossipKeys, error) {
	req.Everywhere = true
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	for {
		var resp *KeyringResponse
		id, address := r.consensus.leader()
		err := errNoLeader
		if id != "" {
			req.TimeoutMs = calls.RemainingMs(ctx)
			resp, err = calls.Ask(ctx, r.caller, id, address, pathKeyring, r.handleKeyring, req, &KeyringResponse{})
		}
		switch {
		case err == nil && resp.GetRefused() != "":
			return nil, &Refusal{resp.GetRefused()}
		case err == nil && !resp.GetNotLeader():
			out := make([]GossipKeys, len(resp.GetNodes()))
			for i, k := range resp.GetNodes() {
				out[i] = GossipKeys{Node: k.GetNode(), IDs: k.GetKeyIds(), Error: k.GetError()}
			}
			return out, nil
		case err == nil:
			err = errNotLeader
		}
		select {
		case <-time.After(lastPause):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
	}
}

func (r *KeyRotation) handleKeyring(ctx context.Context, req *KeyringRequest) (*KeyringResponse, error) {
	if req.GetEverywhere() {
		return r.changeAll(ctx, req)
	}
	k := r.keyring
	var err error
	switch req.GetOperation() {
	case KeyringRequest_OPERATION_LIST:
	case KeyringRequest_OPERATION_INSTALL:
		err = k.Install(req.GetKey())
	case KeyringRequest_OPERATION_USE:
		err = k.Use(req.GetKeyId())
	case KeyringRequest_OPERATION_REMOVE:
		err = k.Remove(req.GetKeyId())
	default:
		err = fmt.Errorf("this node does not know the operation %d on gossip keys", req.GetOperation())
	}
	resp := &KeyringResponse{Keyring: &NodeKeyring{Node: r.self, KeyIds: k.IDs()}}
	switch {
	case err != nil:
		resp.Keyring.Error = err.Error()
		r.logger.Warn("changing the gossip keys failed", "operation", operationName(req), "key", req.GetKeyId(), "error", err)
	case req.GetOperation() != KeyringRequest_OPERATION_LIST:
		r.logger.Info("gossip keys changed", "operation", operationName(req), "key", req.GetKeyId())
	}
	return resp, nil
}

func operationName(req *KeyringRequest) string {
	switch req.GetOperation() {
	case KeyringRequest_OPERATION_INSTALL:
		return "install"
	case KeyringRequest_OPERATION_USE:
		return "use"
	case KeyringRequest_OPERATION_REMOVE:
		return "remove"
	}
	return "list"
}

// changeAll runs on the leader and changes the keyring of all nodes. It first collects every node's key ids, and
// refuses a change that would exclude a node from gossip.
func (r *KeyRotation) changeAll(ctx context.Context, req *KeyringRequest) (*KeyringResponse, error) {
	ctx, cancel := calls.Within(ctx, req.GetTimeoutMs())
	defer cancel()
	r.changing.Lock()
	defer r.changing.Unlock()
	if !r.consensus.leads() {
		return &KeyringResponse{NotLeader: true}, nil
	}
	term := r.consensus.openedTerm()
	if err := checkKeyChange(req, r.Keyring(ctx)); err != nil {
		if !r.consensus.leads() || r.consensus.openedTerm() != term {
			// This node lost leadership during the check. The check may have failed only because a partition cut this node off from the others, so
			// let the next leader decide.
			return &KeyringResponse{NotLeader: true}, nil
		}
		return &KeyringResponse{Refused: err.Error()}, nil
	}
	each := &KeyringRequest{Operation: req.GetOperation(), Key: req.GetKey(), KeyId: req.GetKeyId()}
	resp := &KeyringResponse{}
	for _, k := range r.askAll(ctx, each) {
		resp.Nodes = append(resp.Nodes, &NodeKeyring{Node: k.Node, KeyIds: k.IDs, Error: k.Error})
	}
	return resp, nil
}

// checkKeyChange refuses a key change after which a node could no longer gossip with the others.
func checkKeyChange(req *KeyringRequest, now []GossipKeys) error {
	id := req.GetKeyId()
	for _, k := range now {
		switch {
		case k.Error != "":
			return refuse("nothing was changed, as %s does not respond: start it, or remove it from the cluster, and repeat this (%s)", k.Node, k.Error)
		case len(k.IDs) == 0:
			return refuse("nothing was changed, as %s gossips without encryption: start every node with --gossip-key first", k.Node)
		}
		switch req.GetOperation() {
		case KeyringRequest_OPERATION_USE:
			if !slices.Contains(k.IDs, id) {
				return refuse("nothing was changed, as %s does not have the key %s: install it first", k.Node, id)
			}
		case KeyringRequest_OPERATION_REMOVE:
			if k.IDs[0] == id {
				return refuse("nothing was changed, as %s encrypts with the key %s: use another one first", k.Node, id)
			}
		}
	}
	return nil
}

// askAll sends a request to the members and to all other nodes that gossip sees. Nonmembers are included because they
// could no longer gossip if they missed a key change.
func (r *KeyRotation) askAll(ctx context.Context, req *KeyringRequest) []GossipKeys {
	ctx, cancel := context.WithTimeout(ctx, keyringTimeout)
	defer cancel()
	out := fromEach(r.list(), func(p Peer) GossipKeys {
		resp, err := calls.Ask(ctx, r.caller, p.ID, p.Cluster, pathKeyring, r.handleKeyring, req, &KeyringResponse{})
		k := GossipKeys{Node: p.ID, IDs: resp.GetKeyring().GetKeyIds(), Error: resp.GetKeyring().GetError()}
		if err != nil {
			k.Error = err.Error()
		}
		return k
	})
	slices.SortFunc(out, func(a, b GossipKeys) int { return cmp.Compare(a.Node, b.Node) })
	return out
}

// GossipKeyID returns the id of a gossip key, a short hash. The keys themselves are
// never displayed or logged.
func GossipKeyID(key []byte) string { return gossip.KeyID(key) }

// ParseGossipKey parses a key: base64 of 16, 24 or 32 bytes.
func ParseGossipKey(text string) ([]byte, error) { return gossip.ParseKey(text) }
