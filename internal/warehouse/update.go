package warehouse

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Update is a request to change a warehouse. Nil fields stay as they are. The root can't be
// changed, because the tables are there.
type Update struct {
	Name string
	// Expect is the generation that the warehouse must have; nil accepts any.
	Expect *uint64

	// AllowedRoots replace the previous ones.
	AllowedRoots     *[]string
	Endpoint, Region *string
	PathStyle        *bool

	STSEndpoint, STSRole, STSExternalID *string
	// Credentials replace the previous ones.
	Credentials *Credentials
	// NodeCredentials removes the warehouse's credentials and endpoint; nodes use their own.
	NodeCredentials bool

	Delegation       *Delegation
	ShareCredentials *bool
	// Defaults and Overrides replace the previous settings for clients.
	Defaults, Overrides *map[string]string
	ServerPlanning      *bool

	// ReadOnly refuses changes of namespaces, tables and views.
	ReadOnly         *bool
	MaxFormatVersion *uint32
	// PurgeDelay is how long a drop with purge can be undone.
	PurgeDelay *time.Duration
	// Maintenance is the validated list of maintenance parts that are scheduled for the warehouse's tables; "" disables maintenance.
	Maintenance *string
	// MaintenanceEngine is the validated URL of a Spark or Trino server. If a worker can't compact a table, this engine compacts the table
	// instead. The value "" removes the engine.
	MaintenanceEngine *string
	// Properties lists the properties to set, and RemoveProperties those to remove. All others are unchanged.
	Properties       map[string]string
	RemoveProperties []string
}

// changesStore reports whether the request changes settings of the object store.
func (q *Update) changesStore() bool {
	return q.Endpoint != nil || q.Region != nil || q.PathStyle != nil ||
		q.STSEndpoint != nil || q.STSRole != nil || q.STSExternalID != nil || q.Credentials != nil || q.NodeCredentials
}

// Update changes a warehouse. If the update changes how the object store is accessed, Update tests the store first. The update
// takes effect at one log index. After that index, a transaction fails if it was checked against the previous settings.
func (w *Warehouses) Update(ctx context.Context, ch ledger.Change, q Update) (*Info, error) {
	if q.Credentials != nil && q.NodeCredentials {
		return nil, invalid("credentials and node_credentials exclude each other: send one of them")
	}
	var allowed []string
	if q.AllowedRoots != nil {
		var err error
		if allowed, err = checkRoots(*q.AllowedRoots); err != nil {
			return nil, err
		}
	}
	check := w.newStoreCheck()
	var made *Info
	res, err := w.ledger.Transact(ctx, ch.In(q.Name).On(state.WarehouseKey(q.Name)), func(ctx context.Context, p *ledger.Plan) error {
		v := p.View
		rec, generation, err := find(v, q.Name)
		if err != nil {
			return err
		}
		if err := checkGeneration(q.Name, q.Expect, generation); err != nil {
			return err
		}
		next := proto.CloneOf(rec)
		if q.AllowedRoots != nil {
			next.AllowedRoots = allowed
		}
		if err := updateMaintenance(p, q, next); err != nil {
			return err
		}
		if err := updateClients(q, next); err != nil {
			return err
		}
		if err := updateStore(q, next); err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(state.WarehouseKey(q.Name), generation))
		if q.Credentials == nil && proto.Equal(rec, next) {
			p.Nothing = true
			setIdempotencyRecord(p, rec, generation)
			p.OnApplied(func(res ledger.Result) { made = newInfo(rec, generation, max(v.Index, res.Index)) })
			return nil
		}
		if err := w.checkUpdate(v, p, rec, next); err != nil {
			return err
		}
		if err := check.runForUpdate(ctx, q, rec, next); err != nil {
			return err
		}
		if err := w.seal(ctx, p, next, q.Credentials); err != nil {
			return err
		}
		next.ChangedMs = max(w.ledger.NowMs(), v.TimeMs, rec.GetChangedMs()+1)
		if err := put(p, next); err != nil {
			return err
		}
		p.Event(&state.Event{Kind: "warehouse.update", Warehouse: q.Name})
		p.OnApplied(func(res ledger.Result) { made = newInfo(next, res.Revision, res.Index) })
		return nil
	})
	if err != nil {
		return nil, err
	}
	if res.IdempotencyRecord != nil {
		return w.fromIdempotencyRecord(ctx, res.IdempotencyRecord)
	}
	return made, nil
}

// runForUpdate checks the store only if an update changes how the store is used. Other settings must stay changeable while the store is full or down.
func (t *storeCheck) runForUpdate(ctx context.Context, q Update, rec, next *state.Warehouse) error {
	before, after := rec.GetStore(), next.GetStore()
	addsRoot := slices.ContainsFunc(next.AllowedRoots, func(root string) bool { return !slices.Contains(rec.AllowedRoots, root) })
	startsSharing := clientsOf(next.GetClients()).ShareCredentials && !clientsOf(rec.GetClients()).ShareCredentials
	if q.Credentials == nil && proto.Equal(before, after) && !addsRoot && !startsSharing {
		return nil
	}
	err := t.run(ctx, next, q.Credentials)
	keepsOldSTS := before.GetEndpoint() != after.GetEndpoint() && q.STSEndpoint == nil && after.GetStsEndpoint() != ""
	if err != nil && keepsOldSTS {
		return ledger.Refuse(ledger.KindOf(err), "The STS endpoint is still %s: if that is the old store, also pass --sts-endpoint. %s", after.GetStsEndpoint(), ledger.MessageOf(err))
	}
	return err
}

