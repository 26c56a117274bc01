package catalog

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// CreateView creates a view.
func (c *Catalog) CreateView(ctx context.Context, ch ledger.Change, warehouse string, req CreateView) (*View, error) {
	if err := CheckIdentifier(req.Identifier); err != nil {
		return nil, err
	}
	if err := checkProperties(req.Properties); err != nil {
		return nil, err
	}
	return c.changeView(ctx, ch, warehouse, req.Identifier, func(ctx context.Context, p *plan) (*View, error) {
		if err := p.wh.ConfineAll(iceberg.PropertyLocations(req.Properties)); err != nil {
			return nil, err
		}
		ns, err := p.requireFree(req.Identifier, takenFor(heldByView, req.Identifier))
		if err != nil {
			return nil, err
		}
		location, err := newLocation(p.wh, ns, req.Name, c.opts.NewUUID(), req.Location)
		if err != nil {
			return nil, err
		}
		view, err := iceberg.NewView(p.env(""), iceberg.ViewSpec{
			Location: location, Schema: req.Schema, Version: req.Version, Properties: req.Properties,
		})
		if err != nil {
			return nil, metadata.Refusal(err)
		}
		rec, err := p.newViewRecord(view)
		if err != nil {
			return nil, err
		}
		return p.storeView(ctx, &viewDraft{id: req.Identifier, route: byCreate, event: "view.create", record: rec, view: view})
	})
}

// newViewRecord makes the record of a new view and claims its location.
func (p *plan) newViewRecord(view *iceberg.View) (*state.ViewEntry, error) {
	canonical, err := p.wh.Confine(view.Location())
	if err != nil {
		return nil, err
	}
	id, err := p.newID()
	if err != nil {
		return nil, err
	}
	if err := p.folders.Claim(canonical, id); err != nil {
		return nil, err
	}
	return &state.ViewEntry{Id: id, Location: canonical, Uuid: view.UUID(), CreatedMs: p.nowMs()}, nil
}

// RegisterView creates a view from an existing metadata file, such as that of a dropped
// view. The file is not copied.
func (c *Catalog) RegisterView(ctx context.Context, ch ledger.Change, warehouse string, req RegisterView) (*View, error) {
	var view *iceberg.View // read once for all attempts: metadata files never change
	return c.changeView(ctx, ch, warehouse, req.Identifier, func(ctx context.Context, p *plan) (*View, error) {
		file, err := p.wh.ConfineFile(req.MetadataLocation)
		if err != nil {
			return nil, err
		}
		if _, err := p.requireFree(req.Identifier, takenFor(heldByView, req.Identifier)); err != nil {
			return nil, err
		}
		if err := p.folders.RequireUnclaimed(file, nil, denied{}.MayWrite); err != nil {
			return nil, err
		}
		if err := p.folders.RequireTakeable(file, nil); err != nil {
			return nil, err
		}
		if view == nil {
			if view, err = p.core.files.ReadView(ctx, p.wh.Name, req.MetadataLocation); err != nil {
				return nil, err
			}
		}
		if err := p.wh.ConfineAll(iceberg.PropertyLocations(view.Properties())); err != nil {
			return nil, err
		}
		doc := view.Document()
		if err := metadata.CheckViewSize(doc); err != nil {
			return nil, err
		}
		rec, err := p.newViewRecord(view)
		if err != nil {
			return nil, err
		}
		rec.MetadataLocation, rec.Metadata = req.MetadataLocation, doc
		checked, err := p.checkView(ctx, &viewDraft{id: req.Identifier, route: byRegister, event: "view.register", record: rec, view: view})
		if err != nil {
			return nil, err
		}
		return p.putView(checked)
	})
}

// ReplaceView changes a view. A request does not say on which version of the view it is based. So concurrent
// requests are applied one after the other, and the catalog numbers the versions.
func (c *Catalog) ReplaceView(ctx context.Context, ch ledger.Change, warehouse string, req ReplaceView) (*View, error) {
	return c.changeView(ctx, ch, warehouse, req.Identifier, func(ctx context.Context, p *plan) (*View, error) {
		if err := p.wh.ConfineAll(iceberg.Locations(req.Updates)); err != nil {
			return nil, err
		}
		e, err := views.find(p.View, p.wh.Name, req.Identifier)
		if err != nil {
			return nil, err
		}
		if err := p.wh.CheckInside(req.Identifier, e.record.Location); err != nil {
			return nil, err
		}
		if err := metadata.ReserveFor(ctx, p.Plan, iceberg.BodyCost(e.record.Metadata)); err != nil {
			return nil, err
		}
		base, err := iceberg.ParseView(e.record.Metadata)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		view, changed, err := p.applyToView(ctx, p.env(e.record.MetadataLocation), base, req)
		if err != nil {
			return nil, err
		}
		p.Require(command.KeyUnchanged(e.key, e.revision))
		if !changed {
			// The view already has the requested content: the request is a retry, or another client has made the same
			// change.
			return p.keepView(e)
		}
		rec := proto.CloneOf(e.record)
		rec.Uuid = view.UUID()
		if view.Location() != base.Location() {
			if rec.Location, err = p.folders.Move(e.record.Id, e.record.Location, view.Location()); err != nil {
				return nil, err
			}
		}
		return p.storeView(ctx, &viewDraft{id: req.Identifier, route: byCommit, event: "view.replace", record: rec, base: base, view: view})
	})
}

// keepView returns the view's current version as the response to a request that changes nothing.
func (p *plan) keepView(e *viewEntry) (*View, error) {
	p.Nothing = true
	p.IdempotencyRecord = viewIdempotencyRecord(e.record)
	view, err := p.core.viewGeneration(p.View, p.wh, e)
	if err != nil {
		return nil, err
	}
	p.OnApplied(func(res ledger.Result) { view.Index = max(view.Index, res.Index) })
	return view, nil
}
