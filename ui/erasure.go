package ui

import (
	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// erasureOf returns a table's status of erasure, or nil. The page is also shown if the caller may not read that.
func erasureOf(r *request, at place) *management.Erasure {
	namespace, table := at.name.Split()
	var found management.EffectiveProperties
	path, err := r.api.WarehousePath(r.Context(), "/namespaces/"+client.NamespaceSegment(namespace)+"/tables/"+client.Segment(table)+"/properties")
	if err != nil || r.api.Get(r.Context(), path, nil, &found) != nil {
		return nil
	}
	return found.Erasure
}
