package warehouse

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/peers"
)

// problemsTimeout limits how long ProblemsOf waits for the other nodes.
const problemsTimeout = time.Second

// StoreProblems has the results of the nodes' checks of one warehouse's store. A node that can use the store does not appear.
type StoreProblems struct {
	// Failing has the reason for each node that can't use the store.
	Failing map[string]string
	// Checking lists the nodes that have not finished a check since the warehouse was created or changed.
	Checking []string
	// Unknown lists the nodes that don't respond.
	Unknown []string
}

// ProblemsOf asks all nodes whether they can use a warehouse's store. A node that has not checked the store yet starts its check at once.
func (m *Monitor) ProblemsOf(ctx context.Context, warehouse string) StoreProblems {
	out := StoreProblems{Failing: make(map[string]string)}
	nodes := slices.Sorted(slices.Values(m.opts.Peers.Nodes()))
	for _, reply := range peers.Ask[map[string]string](ctx, problemsTimeout, m.opts.Peers, nodes, warehouse) {
		reason, listed := reply.Response[warehouse]
		switch {
		case reply.Err != nil:
			out.Unknown = append(out.Unknown, reply.Node)
		case reason != "":
			out.Failing[reply.Node] = reason
		case listed:
			out.Checking = append(out.Checking, reply.Node)
		}
	}
	return out
}

// Handle serves a request from the Monitor of another node. The request is the name of a warehouse.
// The response is the result of Unreachable. It also has the requested warehouse, with an empty reason, until this node has checked it.
func (m *Monitor) Handle(_ context.Context, request []byte) ([]byte, error) {
	var name string
	if err := json.Unmarshal(request, &name); err != nil {
		return nil, err
	}
	if name == "" {
		return nil, errors.New("the request names no warehouse")
	}
	// Call hasChecked first. In the other order, a check that fails between the two calls would count as passed.
	checked, err := m.hasChecked(name)
	if err != nil {
		return nil, err
	}
	reasons := m.Unreachable()
	if !checked && reasons[name] == "" {
		reasons[name] = ""
		m.wake()
	}
	return json.Marshal(reasons)
}

// hasChecked reports whether this node knows a warehouse, and has finished a check with the warehouse's current settings.
func (m *Monitor) hasChecked(name string) (bool, error) {
	v, err := m.opts.Stores.opts.Latest()
	if err != nil {
		return false, err
	}
	defer v.Close()
	record, found, err := v.Get(state.WarehouseKey(name))
	if err != nil || !found {
		return false, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	h := m.health[name]
	return h != nil && h.last.record == string(record.Data), nil
}
