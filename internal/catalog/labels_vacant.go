package catalog

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// VacantName is a name that has labels, but no table or view.
type VacantName struct {
	ID     Identifier
	Labels Labels
}

// VacantNames is a page of vacant names.
type VacantNames struct {
	Names []VacantName
	Next  string // "" on the last page
	Index uint64
}

// VacantQuery selects vacant names.
type VacantQuery struct {
	Warehouse string
	// Below is a namespace, which need not exist. It is empty for the whole warehouse.
	Below Namespace
	// Visible reports whether the caller may see the labels of a vacant name. MightBeVisible is a fast precheck for any labelled name.
	Visible, MightBeVisible func(Identifier) bool
}

// ListVacantLabels returns the labels that dropped and renamed tables and views have left on their names.
func (c *Catalog) ListVacantLabels(ctx context.Context, read ledger.Read, q VacantQuery, page ledger.Page) (*VacantNames, error) {
	if len(q.Below) > 0 {
		if err := CheckPath(NamespaceObject, q.Below); err != nil {
			return nil, err
		}
	}
	v, wh, err := c.core.view(ctx, read, q.Warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	out := &VacantNames{Index: v.Index}
	ranges := state.LabelsBelow(wh.Name, q.Below, maxNamespaceDepth)
	out.Next, err = ledger.ScanPageIn(v, state.LabelsIn(wh.Name), ranges, page, func(key []byte, _ state.Value) (func(), error) {
		_, namespace, name, err := state.LabelsName(key)
		if err != nil {
			return nil, err
		}
		id := Identifier{namespace, name}
		if !q.MightBeVisible(id) {
			return nil, nil
		}
		kept, err := vacantLabels(v, wh.Name, id)
		if err != nil || kept.IsEmpty() || !q.Visible(id) {
			return nil, err
		}
		labels, err := resolveLabels(kept, 0, noSchemas)
		return func() { out.Names = append(out.Names, VacantName{id, labels}) }, err
	})
	return out, err
}