// updateMaintenance changes the settings of purges and maintenance in a record.
func updateMaintenance(p *ledger.Plan, q Update, next *state.Warehouse) error {
	if q.PurgeDelay != nil {
		next.PurgeDelayMs = StoredPurgeDelay(*q.PurgeDelay)
	}
	// The tables of a read-only warehouse are removed from the maintenance schedule. If the warehouse becomes writable, its tables must be
	// scheduled again.
	reopens := next.ReadOnly && q.ReadOnly != nil && !*q.ReadOnly
	parts, engine := next.Maintenance, next.MaintenanceEngine
	set(&next.Maintenance, q.Maintenance)
	set(&next.MaintenanceEngine, q.MaintenanceEngine)
	properties := maps.Clone(next.Properties)
	if err := changeProperties(p.View, next, q.Properties, q.RemoveProperties); err != nil {
		return err
	}
	if reopens || parts != next.Maintenance || engine != next.MaintenanceEngine || !maps.Equal(properties, next.Properties) {
		p.Write(command.PutValue(state.MaintenanceSweepKey(q.Name), nil))
	}
	return nil
}

// checkGeneration refuses a change of a warehouse that changed since the caller read it.
func checkGeneration(name string, wanted *uint64, generation uint64) error {
	if wanted == nil || *wanted == generation {
		return nil
	}
	return ledger.Refuse(ledger.KindWarehouseChanged, "Warehouse %s has generation %d, not %d: read it again, then repeat the change with its generation", name, generation, *wanted)
}

// updateStore changes the settings of the object store in a record.
func updateStore(q Update, next *state.Warehouse) error {
	if !q.changesStore() {
		return nil
	}
	if fromSettings(next) {
		return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: the store of warehouse %s is configured by the nodes' settings: change those with floeberg config set", q.Name)
	}
	store := next.Store
	if q.NodeCredentials {
		store.Credentials, store.CredentialsName, store.Endpoint = nil, "", ""
		store.StsEndpoint, store.StsRole, store.StsExternalId = "", "", ""
	}
	if q.Endpoint != nil {
		if *q.Endpoint != store.GetEndpoint() && q.Credentials == nil {
			// Don't send the stored credentials to a new endpoint: with some kinds of credentials, that endpoint could read the secret.
			return invalid("a new endpoint needs the credentials again: the stored ones are sent only to the endpoint that they were given for")
		}
		store.Endpoint = *q.Endpoint
	}
	set(&store.Region, q.Region)
	setPathStyle(next, q.PathStyle)
	set(&store.StsEndpoint, q.STSEndpoint)
	set(&store.StsRole, q.STSRole)
	set(&store.StsExternalId, q.STSExternalID)
	if q.Credentials != nil {
		name, err := q.Credentials.check(schemeOf(next.GetRoot()))
		if err != nil {
			return err
		}
		store.Credentials, store.CredentialsName = nil, name
	}
	return checkStore(next)
}

// updateClients changes the clients' settings and limits in a record.
func updateClients(q Update, next *state.Warehouse) (err error) {
	clients := clientsOf(next.GetClients())
	set(&clients.Delegation, q.Delegation)
	set(&clients.ShareCredentials, q.ShareCredentials)
	set(&clients.Defaults, q.Defaults)
	set(&clients.Overrides, q.Overrides)
	set(&clients.ServerPlanning, q.ServerPlanning)
	set(&next.ReadOnly, q.ReadOnly)
	set(&next.MaxFormatVersion, q.MaxFormatVersion)
	next.Clients, err = clients.record()
	return err
}

// set copies *to into *value. It does nothing if to is nil.
func set[T any](value, to *T) {
	if to != nil {
		*value = *to
	}
}

// checkUpdate refuses an update that gives the warehouse a forbidden location. It also refuses to remove a location that has files
// which are waiting for deletion.
func (w *Warehouses) checkUpdate(v *state.View, p *ledger.Plan, rec, next *state.Warehouse) error {
	before, after := rootsOf(rec), rootsOf(next)
	added := slices.DeleteFunc(slices.Clone(after), func(root string) bool { return slices.Contains(before, root) })
	checked := added
	if hasOwn(rec) && !hasOwn(next) {
		checked = after // the nodes' credentials may reach more than the warehouse's did
	}
	if err := w.checkPlaces(next, checked); err != nil {
		return err
	}
	var removed []string
	for _, root := range before {
		if !slices.Contains(after, root) {
			removed = append(removed, root)
		}
	}
	if err := checkPurges(v, p, removed); err != nil {
		return err
	}
	if err := checkWaitingPurges(v, rec.Name, removed, after); err != nil {
		return err
	}
	if len(added) == 0 {
		return requireNoChange(p)
	}
	return checkOverlap(v, p, next)
}
