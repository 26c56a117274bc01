package trino

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// readForView authorizes reading a table through a view that runs as its owner. Trino sends the view's owner as the
// user of this request.
func (q *request) readForView(n name) error {
	if err := q.read(n); err != nil {
		return err
	}
	n.Table, _, _ = strings.Cut(n.Table, "$") // Check the base table, because orders$files reveals its column bounds.
	o, err := q.existing(n)
	if err != nil {
		return err
	}
	if err := q.checkOpenToViews(o.Resource); err != nil {
		return err
	}
	id := catalog.Identifier{Namespace: o.Namespace, Name: o.Name}
	found, err := catalog.FindInvokerView(q.ctx, q.state, o.Warehouse, id, q.identity.User)
	if err != nil || found == catalog.NoInvokerView {
		return err
	}
	return deniedInvoker
}

// checkOpenToViews authorizes reading a table or view through a definer view, which is a view that runs with its owner's permissions. If a
// mask or filter on the object blocks definer views, the read is denied. A mask or filter for any principal counts, because the node does not
// know who is querying the view. The check ignores the columns in the request, because Trino does not always list all of them.
func (q *request) checkOpenToViews(on authz.Resource) error {
	rules, err := authz.ClosedRulesOver(q.state, on)
	if err != nil {
		return ledger.Unreadable(err)
	}
	applying, inapplicable, err := q.user.Split(q.state, on, rules.Restrictions())
	if err == nil && len(applying) == 0 {
		applying, err = q.appliedRecently(on, inapplicable)
	}
	if err != nil || len(applying) == 0 {
		return err
	}
	q.audited.Decision.Restrictions = applying
	return deniedDefiner
}

// executeForView authorizes a function call in a view that runs as its owner. For the function table_changes, Trino's request does not name
// the table that is read. So table_changes is denied if any mask or filter in the warehouse blocks views that run as their owner.
func (q *request) executeForView(n name) error {
	if err := q.executeFunction(n); err != nil || q.action.Resource.functionName() != "table_changes" {
		return err
	}
	for e, err := range state.All[state.Rules](q.state, q.warehouse(n).RuleScope().Tree()) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if slices.ContainsFunc(e.Record.Rules, (*state.Rule).DeniesDefinerViews) {
			return deniedDefiner
		}
	}
	return nil
}
