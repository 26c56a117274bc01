package authorizer

import (
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// notFoundResource chooses the response to a denied request. It returns the resource to report as "not found", or nil for a 403. If the
// whole warehouse is hidden from the principal, the result is the warehouse. If only the requested resource is hidden, the result is the
// requested resource. A hidden resource thus gets the same response as a nonexistent one.
func notFoundResource(r authz.Request, allowed func(authz.Request) bool) *authz.Resource {
	may := func(a authz.Action, on authz.Resource) bool {
		asked := r
		asked.Action, asked.Resource = a, on
		return allowed(asked)
	}
	if r.Resource.Warehouse == "" {
		return nil // the cluster and its policies always exist
	}
	warehouse := authz.Resource{Kind: authz.KindWarehouse, Warehouse: r.Resource.Warehouse}
	if !may(authz.ActionGetConfig, warehouse) && !may(authz.ActionShowWarehouse, warehouse) {
		return &warehouse
	}
	see := r.Resource.Kind.LoadAction()
	if inWarehouse := see != authz.ActionGetConfig; !inWarehouse || may(see, r.Resource) {
		return nil
	}
	if r.Resource.Labels != nil {
		// If an object is hidden because of its labels, it must get the same response as a nonexistent object. A nonexistent object has no labels,
		// so decide again without labels. If that yields a 403, return a 403 here too, because a 404 would reveal that the object exists.
		missing := r.Resource
		missing.Labels, missing.ModelLabels = &state.Labels{}, &state.Labels{}
		if may(see, missing) && !may(r.Action, missing) {
			return nil
		}
	}
	return &r.Resource
}
