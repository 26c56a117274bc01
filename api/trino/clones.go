package trino

import (
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// recentSources returns the sources of the clones that had a name within the last swapWindowMs. Trino may have loaded any of them, and a
// user may rename a clone without the permission to read it.
func (q *request) recentSources(on authz.Resource) (map[string]*state.CloneSource, error) {
	nowMs := q.opts.NowIn(q.state)
	since, err := q.state.RevisionAt(nowMs - min(swapWindowMs, nowMs))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	earlier, err := q.state.ReplacedAfter(state.TableKey(on.Warehouse, on.Namespace, on.Name), since)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	states := []*state.View{q.state}
	for _, revision := range earlier {
		states = append(states, q.state.At(max(revision, since)))
	}
	byClone := map[string]*state.CloneSource{}
	for _, v := range states {
		rec, _, _, err := v.Table(on.Warehouse, on.Namespace, on.Name)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if rec.GetSource() != nil {
			byClone[string(rec.Id)] = rec.Source
		}
	}
	return byClone, nil
}

// requireSource denies the rows of a clone unless the user may read its source without a mask or filter.
func (q *request) requireSource(on authz.Resource) error {
	sources, err := q.recentSources(on)
	for _, source := range sources {
		decision, err := q.user.DecideOnSource(q.ctx, q.state, source)
		if err != nil {
			return err
		}
		if !decision.Allowed {
			q.audited = serve.DelegatedCheck{Action: authz.ActionLoadTable, Resource: decision.Table, Access: authz.AccessRead, Decision: decision.Decision}
			return deniedSource
		}
	}
	return err
}

// refuseCloneInView denies reading a clone through a definer view. The node does not know who is querying the view, so it can't check
// whether that user may read the source.
func (q *request) refuseCloneInView(on authz.Resource) error {
	sources, err := q.recentSources(on)
	if len(sources) > 0 {
		return deniedDefiner
	}
	return err
}
