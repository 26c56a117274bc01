package catalog

import (
	"cmp"
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// maxHelpers limits the extra concurrent store calls of all transactions on a node together. Each transaction may always make one call, which
// does not count towards this limit. The value leaves a quarter of a store's concurrent calls to other requests.
const maxHelpers = 48

// core gives access to the state and the stores. Catalog, History and Appends share one core.
type core struct {
	opts   Options
	ledger *ledger.Ledger
	files  *metadata.Files
	cache  *metadata.Cache
	// schemas caches the schemas of the tables and views that have labelled columns.
	schemas *newest.Cache[*types.SchemaHistory]
	// calls limits the concurrent store calls of requests that access the files of many tables.
	calls parallel.Limit
}

// view opens a view of the state with the requested consistency, and looks up a warehouse in it. The caller closes the
// view.
func (c *core) view(ctx context.Context, read ledger.Read, warehouse string) (*state.View, *WarehouseInfo, error) {
	v, err := c.ledger.View(ctx, read)
	if err != nil {
		return nil, nil, err
	}
	wh, err := c.warehouse(v, warehouse)
	if err != nil {
		v.Close()
		return nil, nil, err
	}
	return v, wh, nil
}

// WarehouseInfo is a warehouse as clients see it.
type WarehouseInfo struct {
	folders.Warehouse
	// Defaults and Overrides are settings for clients.
	Defaults, Overrides map[string]string
	// ServerPlanning is true if clients should use server-side scan planning.
	ServerPlanning bool
	// ReadOnly refuses all changes. MaxFormatVersion is the highest allowed format version of tables; 0 allows all.
	ReadOnly         bool
	MaxFormatVersion uint32
	// PurgeDelayMs is how long a drop with purge can be undone. PurgeDelayIsDefault is true if the warehouse has stored no delay.
	PurgeDelayMs        uint64
	PurgeDelayIsDefault bool
	// Properties are inherited by the warehouse's tables.
	Properties map[string]string
	// Maintenance lists the kinds of maintenance that are scheduled for tables without their own setting, or is "off".
	// MaintenanceEngine is the URL of a maintenance engine (see package engine), or "".
	Maintenance, MaintenanceEngine string
	Revision                       uint64
	Index                          uint64
}

// Warehouse returns a warehouse by name; "" is the default one.
func (c *core) Warehouse(ctx context.Context, read ledger.Read, name string) (*WarehouseInfo, error) {
	v, wh, err := c.view(ctx, read, name)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return wh, nil
}

func (c *core) warehouse(v *state.View, name string) (*WarehouseInfo, error) {
	name = c.warehouseName(name)
	value, ok, err := v.Get(state.WarehouseKey(name))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok {
		return nil, ledger.NoSuchWarehouse(name)
	}
	rec := &state.Warehouse{}
	if err := state.Decode(value, rec); err != nil {
		return nil, ledger.Unreadable(err)
	}
	purgeDelay, isDefault := warehouse.PurgeDelayOf(rec)
	return &WarehouseInfo{
		Warehouse: folders.Warehouse{Name: rec.Name, Root: rec.Root, AllowedRoots: rec.AllowedRoots},
		Defaults:  rec.GetClients().GetDefaults(), Overrides: rec.GetClients().GetOverrides(),
		ServerPlanning: rec.GetClients().GetServerPlanning(),
		ReadOnly:       rec.GetReadOnly(), MaxFormatVersion: rec.GetMaxFormatVersion(), Properties: rec.GetProperties(),
		PurgeDelayMs: uint64(purgeDelay.Milliseconds()), PurgeDelayIsDefault: isDefault,
		Maintenance: cmp.Or(rec.GetMaintenance(), "off"), MaintenanceEngine: rec.GetMaintenanceEngine(), Revision: value.Revision, Index: v.Index,
	}, nil
}

func (c *core) warehouseName(name string) string {
	if name == "" {
		return c.opts.DefaultWarehouse()
	}
	return name
}
