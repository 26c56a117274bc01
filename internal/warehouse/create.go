package warehouse

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse/defaults"
)

// Create is a request for a new warehouse.
type Create struct {
	Name string
	// Root is the default location of tables. Clients may also place tables below AllowedRoots.
	Root         string
	AllowedRoots []string
	// Endpoint, Region and PathStyle configure the object store. If they are empty, the
	// nodes' settings apply. A PathStyle of false puts the bucket into the host name.
	Endpoint, Region string
	PathStyle        *bool
	// STS makes temporary credentials for clients.
	STS storage.STSConfig
	// Credentials are the warehouse's own credentials for the object store. If the field is nil, the nodes use their own credentials.
	Credentials *Credentials
	// Clients configures the settings and access that clients get.
	Clients Clients
	// MaxFormatVersion is the highest format version that tables may get; 0 allows all.
	MaxFormatVersion uint32
	// PurgeDelay is how long a drop with purge can be undone; nil means seven days.
	PurgeDelay *time.Duration
	// Maintenance is the validated list of maintenance parts that are scheduled for the warehouse's tables; "" disables maintenance.
	Maintenance string
	// Properties are inherited by the warehouse's tables. They are added to DefaultProperties.
	Properties map[string]string
}

// Create creates a warehouse after checking that its object store works.
func (w *Warehouses) Create(ctx context.Context, ch ledger.Change, q Create) (*Info, error) {
	rec, err := w.newRecord(q)
	if err != nil {
		return nil, err
	}
	check := w.newStoreCheck()
	var made *Info
	res, err := w.ledger.Transact(ctx, ch.On(state.WarehouseKey(rec.GetName())), func(ctx context.Context, p *ledger.Plan) error {
		v := p.View
		key := state.WarehouseKey(rec.GetName())
		if _, _, taken, err := v.Warehouse(rec.GetName()); err != nil {
			return ledger.Unreadable(err)
		} else if taken {
			return ledger.Refuse(ledger.KindAlreadyExists, "Warehouse already exists: %s", rec.GetName())
		}
		p.Require(command.KeyAbsent(key))
		if err := checkOverlap(v, p, rec); err != nil {
			return err
		}
		if err := changeProperties(v, rec, q.Properties, nil); err != nil {
			return err
		}
		if err := check.run(ctx, rec, q.Credentials); err != nil {
			return err
		}
		if err := w.seal(ctx, p, rec, q.Credentials); err != nil {
			return err
		}
		rec.CreatedMs = max(w.ledger.NowMs(), v.TimeMs)
		deletePolicies(p, rec.GetName())
		if err := put(p, rec); err != nil {
			return err
		}
		p.Write(command.PutValue(state.WarehouseCreatedKey(rec.GetName()), nil))
		p.Event(&state.Event{Kind: "warehouse.create", Warehouse: rec.GetName()})
		p.OnApplied(func(res ledger.Result) { made = newInfo(rec, res.Revision, res.Index) })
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

// newRecord checks a request and returns the record for it.
func (w *Warehouses) newRecord(q Create) (*state.Warehouse, error) {
	if err := w.checkName(q.Name); err != nil {
		return nil, err
	}
	root, err := checkRoot(q.Root)
	if err != nil {
		return nil, err
	}
	id := w.opts.NewID()
	rec := &state.Warehouse{Name: q.Name, Root: root, Id: id[:], MaxFormatVersion: q.MaxFormatVersion, Store: &state.WarehouseStore{
		Endpoint: q.Endpoint, Region: q.Region,
		StsEndpoint: q.STS.Endpoint, StsRole: q.STS.Role, StsExternalId: q.STS.ExternalID,
	}}
	rec.PurgeDelayMs = StoredPurgeDelay(*cmp.Or(q.PurgeDelay, new(defaults.PurgeDelay)))
	rec.Maintenance = q.Maintenance
	rec.Properties = DefaultProperties()
	setPathStyle(rec, q.PathStyle)
	if rec.Clients, err = q.Clients.record(); err != nil {
		return nil, err
	}
	if rec.AllowedRoots, err = checkRoots(q.AllowedRoots); err != nil {
		return nil, err
	}
	if q.Credentials != nil {
		if rec.Store.CredentialsName, err = q.Credentials.check(schemeOf(root)); err != nil {
			return nil, err
		}
	}
	if err := checkStore(rec); err != nil {
		return nil, err
	}
	return rec, w.checkPlaces(rec, rootsOf(rec))
}

// setPathStyle selects path-style or host-style bucket addressing; nil changes nothing.
func setPathStyle(rec *state.Warehouse, byPath *bool) {
	if byPath != nil {
		rec.Store.PathStyle, rec.Store.HostStyle = *byPath, !*byPath && schemeOf(rec.GetRoot()) == "s3"
	}
}

// seal encrypts the warehouse's credentials, given in the parameter own, and stores them in rec. It does nothing if own is nil.
// Each attempt at the transaction must call seal again, because the data key may have been replaced.
func (w *Warehouses) seal(ctx context.Context, p *ledger.Plan, rec *state.Warehouse, own *Credentials) error {
	if own == nil {
		return nil
	}
	plain, err := json.Marshal(own)
	if err != nil {
		return err
	}
	sealed, err := w.opts.Sealer.Seal(ctx, purpose(rec.GetName()), plain)
	if err != nil {
		return fmt.Errorf("encrypt the credentials: %w", err)
	}
	condition, err := w.opts.Sealer.Precondition(sealed)
	if err != nil {
		return fmt.Errorf("encrypt the credentials: %w", err)
	}
	rec.Store.Credentials = sealed
	p.Require(condition)
	return nil
}

// checkStore refuses store settings that would have no effect. It also refuses an endpoint without credentials, because the nodes
// would send their own credentials to that endpoint.
func checkStore(rec *state.Warehouse) error {
	store, scheme := rec.GetStore(), schemeOf(rec.GetRoot())
	sts := store.GetStsEndpoint() + store.GetStsRole() + store.GetStsExternalId()
	for field, value := range map[string]string{"endpoint": store.GetEndpoint(), "region": store.GetRegion(), "sts": sts} {
		if len(value) > maxSettingBytes {
			return invalid("%s has more than %d bytes", field, maxSettingBytes)
		}
	}
	switch {
	case scheme == schemeFile && store.GetEndpoint() != "":
		return invalid("an endpoint does not apply to file://")
	case scheme != "s3" && (store.GetRegion() != "" || store.GetPathStyle()):
		return invalid("region and path_style apply to s3:// only, not to %s://", scheme)
	case scheme != "s3" && sts != "":
		return invalid("the STS settings apply to s3:// only, not to %s://", scheme)
	case store.GetEndpoint() != "" && !hasOwn(rec):
		return invalid("an endpoint needs credentials: nodes send their own only to the endpoint in their settings")
	case sts != "" && !hasOwn(rec):
		return invalid("the STS settings need credentials: without them, those of the nodes' settings apply (--s3-sts-role)")
	}
	return nil
}

// maxSettingBytes bounds an endpoint and a region.
const maxSettingBytes = 1024

func (w *Warehouses) newStoreCheck() *storeCheck {
	return &storeCheck{stores: w.opts.Stores, newID: w.opts.NewID}
}

// put adds the write of a warehouse record to a plan, and stores the record as the response for a repeated request.
func put(p *ledger.Plan, rec *state.Warehouse) error {
	if !rec.GetReadOnly() {
		if err := ledger.RefuseInDrill(p.View); err != nil {
			return err
		}
	}
	setIdempotencyRecord(p, rec, 0)
	return p.Put(state.WarehouseKey(rec.GetName()), rec)
}

// setIdempotencyRecord stores rec, without its credentials, as the response to replay if the request is repeated.
// revision is rec's revision, or 0 if this plan writes rec.
func setIdempotencyRecord(p *ledger.Plan, rec *state.Warehouse, revision uint64) {
	shown := proto.CloneOf(rec)
	if shown.GetStore() != nil {
		shown.Store.Credentials = nil
	}
	p.IdempotencyRecord = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Warehouse{Warehouse: &state.WarehouseResponse{Warehouse: shown, Revision: revision}}}
}

// fromIdempotencyRecord returns the stored response to a repeated request. The stored response may lack Info.Generation. In that
// case the current generation is filled in, unless the warehouse has changed since the response was stored.
func (w *Warehouses) fromIdempotencyRecord(ctx context.Context, stored *state.IdempotencyRecord) (*Info, error) {
	then := stored.GetWarehouse().GetWarehouse()
	v, err := w.ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	info := newInfo(then, stored.GetWarehouse().GetRevision(), v.Index)
	if info.Generation != 0 {
		return info, nil
	}
	now, generation, ok, err := v.Warehouse(then.GetName())
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if ok && string(now.GetId()) == string(then.GetId()) && now.GetChangedMs() == then.GetChangedMs() {
		info.Generation = generation
	}
	return info, nil
}

// deletePolicies adds the deletion of a warehouse's policies and their history to a plan, so
// that a later warehouse of the same name starts without policies.
func deletePolicies(p *ledger.Plan, name string) {
	versions := state.PolicyVersionsOf(name)
	p.Writes = append(p.Writes,
		command.DeleteKey(state.PolicySetKey(name)),
		command.DeleteKeys(versions.Start, versions.End))
}
