package authorizer

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
)

// setCache caches the compiled policy sets. The first request that needs a new revision compiles
// it.
type setCache struct {
	logger *slog.Logger
	scopes sync.Map // maps a scope to its *cachedSet
}

// cachedSet is the newest compiled policy set of a warehouse or of the cluster.
type cachedSet struct {
	compiling sync.Mutex
	newest    atomic.Pointer[compiled]
}

type compiled struct {
	revision uint64
	set      *cedar.Set // nil if it can't be used
}

// get returns the compiled policy set of a scope (a warehouse, or "" for the cluster). If the set's text is missing from v or can't be parsed,
// get returns nil.
func (s *setCache) get(v *state.View, scope string, version, revision uint64) (*cedar.Set, error) {
	kept, _ := s.scopes.LoadOrStore(scope, &cachedSet{})
	at := kept.(*cachedSet)
	if c := at.newest.Load(); c != nil && c.revision == revision {
		return c.set, nil
	}
	at.compiling.Lock()
	defer at.compiling.Unlock()
	newest := at.newest.Load()
	if newest != nil && newest.revision == revision {
		return newest.set, nil
	}
	text, ok, err := v.PolicyVersion(scope, version)
	if err != nil {
		return nil, unavailable(err)
	}
	c := &compiled{revision: revision}
	switch {
	case !ok:
		s.logger.Error("a policy set is missing from the state; denying all requests that depend on it", "scope", scope, "version", version)
	default:
		if c.set, err = cedar.Load(text.Text, scope); err != nil {
			s.logger.Error("can't parse a policy set; denying all requests that depend on it", "scope", scope, "version", version, "error", err)
		}
	}
	// A request on an older state must not replace a newer set.
	if newest == nil || newest.revision < revision {
		at.newest.Store(c)
	}
	return c.set, nil
}

// builtIn returns the built-in policies, for a cluster without its own.
var builtIn = sync.OnceValue(func() *cedar.Set {
	set, err := cedar.Compile(cedar.DefaultText, "")
	if err != nil {
		panic("invalid built-in policies: " + err.Error()) // they are part of the binary, and tested
	}
	return set
})
