package policy

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Rename describes the renaming of a table or view within its warehouse.
type Rename struct {
	From, To authz.Resource
	// Dropped is true if the object was dropped, and an undrop restores it under another name. The object's labels are then unknown.
	Dropped bool
	// ViewColumns has the schemas of a view. It is nil for a table, and for a view whose schemas are unknown.
	ViewColumns *types.SchemaHistory
	// ShowsPolicies is true if the caller may know the names of the policies.
	ShowsPolicies bool
}

// RenameWarnings returns a warning for each policy that a rename would escape. Such a policy forbids or restricts reading the object under its
// old name, but not under its new name.
func (p *Policies) RenameWarnings(ctx context.Context, read ledger.Read, q Rename) (warnings []string, _ error) {
	v, err := p.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	var sets cedar.Sets
	if sets.Cluster, _, err = inForce(v, ""); err != nil {
		return nil, err
	}
	if sets.Warehouse, _, err = inForce(v, q.From.Warehouse); err != nil {
		return nil, err
	}
	if !q.Dropped {
		for _, name := range []*authz.Resource{&q.From, &q.To} {
			if _, err := name.ReadLabels(v); err != nil {
				return nil, ledger.Unreadable(err)
			}
		}
		q.To.Labels = state.MergeLabels(q.To.Labels, q.From.ModelLabels, q.From.Labels)
	}
	for _, ref := range sets.LiftedByRename(q.From, q.To, q.ViewColumns) {
		name, limit := "a policy", "mask or row filter"
		if q.ShowsPolicies {
			name = "policy " + ref.String()
		}
		if ref.Forbid {
			limit = "forbid"
		}
		warnings = append(warnings, fmt.Sprintf("the %s of %s does not apply to the new name, so readers there see the hidden data; "+
			"extend the policy to that name, or use floeberg mask create or filter create", limit, name))
	}
	return slices.Compact(warnings), nil
}
