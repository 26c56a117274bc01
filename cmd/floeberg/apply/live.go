package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// live reads the cluster's state, and remembers the responses. After the first error it sends no more requests and returns
// empty results, so check err before you act on any result.
type live struct {
	client *client.Client
	err    error
	cache  map[string]any
	// inherited is the cache of the live that reads ahead through this one. It is only read.
	inherited map[string]any
}

func (l *live) fail(err error) { l.err = cmp.Or(l.err, err) }

// cached runs request once for each key, and returns the cached result afterwards. If the response has one of the
// ignored HTTP statuses, the result is the zero value.
func cached[T any](l *live, key string, request func() (T, error), ignored ...int) T {
	if result, known := l.inherited[key].(T); known {
		return result
	}
	if _, known := l.cache[key]; !known && l.err == nil {
		result, err := request()
		if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Type != "" && slices.Contains(ignored, refusal.Status) {
			err = nil
		}
		l.cache[key] = result
		l.fail(err)
	}
	result, _ := l.cache[key].(T)
	return result
}

func (l *live) catalog(warehouse string) *client.Client {
	return cached(l, "catalog "+warehouse, func() (*client.Client, error) { return l.client.InWarehouse(warehouse), nil })
}

func (l *live) caller(ctx context.Context) *management.Caller {
	return cmp.Or(cached(l, "caller", func() (*management.Caller, error) { return client.Call(ctx, l.client, management.OpWhoami) }), &management.Caller{})
}

// may reports whether the caller has a permission on a place now.
func (l *live) may(ctx context.Context, action authz.Action, on place) bool {
	allowed := cached(l, "permissions "+on.String(), func() ([]string, error) {
		if on.kind == kindCluster {
			return l.caller(ctx).OnCluster, nil
		}
		query := url.Values{"warehouse": {on.warehouse}}
		if len(on.path) > 0 {
			query.Set("name", cli.PathParam(on.path))
		}
		caller, err := client.Call(ctx, l.client, management.OpWhoami.With(query))
		if err != nil {
			return nil, err
		}
		if len(caller.OnLevels) == 0 {
			return caller.OnWarehouse, nil
		}
		return caller.OnLevels[len(caller.OnLevels)-1], nil
	})
	return slices.Contains(allowed, string(action))
}

// validKeys returns the valid API keys, or nil if the caller may not list keys.
func (l *live) validKeys(ctx context.Context) []management.Key {
	if !slices.Contains(l.caller(ctx).OnCluster, string(authz.ActionListKeys)) {
		return nil
	}
	return cached(l, "keys", func() ([]management.Key, error) {
		return cli.AllItems(ctx, l.client, management.OpListKeys, func(page *management.KeyList) []management.Key {
			return slices.DeleteFunc(page.Keys, func(k management.Key) bool { return k.Status == "expired" || k.Status == "revoked" })
		})
	})
}

// warehouse returns the named warehouse, or nil if it does not exist or the caller may not see its settings.
func (l *live) warehouse(ctx context.Context, name string) *management.Warehouse {
	return cached(l, "warehouse "+name, func() (*management.Warehouse, error) {
		return client.Call(ctx, l.client, management.OpShowWarehouse.In(name))
	}, http.StatusNotFound, http.StatusForbidden)
}

func (l *live) counts(ctx context.Context, warehouse string) *management.WarehouseStatus {
	return cmp.Or(cached(l, "counts "+warehouse, func() (*management.WarehouseStatus, error) {
		return client.Call(ctx, l.client, management.OpShowWarehouseStatus.In(warehouse))
	}), &management.WarehouseStatus{})
}

func policyQuery(warehouse string) url.Values {
	if warehouse == "" {
		return nil
	}
	return url.Values{"warehouse": {warehouse}}
}

// policies returns the policies of a warehouse, or of the cluster for "". It returns nil if the caller sees no such set.
func (l *live) policies(ctx context.Context, warehouse string) *policies {
	return cached(l, "policies "+warehouse, func() (*policies, error) {
		v, err := client.Call(ctx, l.client, management.OpGetPolicies.With(policyQuery(warehouse)))
		if err != nil {
			return nil, err
		}
		set, err := cedar.Load(cli.OrEmpty(v.Text), warehouse)
		if err != nil {
			return nil, err
		}
		return &policies{text: cli.OrEmpty(v.Text), set: set, version: v.Version}, nil
	}, http.StatusNotFound, http.StatusForbidden)
}

