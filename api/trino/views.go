package trino

import (
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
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

// checkOpenToViews authorizes reading a table or view through a definer view, which is a view that runs with its owner's permissions. The
// read is denied if a policy, mask or filter restricts the object for any principal, because the node does not know who is querying the
// view. A mask or filter can allow such views. The check ignores the request's columns, because Trino does not always list all of them.
func (q *request) checkOpenToViews(on authz.Resource) error {
	if err := q.refuseCloneInView(on); err != nil {
		return err
	}
	blockers, err := q.user.DefinerViewBlockers(q.state, on)
	if err != nil {
		return err
	}
	applying, inapplicable, err := q.user.Split(q.state, on, blockers)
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
// the table that is read. So table_changes is denied if any policy, mask or filter in the warehouse blocks such views.
func (q *request) executeForView(n name) error {
	if err := q.executeFunction(n); err != nil || q.action.Resource.functionName() != "table_changes" {
		return err
	}
	blockers, err := q.user.DefinerViewBlockers(q.state, q.warehouse(n))
	if err != nil || len(blockers) == 0 {
		return err
	}
	return deniedDefiner
}
