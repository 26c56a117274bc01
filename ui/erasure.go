package ui

import (
	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// erasureOf returns a table's erasure status, or nil. It ignores errors, so that the page opens for callers that may not
// read the status.
func erasureOf(r *request, at place) *management.Erasure {
	found, _ := effectiveProperties(r, at)
	return found.Erasure
}

// effectiveProperties returns a table's own and inherited properties. After an error, the result is empty.
func effectiveProperties(r *request, at place) (management.EffectiveProperties, error) {
	found, err := client.Call(r.Context(), r.api, management.OpShowEffectiveProperties.Of(at.name))
	if err != nil {
		return management.EffectiveProperties{}, err
	}
	return *found, nil
}
