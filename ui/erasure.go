package ui

import (
	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// erasureOf returns a table's status of erasure, or nil. The page is also shown if the caller may not read that.
func erasureOf(r *request, at place) *management.Erasure {
	found, _ := effectiveProperties(r, at)
	return found.Erasure
}

func effectiveProperties(r *request, at place) (found management.EffectiveProperties, _ error) {
	namespace, table := at.name.Split()
	path, err := r.api.WarehousePath(r.Context(), "/namespaces/"+client.NamespaceSegment(namespace)+"/tables/"+client.Segment(table)+"/properties")
	if err == nil {
		err = r.api.Get(r.Context(), path, nil, &found)
	}
	return found, err
}
