package warehouse

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/storage"
)

const (
	// monitorPoll is how often the Monitor searches the state for warehouses to check.
	monitorPoll = 2 * time.Second
	// recheckAfter is the minimum time between two checks of an unchanged warehouse.
	recheckAfter = 4 * time.Second
	// recheckRefusedAfter replaces it if the store has refused the last check, which may have left an object behind.
	recheckRefusedAfter = time.Minute
	// pingAfter is the time between two pings of a store that works.
	pingAfter = 10 * time.Second
	// checksAtOnce limits the concurrent checks.
	checksAtOnce = 8
	// problemsTimeout limits the question to the other nodes.
	problemsTimeout = time.Second
)

// MonitorOptions configure a Monitor. All are required.
type MonitorOptions struct {
	Stores *Stores
	// NewID returns a unique id.
	NewID func() [16]byte
	// Peers are the Monitors of all nodes, this one included.
	Peers  peers.Peers
	Logger *slog.Logger
}

// Monitor checks that this node can write, read and delete in the store of each warehouse: once
// after the start or a change of the warehouse, and again while the check or writes fail. In between it pings
// the store: clients write their files first, so during an outage no commit may reach the catalog.
type Monitor struct {
	opts MonitorOptions

	mu      sync.Mutex
	checked map[string]checkedStore // by warehouse
}

// checkedStore is the result of the last check of a warehouse.
type checkedStore struct {
	record string
	at     time.Time // also of the last ping
	err    error
	// ignoresCase is true for ErrIgnoresCase, which is no outage.
	ignoresCase bool
}

// NewMonitor returns a Monitor. Run starts its work.
func NewMonitor(opts MonitorOptions) *Monitor {
	return &Monitor{opts: opts, checked: make(map[string]checkedStore)}
}

// Run checks the stores until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	tick := time.NewTicker(monitorPoll)
	defer tick.Stop()
	for {
		if err := m.poll(ctx); err != nil && ctx.Err() == nil {
			m.opts.Logger.Debug("reading the warehouses from the state failed; retrying", "error", err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// poll makes all checks that are due.
func (m *Monitor) poll(ctx context.Context) error {
	records, err := m.records()
	if err != nil {
		return err
	}
	return parallel.All(ctx, parallel.AtOnce(checksAtOnce), slices.Collect(maps.Keys(records)), func(ctx context.Context, name string) error {
		if !m.isDue(ctx, name, records[name]) {
			return nil
		}
		return m.check(ctx, name, records[name])
	})
}

// records returns the encoded records of all warehouses by name, and forgets deleted ones.
func (m *Monitor) records() (map[string]string, error) {
	v, err := m.opts.Stores.opts.Latest()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	records := make(map[string]string)
	var failed error
	err = v.Scan(state.SpaceRange(state.SpaceWarehouse), func(_ []byte, value state.Value) bool {
		rec := &state.Warehouse{}
		if failed = state.Decode(value, rec); failed == nil {
			records[rec.GetName()] = string(value.Data)
		}
		return failed == nil
	})
	if err := errors.Join(err, failed); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.checked, func(name string, _ checkedStore) bool { return records[name] == "" })
	return records, nil
}

// isDue reports whether a warehouse needs a check. It may ping the store to find out.
func (m *Monitor) isDue(ctx context.Context, name, record string) bool {
	m.mu.Lock()
	last := m.checked[name]
	m.mu.Unlock()
	_, writeFailed := m.opts.Stores.writeFailed.Load(name)
	switch age := time.Since(last.at); {
	case last.record != record:
		return true
	case last.err != nil && !errors.Is(last.err, storage.ErrUnavailable):
		return age >= recheckRefusedAfter
	case last.err != nil, writeFailed:
		return age >= recheckAfter
	case age < pingAfter:
		return false
	}
	m.mu.Lock()
	m.checked[name] = checkedStore{record: record, at: time.Now(), ignoresCase: last.ignoresCase}
	m.mu.Unlock()
	return !m.responds(ctx, name)
}

// responds pings a store. A refusal is a response: some stores refuse each request for a missing object.
func (m *Monitor) responds(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, checkTimeouts.Attempt)
	defer cancel()
	store, err := m.opts.Stores.Of(ctx, name)
	if err == nil {
		_, err = store.Exists(ctx, strings.TrimSuffix(store.Root, "/")+"/.floeberg-probe")
	}
	return err == nil || errors.Is(err, storage.ErrDenied)
}

// check checks the store of a warehouse and records the result. It only fails if the record can't
// be read.
func (m *Monitor) check(ctx context.Context, name, record string) error {
	rec := &state.Warehouse{}
	if err := state.Decode(state.Value{Data: []byte(record)}, rec); err != nil {
		return err
	}
	check := &storeCheck{stores: m.opts.Stores, newID: m.opts.NewID}
	err := check.try(ctx, rec, nil)
	if ctx.Err() != nil {
		return nil //nolint:nilerr // the node is stopping, so the result says nothing about the store
	}
	ignoresCase := errors.Is(err, ErrIgnoresCase)
	if ignoresCase {
		err = nil
	}
	m.opts.Stores.writeFailed.Delete(name) // also what the check itself has recorded
	if err != nil {
		m.opts.Stores.checkFailed.Store(name, true)
	} else {
		m.opts.Stores.checkFailed.Delete(name)
	}
	m.mu.Lock()
	last := m.checked[name]
	m.checked[name] = checkedStore{record: record, at: time.Now(), err: err, ignoresCase: ignoresCase}
	m.mu.Unlock()
	switch {
	case err != nil && last.err == nil:
		m.opts.Logger.Warn("this node can't use the store of a warehouse; its tables can't be changed through this node",
			"warehouse", name, "error", err)
	case err == nil && last.err != nil:
		m.opts.Logger.Info("this node can use the store of the warehouse again", "warehouse", name)
	}
	return nil
}

// problems returns the error of each warehouse whose last check failed.
func (m *Monitor) problems() map[string]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := make(map[string]string)
	for name, c := range m.checked {
		if c.err != nil {
			out[name] = c.err.Error()
		}
	}
	return out
}

