package ledger

import "github.com/floeberg/floeberg/fsm/state"

// Permissions is the part of catalog.Permissions that a Change carries: the checks for objects that only its plan finds.
type Permissions interface {
	// MayWrite reports whether the caller may commit to another table without a mask or filter, and so share a directory with it.
	MayWrite(table *state.LocationOwner) bool
	// MayTake reports whether the caller may read the table of a claim without a mask or filter, and so have its directory.
	MayTake(claim *state.Claim) (bool, error)
	// RequireUsable returns an error if a mask or filter would keep the caller from a new table or view with these columns.
	RequireUsable(path []string, view bool, columns func() ([]string, error)) error
	// LiftedPolicySets returns the sets with a policy whose mask, filter or forbid of reads ends if a table or view gets another name
	// or other labels. viewColumns is nil for a table, which such a policy denies if it lacks the columns.
	LiftedPolicySets(
		v *state.View, warehouse string, from, to []string, labels, newLabels *state.Labels, viewColumns func() ([]string, error),
	) ([]string, error)
	// MayManagePolicies reports whether the caller may change a policy set: that of a warehouse, or for "" that of the cluster.
	MayManagePolicies(set string) (bool, error)
	// MayDropRules reports whether the caller may drop the masks and filters of a scope over a table, or over a view.
	MayDropRules(scope state.RuleScope, view bool) (bool, error)
	// DropsToUnregister reports whether a drop without a purge means that the caller moves the table to another catalog.
	DropsToUnregister() bool
	// MayLocateIn reports whether the caller may choose directories in a namespace's location; for nil, anywhere in the warehouse.
	MayLocateIn(namespace []string) bool
	// MayOwnViews reports whether the caller may write a view that runs as a user. Inherited is true if a new query keeps the
	// user of the old one.
	MayOwnViews(inherited bool) (bool, error)
	// RequireRetentionChange returns an error unless the caller may change the row retention of a table.
	RequireRetentionChange(warehouse string, path []string) error
	// MayManageView reports whether the caller may manage the grants of a view with this name and these labels.
	MayManageView(warehouse string, path []string, labels *state.Labels) (bool, error)
	// PoliciesUseLabels reports whether a policy that applies in a warehouse depends on labels.
	PoliciesUseLabels(v *state.View, warehouse string) (bool, error)
	// RequireLabelMove returns an error if labels would open access at a new name, or lose their effect there.
	RequireLabelMove(v *state.View, move LabelMove) error
}

// LabelMove is the arrival of a labelled table or view at a name.
type LabelMove struct {
	Warehouse string
	View      bool
	From, To  []string
	// Arriving are the labels that it brings, and Present those that the name has already.
	Arriving, Present *state.Labels
}
