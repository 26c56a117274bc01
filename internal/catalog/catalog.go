package catalog

import (
	"cmp"
	"context"
	"errors"
	"log/slog"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

// Observer is told of events inside the catalog. Nil members are skipped.
type Observer struct {
	// CacheLookup is called for each lookup of a table's document.
	CacheLookup func(hit bool)
	// OrphanKept is called for each metadata file that no table points to and that
	// could not be deleted.
	OrphanKept func(location string)
	// Reported is called for each metrics report of a client.
	Reported func(*Report)
}

// Options configure a Catalog.
type Options struct {
	// Ledger is required.
	Ledger *ledger.Ledger
	// Tasks gets the purges of dropped tables. Required.
	Tasks *tasks.Queue
	// Stores is required.
	Stores metadata.StoreOf
	Logger *slog.Logger
	// NewUUID makes random UUIDs in text form. Required.
	NewUUID func() string
	// DefaultWarehouse is used for requests that name no warehouse.
	DefaultWarehouse func() string
	// CacheBytes is half of the memory for cached tables: their documents and their decoded
	// metadata. Manifest lists get another half of it, and paths an eighth. Default 64 MiB.
	CacheBytes int64
	// MaxMetadataBytes bounds a table's document. Default 256 MiB.
	MaxMetadataBytes int64
	// VerifyMetadata makes each load check that the table's metadata file exists.
	VerifyMetadata bool
	// Leads reports whether this node is the leader. Default: it is.
	Leads func() bool
	// AskLeader sends a question to AnswerAppend on the leader. After cluster.ErrUnavailable it has not arrived.
	AskLeader func(ctx context.Context, question []byte) (answer []byte, err error)
	Observer  Observer
}

func (o *Options) setDefaults() {
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Leads == nil {
		o.Leads = func() bool { return true }
	}
	if o.CacheBytes == 0 {
		o.CacheBytes = 64 << 20
	}
	if o.MaxMetadataBytes == 0 {
		o.MaxMetadataBytes = 256 << 20
	}
}

// Catalog reads and changes namespaces, tables and views. All that other nodes need is
// in the replicated state. It is safe for concurrent use.
type Catalog struct {
	opts    Options
	ledger  *ledger.Ledger
	files   *metadata.Files
	cache   *metadata.Cache
	calls   parallel.Limit
	appends *appends
	reports reports
}

// New makes a catalog. Close it.
func New(opts Options) (*Catalog, error) {
	opts.setDefaults()
	switch {
	case opts.Ledger == nil:
		return nil, errors.New("catalog: Ledger is missing")
	case opts.Tasks == nil:
		return nil, errors.New("catalog: Tasks is missing")
	case opts.Stores == nil:
		return nil, errors.New("catalog: Stores is missing")
	case opts.NewUUID == nil:
		return nil, errors.New("catalog: NewUUID is missing")
	}
	cache, err := metadata.NewCache(opts.CacheBytes, opts.Observer.CacheLookup)
	if err != nil {
		return nil, err
	}
	appends, err := newAppends(opts.CacheBytes / 2)
	if err != nil {
		return nil, err
	}
	c := &Catalog{
		opts: opts, ledger: opts.Ledger, cache: cache, calls: parallel.AtOnce(1 + maxHelpers),
		files:   metadata.NewFiles(metadata.Options{Stores: opts.Stores, NewUUID: opts.NewUUID, MaxBytes: opts.MaxMetadataBytes, Logger: opts.Logger, OrphanKept: opts.Observer.OrphanKept}),
		appends: appends,
	}
	return c, nil
}

// Close waits briefly for files that are being deleted. Call it once. Requests may
// still be running; the files that they abandon stay.
func (c *Catalog) Close() { c.files.Close() }

// FolderUpgrade returns the upgrade of the tables that older programs have created.
func (c *Catalog) FolderUpgrade() *folders.Upgrade {
	return &folders.Upgrade{Ledger: c.ledger, Files: c.files, Leads: c.opts.Leads, Logger: c.opts.Logger}
}

// view returns a read's state and a warehouse in it. The caller closes the state.
func (c *Catalog) view(ctx context.Context, read ledger.Read, warehouse string) (*state.View, *WarehouseInfo, error) {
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
	// ServerPlanning is true if clients are to let the nodes plan their scans.
	ServerPlanning bool
	// ReadOnly refuses all changes, and MaxFormatVersion tables of a higher version; 0 allows all.
	ReadOnly         bool
	MaxFormatVersion uint32
	// PurgeDelayMs is how long a drop with purge can be undone.
	PurgeDelayMs uint64
	// Maintenance has the scheduled jobs of tables that name none, or is "off". MaintenanceEngine is a URL for package engine, or "".
	Maintenance, MaintenanceEngine string
	Revision                       uint64
	Index                          uint64
}

// Warehouse returns a warehouse by name; "" is the default one.
func (c *Catalog) Warehouse(ctx context.Context, read ledger.Read, name string) (*WarehouseInfo, error) {
	v, wh, err := c.view(ctx, read, name)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return wh, nil
}

func (c *Catalog) warehouse(v *state.View, name string) (*WarehouseInfo, error) {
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
	return &WarehouseInfo{
		Warehouse: folders.Warehouse{Name: rec.Name, Root: rec.Root, AllowedRoots: rec.AllowedRoots},
		Defaults:  rec.GetClients().GetDefaults(), Overrides: rec.GetClients().GetOverrides(),
		// During an upgrade, a client's next request may reach a node that can't plan.
		ServerPlanning: rec.GetClients().GetServerPlanning() && v.CommandVersion >= command.ScanPlanningVersion,
		ReadOnly:       rec.GetReadOnly(), MaxFormatVersion: rec.GetMaxFormatVersion(), PurgeDelayMs: rec.GetPurgeDelayMs(),
		Maintenance: cmp.Or(rec.GetMaintenance(), "off"), MaintenanceEngine: rec.GetMaintenanceEngine(), Revision: value.Revision, Index: v.Index,
	}, nil
}

func (c *Catalog) warehouseName(name string) string {
	if name == "" {
		return c.opts.DefaultWarehouse()
	}
	return name
}

// plan is one attempt at a change in a warehouse.
type plan struct {
	*ledger.Plan
	wh      *WarehouseInfo
	folders *folders.Index
	// An undo changes objects that depend on each other. vacated has the keys of the names that the plan frees, and restored the
	// namespaces that it brings back, by key.
	vacated  map[string]bool
	restored map[string]*state.Namespace
	// isTrial is true if the plan is never proposed.
	isTrial bool
	// principal and principalName are the caller.
	principal, principalName string

	files   *metadata.Files
	cache   *metadata.Cache
	calls   parallel.Limit
	appends *appends
	tasks   *tasks.Queue
	nowMs   func() uint64
	newUUID func() string
	logger  *slog.Logger
}

// plan begins an attempt at a change in a warehouse. It applies only if the warehouse
// is unchanged: another node may change its roots or its store meanwhile.
func (c *Catalog) plan(p *ledger.Plan, warehouse string) (*plan, error) {
	wh, err := c.warehouse(p.View, warehouse)
	if err != nil {
		return nil, err
	}
	p.Require(command.KeyUnchanged(state.WarehouseKey(wh.Name), wh.Revision))
	return c.newPlan(p, wh), nil
}

func (c *Catalog) newPlan(p *ledger.Plan, wh *WarehouseInfo) *plan {
	return &plan{
		Plan: p, wh: wh, folders: folders.NewIndex(p, &wh.Warehouse),
		files: c.files, cache: c.cache, calls: c.calls, appends: c.appends, tasks: c.opts.Tasks, nowMs: c.ledger.NowMs, newUUID: c.opts.NewUUID, logger: c.opts.Logger,
	}
}

// transact carries out a change in a warehouse.
func (c *Catalog) transact(ctx context.Context, ch ledger.Change, warehouse string, attempt func(context.Context, *plan) error) (ledger.Result, error) {
	return c.ledger.Transact(ctx, ch.In(c.warehouseName(warehouse)), func(ctx context.Context, lp *ledger.Plan) error {
		p, err := c.plan(lp, warehouse)
		if err != nil {
			return err
		}
		if p.wh.ReadOnly {
			return ledger.Refuse(ledger.KindReadOnly, "Forbidden: warehouse %s is read only: an administrator can change that with warehouse update", p.wh.Name)
		}
		p.principal, p.principalName = ch.Principal, ch.PrincipalName
		return attempt(ctx, p)
	})
}

// WithoutConflict changes the refusal of a request that has no requirements of its own,
// if other changes came first too often: clients of all requests but commits take a
// conflict for a name that is taken.
func WithoutConflict(id Identifier, err error) error {
	if ledger.KindOf(err) != ledger.KindCommitFailed {
		return err
	}
	return ledger.RefuseBecause(ledger.KindUnavailable, err, "Other changes of %s came first too often; nothing was changed, try again", id)
}

// maxHelpers bounds the calls to stores that all transactions of a node make beside their own one. It leaves a quarter of
// the calls that a store runs at a time to other requests.
const maxHelpers = 48

// trial returns a plan that is never proposed, to check locations in a state.
func (c *Catalog) trial(v *state.View, wh *WarehouseInfo) *plan {
	p := c.newPlan(&ledger.Plan{View: v}, wh)
	p.isTrial = true
	return p
}