// Failing returns the number of warehouses whose last check on this node has failed.
func (m *Monitor) Failing() int { return len(m.problems()) }

// Answer answers the Monitor of another node.
func (m *Monitor) Answer(context.Context, []byte) ([]byte, error) { return json.Marshal(m.problems()) }

// Problems returns a line for each store that a node can't use, or that is unsafe. It leaves out nodes that do not
// answer; the cluster's status reports those.
func (m *Monitor) Problems(ctx context.Context) []string {
	var out []string
	for _, reply := range peers.Ask[map[string]string](ctx, problemsTimeout, m.opts.Peers, m.opts.Peers.Nodes(), nil) {
		for _, name := range slices.Sorted(maps.Keys(reply.Answer)) {
			out = append(out, fmt.Sprintf("node %s can't use the store of warehouse %s: %s", reply.Node, name, reply.Answer[name]))
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(m.checked)) {
		if m.checked[name].ignoresCase {
			out = append(out, fmt.Sprintf("warehouse %s: %v", name, ErrIgnoresCase))
		}
	}
	return out
}

// ProblemsOf returns for each node that can't use the store of a warehouse the reason.
func (m *Monitor) ProblemsOf(ctx context.Context, warehouse string) map[string]string {
	out := make(map[string]string)
	for _, reply := range peers.Ask[map[string]string](ctx, problemsTimeout, m.opts.Peers, m.opts.Peers.Nodes(), nil) {
		if text := reply.Answer[warehouse]; text != "" {
			out[reply.Node] = text
		}
	}
	return out
}

// Hint describes this node's problems without names and addresses, for unauthenticated callers;
// "" if there are none.
func (m *Monitor) Hint() string {
	if len(m.problems()) == 0 {
		return ""
	}
	return "this node can't use the object store of a warehouse: tables can't be changed there"
}
