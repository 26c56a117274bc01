package catalog

import (
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// CloneTable is a request for a new table that reads the data files of a table in another warehouse. The caller must have checked that the
// principal may read the source's rows.
type CloneTable struct {
	Identifier
	SourceWarehouse string
	Source          Identifier
	SourceUUID      string
	// SnapshotID is nil for an empty clone.
	SnapshotID *int64
	// RequireOwner is called if the source has an erasure deadline, which a clone can delay. It returns an error unless the principal owns
	// the source.
	RequireOwner func() error
}

// errNotCopied ends an attempt that has passed all checks before the manifests were copied.
var errNotCopied = errors.New("the manifests are not copied yet")

// CloneTable creates a clone. It copies the manifests once, between two rounds of attempts. So a repeated or refused request copies nothing,
// and no view of the state stays open during the copy.
func (c *Catalog) CloneTable(ctx context.Context, ch ledger.Change, warehouse string, req CloneTable) (*Table, error) {
	cl := &cloning{req: req, suffix: c.opts.NewUUID()}
	made, err := c.changeTable(ctx, ch, warehouse, req.Identifier, "", cl.attempt)
	if !errors.Is(err, errNotCopied) {
		return made, WithoutConflict(req.Identifier, err)
	}
	if err = cl.manifests.run(ctx); err == nil {
		made, err = c.changeTable(ctx, ch, warehouse, req.Identifier, "", cl.attempt)
	}
	if !cl.mayExist {
		cl.manifests.discard(ctx, c.opts.Logger)
	}
	return made, WithoutConflict(req.Identifier, err)
}

// CheckClone makes the checks of CloneTable, except those of the clone's name and namespace. It reads the manifests, and writes nothing.
// It returns the log index of the state that it has read.
func (c *Catalog) CheckClone(ctx context.Context, may ledger.Permissions, warehouse string, req CloneTable) (uint64, error) {
	if err := CheckIdentifier(req.Identifier); err != nil {
		return 0, err
	}
	manifests, index, err := c.planCloneCheck(ctx, may, warehouse, req)
	if err != nil {
		return 0, err
	}
	return index, manifests.run(ctx)
}

func (c *Catalog) planCloneCheck(ctx context.Context, may ledger.Permissions, warehouse string, req CloneTable) (*manifestCopy, uint64, error) {
	v, wh, err := c.view(ctx, ledger.Read{}, warehouse)
	if err != nil {
		return nil, 0, err
	}
	defer v.Close()
	if err := wh.requireWritable(v); err != nil {
		return nil, 0, err
	}
	p := c.trial(v, wh).as(may)
	source, err := p.requireCloneSource(ctx, req)
	if err != nil {
		return nil, 0, err
	}
	t, err := source.table.Clone(p.env(""), wh.Root+"/clone", source.snapshot)
	if err != nil {
		return nil, 0, metadata.Refusal(err)
	}
	id, err := p.newID()
	if err != nil {
		return nil, 0, err
	}
	_, err = p.check(ctx, &draft{id: req.Identifier, route: byCreate, table: t, record: &state.Table{Id: id, Source: source.record}})
	return &manifestCopy{source: source}, v.Index, err
}

// cloning has the data that all attempts at one request share.
type cloning struct {
	req    CloneTable
	suffix string
	// manifests is set by the first attempt that passes all checks.
	manifests *manifestCopy
	// mayExist is true from the end of an attempt until its plan is abandoned.
	mayExist bool
}

func (cl *cloning) attempt(ctx context.Context, p *plan) (*Table, error) {
	source, err := p.requireCloneSource(ctx, cl.req)
	if err != nil {
		return nil, err
	}
	ns, err := p.requireFree(cl.req.Identifier, takenFor(heldByTable, cl.req.Identifier))
	if err != nil {
		return nil, err
	}
	location, err := newLocation(p.wh, ns, cl.req.Name, cl.suffix, "")
	if err != nil {
		return nil, err
	}
	manifests := &manifestCopy{source: source, directory: location + "/metadata"}
	d, err := p.draftClone(cl.req.Identifier, location, manifests)
	if err != nil {
		return nil, err
	}
	if cl.manifests == nil {
		if _, err := p.check(ctx, d); err != nil {
			return nil, err
		}
		manifests.target, err = p.core.files.Store(ctx, p.wh.Name)
		if err != nil {
			return nil, err
		}
		cl.manifests = manifests
		return nil, errNotCopied
	}
	if !manifests.hasSameFiles(cl.manifests) {
		return nil, ledger.Refuse(ledger.KindUnavailable,
			"Table %s or the clone's namespace got other directories meanwhile; nothing was changed, try again", cl.req.Source)
	}
	made, err := p.storeOne(ctx, d)
	if err != nil {
		return nil, err
	}
	cl.mayExist = true
	p.OnAbandoned(func() { cl.mayExist = false })
	return made, nil
}

// draftClone makes the first version of a clone, and claims its own directory and those of its source.
func (p *plan) draftClone(id Identifier, location string, manifests *manifestCopy) (*draft, error) {
	t, err := manifests.source.table.Clone(p.env(""), location, manifests.snapshot())
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	d, err := p.draftCreate(id, t)
	if err != nil {
		return nil, err
	}
	d.record.Source = manifests.source.record
	return d, p.claimSource(id, d.record)
}

// claimSource records that a clone uses files in the directories of its source. It does nothing for other tables.
func (p *plan) claimSource(id Identifier, rec *state.Table) error {
	uses := &state.Claim{Warehouse: p.wh.Name, Namespace: id.Namespace, Name: id.Name, Kind: state.ClaimKind_CLAIM_KIND_USES_BELOW}
	for _, directory := range rec.Source.GetDirectories() {
		if err := p.Put(claims.Key(directory, rec.Id), uses); err != nil {
			return err
		}
	}
	return nil
}

// inheritSource makes a registered table a clone if it was one when it left the catalog. It still reads the files of its source.
func (p *plan) inheritSource(id Identifier, rec *state.Table, predecessors []*state.Tombstone) error {
	i := slices.IndexFunc(predecessors, func(t *state.Tombstone) bool { return isSameTable(t, rec) && t.Dropped.GetTable().Source != nil })
	if i < 0 {
		return nil
	}
	rec.Source = predecessors[i].Dropped.GetTable().Source
	if err := p.requireClonedSnapshot(id, rec.Source); err != nil {
		return err
	}
	return p.claimSource(id, rec)
}
