package ui

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

const accountPath = "/ui/account"

// permissions is the API's response about the user's permissions at a place and above it.
type permissions struct {
	at     place
	caller management.Caller
	err    error
}

// here returns the place that the address of the page names.
func (r *request) here() place {
	query := r.URL.Query()
	return place{warehouse: query.Get("warehouse"), name: query["in"]}
}

// permissionsAt asks the API for the user's permissions, unless an earlier response for this page covers the place.
func (r *request) permissionsAt(at place) *permissions {
	for _, known := range r.permissions {
		if (at.warehouse == known.at.warehouse || at.warehouse != "" && at.warehouse == known.caller.Warehouse) && within(known.at.name, at.name) {
			return known
		}
	}
	asked := &permissions{at: at}
	query := url.Values{"warehouse": {at.warehouse}, "name": {strings.Join(at.name, serve.Separator)}}
	asked.caller, asked.err = r.whoami(query)
	r.permissions = append(r.permissions, asked)
	return asked
}

// within reports whether name is equal to above, or is one of its descendants.
func within(name, above client.Name) bool {
	return len(above) <= len(name) && slices.Equal(name[:len(above)], above)
}

// localContext returns a context for reads from this node's own state, so that the frame of a page needs no leader.
func (r *request) localContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithValue(r.Context(), localReadKey{}, true), readTimeout)
}

// whoami reads the user's identity and permissions from this node's own state. After an error, the result is empty.
func (r *request) whoami(query url.Values) (management.Caller, error) {
	ctx, cancel := r.localContext()
	defer cancel()
	caller, err := client.Call(ctx, r.api, management.OpWhoami.With(query))
	if err != nil {
		return management.Caller{}, err
	}
	return *caller, nil
}

// may reports whether to offer the user an action on the cluster or its policies. If the permissions are
// unknown, it returns true: the API decides in any case.
func (r *request) may(action authz.Action) bool {
	known := r.permissionsAt(r.here())
	return known.err != nil || slices.Contains(known.caller.OnCluster, string(action))
}

// mayAt is like may, for an action on a warehouse or its policies, a namespace, a table or a view. It makes an extra
// API request for each place other than the page's own place and its ancestors.
func (r *request) mayAt(action authz.Action, at place) bool {
	r.permissionsAt(r.here())
	known := r.permissionsAt(at)
	switch levels := known.caller.OnLevels; {
	case known.err != nil:
		return true
	case len(at.name) == 0:
		return slices.Contains(known.caller.OnWarehouse, string(action))
	default:
		return len(at.name) <= len(levels) && slices.Contains(levels[len(at.name)-1], string(action))
	}
}

// account shows the user's identity.
func (c *console) account(r *request) (templ.Component, error) {
	known := r.permissionsAt(r.here())
	return accountPage(r, &known.caller), known.err
}
