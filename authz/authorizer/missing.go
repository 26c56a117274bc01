package authorizer

import (
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// notFoundResource returns the resource to report as "not found" when a request is denied, or nil for a 403. The result is the
// warehouse if the principal may not see the warehouse, and otherwise the hidden resource. A hidden resource gets the same
// response as it would if it did not exist.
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
		// A nonexistent object has no labels. If the request would get a 403 for such an object, then a 404 for this labeled
		// object would reveal that the object exists.
		missing := r.Resource
		missing.Labels, missing.ModelLabels = &state.Labels{}, &state.Labels{}
		if may(see, missing) && !may(r.Action, missing) {
			return nil
		}
	}
	return &r.Resource
}