// properties returns the properties of a warehouse or namespace, or nil if the caller can't see it.
func (l *live) properties(ctx context.Context, on place) map[string]string {
	if on.kind == kindWarehouse {
		return cmp.Or(l.warehouse(ctx, on.warehouse), &management.Warehouse{}).Properties
	}
	return cached(l, "properties "+on.String(), func() (map[string]string, error) { return l.catalog(on.warehouse).Namespace(ctx, on.path) }, http.StatusNotFound)
}

// tables returns the tables and views of a namespace, sorted by name.
func (l *live) tables(ctx context.Context, in place) []place {
	return cached(l, "tables "+in.String(), func() (all []place, _ error) {
		for _, kind := range []client.Kind{client.KindTable, client.KindView} {
			for name, err := range l.catalog(in.warehouse).Entries(ctx, kind, in.path) {
				if err != nil {
					return nil, err
				}
				all = append(all, place{kindTable, in.warehouse, name})
			}
		}
		slices.SortFunc(all, place.compare)
		return all, nil
	})
}

func (l *live) hasWarehouse(ctx context.Context, name string) bool {
	return cached(l, "config "+name, func() (string, error) { return l.catalog(name).Warehouse(ctx) }, http.StatusNotFound) == name
}

func (l *live) exists(ctx context.Context, on place) bool {
	switch on.kind {
	case kindWarehouse:
		return l.hasWarehouse(ctx, on.warehouse)
	case kindNamespace:
		return l.properties(ctx, on) != nil
	case kindTable:
		return l.exists(ctx, on.parent()) && l.hasTable(ctx, on)
	}
	return true
}

// hasTable reports whether a table or view exists. It also finds an object that listings hide, if the caller may see the grants
// on that object.
func (l *live) hasTable(ctx context.Context, on place) bool {
	if _, listed := slices.BinarySearchFunc(l.tables(ctx, on.parent()), on, place.compare); listed {
		return true
	}
	return cached(l, "exists "+on.String(), func() (bool, error) {
		page, err := client.Call(ctx, l.client, management.OpListGrants.In(on.warehouse).With(on.query()))
		if err != nil {
			return false, err
		}
		return len(page.Warnings) == 0, nil // The grant listing has a warning only if the name does not exist.
	})
}

// grants returns the grants on, above and below a place. The caller must be allowed to see every grant that a section for this place would
// manage. Otherwise the method fails.
func (l *live) grants(ctx context.Context, on place) []management.Grant {
	if !l.hasWarehouse(ctx, on.warehouse) {
		return nil
	}
	query := on.query()
	if on.kind == kindNamespace { // Only a namespace's section manages the names below it.
		query.Set("complete", "true")
	}
	return cached(l, "grants "+on.String(), func() ([]management.Grant, error) {
		return cli.AllItems(ctx, l.client, management.OpListGrants.In(on.warehouse).With(query), func(page *management.GrantList) []management.Grant {
			if page.OnlyOwn {
				l.fail(fmt.Errorf("you may not see all grants of %s: check the name, and use a key that has own on it, and that no policy forbids ShowGrants there", on))
			}
			return page.Grants
		})
	})
}

// restrictions returns the masks and filters on, above and below a place.
func (l *live) restrictions(ctx context.Context, on place) []management.Restriction {
	if !l.hasWarehouse(ctx, on.warehouse) {
		return nil
	}
	return cached(l, "restrictions "+on.String(), func() ([]management.Restriction, error) {
		return cli.AllItems(ctx, l.client, management.OpListRestrictions.In(on.warehouse).With(on.query()),
			func(page *management.RestrictionList) []management.Restriction { return page.Restrictions })
	})
}

// decide evaluates policies for the caller locally, ignoring grants. A policy that needs the client's address or labels
// can't be evaluated here. In that case, decide assumes that the request is allowed.
func (l *live) decide(ctx context.Context, sets cedar.Sets, action authz.Action, on authz.Resource) cedar.Result {
	c := l.caller(ctx)
	who := authz.Principal{ID: c.ID, Name: c.Name, Tenant: c.Tenant, Groups: c.Groups, AuthMethod: authz.AuthMethod(c.Authentication), Type: authz.TypeService}
	if who.AuthMethod == authz.AuthOIDC {
		who.Type = authz.TypeUser
	}
	d := sets.Decide(authz.Request{Principal: who, Action: action, Resource: on, Context: authz.Context{Time: time.Now()}})
	d.Allowed = d.Allowed || len(d.Failures) > 0 || who.AuthMethod == authz.AuthNone
	return d
}
