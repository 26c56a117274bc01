package catalog

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"strconv"

	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// errNotCombined is returned for an append that needs a change of its own.
var errNotCombined = errors.New("the append can't be combined with others")

// appendPlan is a change that combines appends.
type appendPlan struct {
	*plan
	entry   *tableEntry
	store   Store
	table   *iceberg.Table           // with the appends so far
	lists   map[int64]*manifest.List // of the branches, by snapshot
	writing errgroup.Group           // new manifest lists
}

// appendAll plans a table's generation with all appends that are possible, and returns these.
func (p *plan) appendAll(ctx context.Context, id Identifier, batch iter.Seq[*pendingAppend]) ([]*pendingAppend, error) {
	e, err := tables.find(p.View, p.wh, id)
	if err != nil {
		return nil, err
	}
	base, err := p.cache.table(p.View, e)
	if err != nil {
		return nil, err
	}
	store, err := p.Catalog.files.store(ctx, p.wh.Name)
	if err != nil || checkInside(p.wh, id, e.record.Location) != nil || !base.RebasesAppends() {
		return nil, errNotCombined
	}
	a := &appendPlan{plan: p, entry: e, store: store, table: base, lists: make(map[int64]*manifest.List)}
	d := &draft{
		id: id, event: "table.commit", base: base, before: iceberg.MetadataVersion(e.record.MetadataLocation),
		record: &state.Table{Id: e.record.Id, Location: e.record.Location, Uuid: base.UUID(), CreatedMs: e.record.CreatedMs},
	}
	var combined []*pendingAppend
	env := p.env(e.record.MetadataLocation)
	for one := range batch {
		if one.location != e.record.Location || one.version != base.FormatVersion() {
			continue
		}
		changes, err := a.append(ctx, env, one)
		if err != nil {
			continue
		}
		if len(combined) == 0 {
			d.changes.DroppedMetadata = changes.DroppedMetadata
			env.MetadataLocation = "" // the metadata log has it now
		}
		combined = append(combined, one)
	}
	if len(combined) == 0 {
		return nil, errNotCombined
	}
	p.Require(command.KeyUnchanged(e.key, e.revision))
	d.table = a.table
	d.changes.Put, d.changes.Delete = iceberg.Difference(base, a.table)
	_, err = p.storeOne(ctx, d)
	if failed := a.writing.Wait(); err == nil && failed != nil {
		err = storeFailed(failed, "The manifest list can't be written")
	}
	if err != nil {
		return nil, err
	}
	p.Events = nil
	for _, one := range combined {
		event := eventOf(d.event, p.wh, id, d.record)
		event.Principal = one.Change.Principal
		p.Event(event)
	}
	if list := a.lists[combined[len(combined)-1].ID]; list != nil {
		next, _ := a.table.Numbers()
		p.OnApplied(func(ledger.Result) { p.appends.lists.Keep(a.listName(), uint64(next-1), list, list.Bytes()) })
	}
	return combined, nil
}

// readAppended reads the manifest list of an append. It returns false if that can't be combined.
func (c *Catalog) readAppended(ctx context.Context, one *pendingAppend) bool {
	e, t, ok := c.rebasesAppends(ctx, one.Warehouse, one.Table)
	if !ok {
		return false
	}
	store, err := c.files.store(ctx, one.Warehouse)
	if err != nil {
		return false
	}
	body, err := readList(ctx, store, e, one.ManifestList)
	if err != nil {
		return false
	}
	one.location, one.version = e.record.Location, t.FormatVersion()
	one.added, err = manifest.ReadAppended(body, one.version, one.ID, one.SequenceNumber)
	return err == nil
}

// maxListBytes limits a manifest list that is read.
const maxListBytes = 64 << 20

// readList reads a manifest list of a table.
func readList(ctx context.Context, store Store, e *tableEntry, location string) ([]byte, error) {
	path, err := listPath(e, location)
	if err != nil {
		return nil, err
	}
	return store.Get(ctx, path, maxListBytes)
}

// listPath returns the canonical location of a manifest list, which must be below the table's.
func listPath(e *tableEntry, location string) (string, error) {
	path, err := storage.CanonicalFile(location)
	if err == nil && !storage.Within(e.record.Location, path) {
		err = storage.ErrOutside
	}
	return path, err
}

// append appends a snapshot to the table. If the branch has changed since the client read it, the
// snapshot follows the current one, with a new manifest list.
func (a *appendPlan) append(ctx context.Context, env iceberg.Env, one *pendingAppend) (none iceberg.Changes, err error) {
	head := one.Head(a.table)
	list, err := a.listOf(ctx, head)
	if err != nil {
		return none, err
	}
	reqs, ups, location := one.Requirements, one.Updates, ""
	sequence, firstRowID := one.SequenceNumber, int64(0)
	if one.FirstRowID != nil {
		firstRowID = *one.FirstRowID
	}
	if head != one.Parent() {
		location = one.RebasedList(a.opts.NewUUID())
		sequence, firstRowID = a.table.Numbers()
	}
	next, ok := list.Append(one.added, one.Parent(), one.ID, sequence, firstRowID)
	if ok && location != "" {
		reqs, ups, ok = one.Rebase(a.table, location)
	}
	if !ok {
		return none, errNotCombined
	}
	t, changes, err := iceberg.Apply(ctx, env, a.table, reqs, ups)
	if err != nil || !a.Join(one.Change) {
		return none, errors.Join(errNotCombined, err)
	}
	delete(a.lists, head)
	a.table, a.lists[one.ID] = t, next
	if location != "" {
		a.OnAbandoned(func() { a.Catalog.files.janitor.delete(a.wh.Name, location) })
		// Not all clients delete a manifest list that they wrote for nothing.
		a.OnApplied(func(ledger.Result) { a.Catalog.files.janitor.delete(a.wh.Name, one.ManifestList) })
		a.writing.Go(func() error {
			path, err := listPath(a.entry, location)
			if err != nil {
				return err
			}
			return a.store.Put(ctx, path, next.File(head, sequence, firstRowID))
		})
	}
	return changes, nil
}

// listName is the name of the table's manifest list in the cache. Its format changes with the table's.
func (a *appendPlan) listName() string {
	return string(a.entry.record.Id) + strconv.Itoa(a.table.FormatVersion())
}

// listOf returns the manifest list of the snapshot that a branch has.
func (a *appendPlan) listOf(ctx context.Context, head int64) (*manifest.List, error) {
	if list := a.lists[head]; list != nil {
		return list, nil
	}
	s, ok := a.table.Snapshot(head)
	switch {
	case !ok && head < 0:
		return manifest.NewList(a.table.FormatVersion(), head), nil
	case !ok || s.ManifestList == "" || s.KeyID != "":
		return nil, errNotCombined
	}
	list, ok := a.appends.lists.Get(a.listName(), uint64(s.SequenceNumber))
	if !ok || list.Snapshot() != head {
		body, err := readList(ctx, a.store, a.entry, s.ManifestList)
		if err != nil {
			return nil, err
		}
		if list, err = manifest.ReadHead(bytes.NewReader(body), a.table.FormatVersion(), head); err != nil {
			return nil, err
		}
	}
	a.lists[head] = list
	return list, nil
}
