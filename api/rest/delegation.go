package rest

import (
	"net/http"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/warehouse"
)

// accessDelegation returns the file access methods that the client lists in X-Iceberg-Access-Delegation. An empty result means that the
// catalog chooses. Unknown methods are ignored, as the protocol requires. A client that needs no access sends "none".
func accessDelegation(h http.Header) []warehouse.Delegation {
	var out []warehouse.Delegation
	for _, line := range h.Values("X-Iceberg-Access-Delegation") {
		for item := range strings.SplitSeq(line, ",") {
			switch way := warehouse.Delegation(strings.ToLower(strings.TrimSpace(item))); way {
			case warehouse.DelegateCredentials, warehouse.DelegateSigning, warehouse.DelegateNothing:
				out = append(out, way)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}
