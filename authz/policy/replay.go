package policy

import (
	"context"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Replay is the effect of new policies on past requests.
type Replay struct {
	// Requests is the number of evaluated requests.
	Requests int
	// Changed lists the requests that get a different decision, in the order of the input. It has at most maxChanged entries. More counts the
	// changed requests beyond that limit.
	Changed []Changed
	More    int
	Index   uint64
}

// Changed is a request whose decision changes.
type Changed struct {
	// Number is the request's index in the slice that was passed to Policies.Replay.
	Number int
	// Now is the decision under the current policies. Then is the decision under the new policies.
	Now, Then cedar.Result
}

// maxChanged bounds Replay.Changed.
const maxChanged = 1000

// Replay evaluates each request twice: with the current policies, and with text in place of the scope's policy set. It changes nothing.
func (p *Policies) Replay(ctx context.Context, read ledger.Read, scope, text string, requests []authz.Request) (*Replay, error) {
	candidate, err := p.compile(text, scope)
	if err != nil {
		return nil, err
	}
	v, _, err := p.open(ctx, read, scope)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	current := currentSets{view: v, sets: map[string]*cedar.Set{}}
	grants := &authz.GrantReader{View: v}
	out := &Replay{Requests: len(requests), Index: v.Index}
	for i, r := range requests {
		now, err := current.of(r.Resource)
		if err != nil {
			return nil, err
		}
		now.Grants = grants
		then := now
		switch {
		case scope == "":
			then.Cluster = candidate
		case scope == r.Resource.Warehouse:
			then.Warehouse = candidate
		default:
			continue // a warehouse's policies do not apply to other warehouses
		}
		if _, err := r.Resource.ReadLabels(v); err != nil {
			return nil, ledger.Unreadable(err)
		}
		one := Changed{Number: i, Now: now.Decide(r), Then: then.Decide(r)}
		switch {
		case grants.Err != nil:
			return nil, ledger.Unreadable(grants.Err)
		case one.Now.Allowed == one.Then.Allowed:
		case len(out.Changed) == maxChanged:
			out.More++
		default:
			out.Changed = append(out.Changed, one)
		}
	}
	return out, nil
}

// currentSets caches the current policy sets of a state, so that each set is read only once.
type currentSets struct {
	view *state.View
	sets map[string]*cedar.Set
}

// of returns the policy sets that apply to a resource. If the resource's warehouse was deleted, only the cluster's set applies.
func (s *currentSets) of(r authz.Resource) (cedar.Sets, error) {
	var out cedar.Sets
	var err error
	if out.Cluster, err = s.get(""); err != nil || r.Warehouse == "" {
		return out, err
	}
	out.Warehouse, err = s.get(r.Warehouse)
	if ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		err = nil
	}
	return out, err
}

func (s *currentSets) get(scope string) (*cedar.Set, error) {
	if set, ok := s.sets[scope]; ok {
		return set, nil
	}
	set, _, err := inForce(s.view, scope)
	if err != nil {
		return nil, err
	}
	s.sets[scope] = set
	return set, nil
}
