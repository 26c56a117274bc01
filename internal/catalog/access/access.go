// Package access gives the clients of the catalog access to the files of tables.
package access

import (
	"cmp"
	"context"
	"log/slog"
	"maps"

	"golang.org/x/sync/singleflight"

	"github.com/floeberg/floeberg/internal/base/bounded"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// Stores has the stores of the warehouses.
type Stores interface {
	// Of returns the store of a warehouse.
	Of(ctx context.Context, name string) (*warehouse.Store, error)
}

// Access gives clients access to the files of tables, through vended credentials or remote signing. It is safe for concurrent use.
type Access struct {
	// Logger may be replaced before the first use.
	Logger *slog.Logger

	stores           Stores
	defaultWarehouse func() string

	// issued caches the credentials for each table's current period. See Offer.Period.
	issued  *bounded.Cache[cached]
	issuing singleflight.Group
}

// New returns an Access for the files in the warehouses' stores.
func New(stores Stores, defaultWarehouse func() string) *Access {
	issued := bounded.New[cached](bounded.Options{Entries: maxCredentials})
	return &Access{Logger: slog.Default(), stores: stores, defaultWarehouse: defaultWarehouse, issued: issued}
}

// Offer describes how a client gets access to the files of a warehouse.
type Offer struct {
	// Way is the method of access, such as vended credentials. It is DelegateNothing if the client must use its own credentials.
	Way warehouse.Delegation
	// Store has the warehouse's store.
	Store *warehouse.Store

	access *Access
}

// Choose returns the way in which a client gets access to the files of a warehouse. The name "" selects the
// default warehouse. See [warehouse.Store.Choose].
func (a *Access) Choose(ctx context.Context, name string, asked []warehouse.Delegation) (*Offer, error) {
	store, err := a.stores.Of(ctx, cmp.Or(name, a.defaultWarehouse()))
	if err != nil {
		return nil, err
	}
	return &Offer{Way: store.Choose(asked...), Store: store, access: a}, nil
}

// SharesKeys reports whether the client would get the store's own credentials, which no grant limits.
func (o *Offer) SharesKeys() bool {
	return o.Way == warehouse.DelegateCredentials && o.Store.Issuer.Lifetime() == 0
}

// Settings returns the settings with which clients find the store. None of them is secret.
func (o *Offer) Settings() map[string]string { return maps.Clone(o.Store.Settings) }
