package app

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/api/trino"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/authz/rule"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// trinoRoutes returns the routes that serve Trino's authorization requests.
func (a *services) trinoRoutes() []serve.Route {
	c := a.config.Trino
	users := trino.Users{Groups: c.GroupsMap}
	if c.Issuer != "" {
		users = trino.Users{Prefix: oidc.IDPrefix + c.Issuer + "#", NameClaim: a.config.OIDC.NameClaim, Groups: map[string][]string{}}
		for _, names := range []map[string][]string{c.GroupsMap, a.config.OIDC.GroupsMap} {
			for name, groups := range names {
				users.Groups[name] = slices.Concat(users.Groups[name], groups)
			}
		}
	}
	return trino.Routes(trino.Options{Enabled: c.AccessControl, Users: users, Certificates: &a.trinoCert, Ledger: a.ledger, NowIn: a.ledger.NowIn, Catalog: a.catalog})
}

// openViews returns a health check. The check finds views through which users can bypass masks and row filters.
func (a *services) openViews() health.Check {
	return (&rule.OpenViews{Ledger: a.ledger, TableSchemaHistory: func(ctx context.Context, on authz.Resource) (*types.SchemaHistory, error) {
		id := catalog.Identifier{Namespace: on.Namespace, Name: on.Name}
		t, err := a.catalog.LoadTable(ctx, on.Warehouse, id, catalog.LoadOptions{Read: ledger.Read{Consistency: cluster.Local}, RefsOnly: true})
		if err != nil {
			return nil, err
		}
		return iceberg.ReadSchemaHistory(t.Metadata...)
	}}).Problems
}
