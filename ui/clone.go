package ui

import (
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// loadTable loads the table of a page or form, and sets r.clone.
func (r *request) loadTable(at place) (*client.Table, error) {
	t, err := r.api.TableWithoutHistory(r.Context(), at.name)
	if err == nil && strings.EqualFold(t.Properties["gc.enabled"], "false") { // as in each clone
		found, _ := effectiveProperties(r, at) // The page of a damaged table or of the past still opens.
		r.clone = found.Clone
	}
	return t, err
}

func sourcePlace(source *management.TableToClone) place {
	return place{source.Warehouse, source.Namespace}.child(source.Name)
}

// dropConsequences returns what the drop of the page's namespace, table or view means.
func (r *request) dropConsequences() []string {
	if r.clone == nil {
		return dropConsequences[r.kind()]
	}
	return append([]string{
		"It is a clone. Its source does not change, and keeps the cloned files until the clone can no longer be restored. The size below includes them.",
	}, dropConsequences[r.kind()]...)
}
