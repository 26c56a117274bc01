package catalog

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Undrop is a request to bring a dropped object back.
type Undrop struct {
	Kind ObjectKind
	Path Path
	// Dropped is the object to restore, as returned by FindDropped.
	Dropped *Dropped
	// As is the name under which the object is restored.
	As Path
	// Force skips the check of a table's files.
	Force bool
}

// Undrop brings a dropped namespace, table or view back, and returns the log index of the change.
func (h *History) Undrop(ctx context.Context, ch ledger.Change, warehouse string, req Undrop) (uint64, error) {
	if err := CheckPath(req.Kind, req.As); err != nil {
		return 0, err
	}
	return h.changeDropped(ctx, ch, warehouse, req.Kind, req.Path, req.Dropped, func(ctx context.Context, p *plan, o *object) error {
		if o.kind == NamespaceObject {
			p.deleteDropped(o)
			return p.restoreNamespace(req.As, o.namespace)
		}
		p.folders.AllowAnyArea()
		back, err := p.undrop(p.withDropTakenBack(o), req.As.Identifier())
		if ledger.KindOf(err) == ledger.KindNoSuchNamespace {
			return ledger.Refuse(ledger.KindNoSuchNamespace, "%s; bring it back with floeberg namespace undrop, or choose another one with --as", ledger.MessageOf(err))
		}
		if err != nil || req.Force || o.kind != TableObject {
			return err
		}
		t, err := p.core.cache.Table(p.View, back.record.GetId(), back.revision)
		if err == nil {
			err = p.core.files.CheckComplete(ctx, p.View, p.wh.Name, back.asTable().record, t, t)
		}
		if ledger.KindOf(err) == ledger.KindUnprocessable {
			return ledger.Refuse(ledger.KindUnprocessable, "Table %s stays dropped. %s. With --force it comes back as it is", o.path, ledger.MessageOf(err))
		}
		return err
	})
}

// CheckPath refuses a path that no object of a kind can have.
func CheckPath(kind ObjectKind, path Path) error {
	if kind != NamespaceObject && len(path) > 0 {
		return CheckIdentifier(path.Identifier())
	}
	if len(path) > maxNamespaceDepth {
		return tooDeep(path)
	}
	return checkNamespace(path)
}

// restoreNamespace plans the creation of a namespace that has the location and properties of an earlier one.
func (p *plan) restoreNamespace(path Path, earlier *state.Namespace) error {
	if err := p.requireFreeNamespace(path); err != nil {
		return err
	}
	rec := proto.CloneOf(earlier)
	rec.Path = path
	key := state.NamespaceKey(p.wh.Name, path)
	if p.restored == nil {
		p.restored = map[string]*state.Namespace{}
	}
	p.restored[string(key)] = rec
	p.Event(&state.Event{Kind: "namespace.undrop", Warehouse: p.wh.Name, Namespace: path})
	return p.Put(key, rec)
}

// undrop plans the restoration of a dropped table or view, and returns the restored object. The object's revision is
// still the revision of the drop.
func (p *plan) undrop(o *object, as Identifier) (*object, error) {
	if _, err := p.requireFree(as, func(by holder) string {
		return string(by) + " already exists: " + as.String() + "; choose another name with --as"
	}); err != nil {
		return nil, err
	}
	if err := p.wh.CheckInside(as, o.record.GetLocation()); err != nil {
		return nil, err
	}
	if err := p.requireSourceKept(o); err != nil {
		return nil, err
	}
	p.deleteDropped(o)
	back := *o
	var err error
	if o.kind == TableObject {
		rec := proto.CloneOf(o.asTable().record)
		back.record = rec
		err = p.foldersOf(as, rec).Reclaim()
		if err == nil {
			err = p.takeBack(rec.Id, rec)
		}
		p.searchWhole(rec.Id) // The search has ignored the files that were missing while the table was dropped.
		if t, failed := metadata.ReadOutline(p.View, rec.Id, nil); failed == nil {
			p.requestTimeRepair(t)
		}
	} else {
		err = p.folders.Claim(o.record.GetLocation(), o.record.GetId())
	}
	if err != nil {
		return nil, err
	}
	p.Event(eventOf(string(o.kind)+".undrop", p.wh, as, back.record))
	return &back, p.settle(&back, as, liftDroppable)
}
