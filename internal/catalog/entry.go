package catalog

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// record is the record of a table or a view.
type record interface {
	proto.Message
	// GetId returns the identity, which survives renames.
	GetId() []byte
	// GetUuid returns the UUID in the metadata. An old table may have none.
	GetUuid() string
	// GetLocation returns the canonical location.
	GetLocation() string
	// GetMetadataLocation returns the location of the current metadata file.
	GetMetadataLocation() string
}

// entry is a table or a view as it is stored in one version of the replicated state.
type entry[R record] struct {
	key      []byte
	record   R
	revision uint64
	// labelsRevision is 0 if there are no labels.
	labels         *state.Labels
	labelsRevision uint64
}

type (
	tableEntry = entry[*state.Table]
	viewEntry  = entry[*state.ViewEntry]
)

// generation returns this version of the table or view as a Table, without its metadata document and labels.
func (e *entry[R]) generation(wh *WarehouseInfo, index uint64) *Table {
	table, _ := any(e.record).(*state.Table) // nil for a view
	return &Table{
		MetadataLocation: e.record.GetMetadataLocation(), ID: e.record.GetId(), Revision: e.revision,
		Warehouse: wh.Name, WarehouseRevision: wh.Revision, ServerPlanning: wh.ServerPlanning, Location: e.record.GetLocation(), Index: index,
		RecordedFolders: e.folders(), Source: sourceOf(e.record), unfenced: table.GetUnfenced(),
	}
}

// labelledGeneration is like generation, but includes the labels. The entry must have been read from v.
func (e *entry[R]) labelledGeneration(c *core, v *state.View, wh *WarehouseInfo) (_ *Table, err error) {
	t := e.generation(wh, v.Index)
	if e.labelsRevision != 0 {
		t.Labels, err = c.labelsOf(v, e.asObject(Identifier{}))
	}
	return t, err
}

// folders returns a table's folders other than its location. A view has none.
func (e *entry[R]) folders() []*state.Folder {
	rec, _ := any(e.record).(*state.Table)
	return rec.GetFolders()
}

// sourceOf returns the source of a clone. It returns nil for other tables, and for views.
func sourceOf(rec record) *state.CloneSource {
	table, _ := rec.(*state.Table)
	return table.GetSource()
}

// holder is the kind of entry, table or view, that occupies a name.
type holder string

// The holders.
const (
	heldByTable holder = "Table"
	heldByView  holder = "View"
)

// kind reads and changes entries of one kind.
type kind[R record] struct {
	holder
	keyOf   func(warehouse string, namespace []string, name string) []byte
	read    func(v *state.View, warehouse string, namespace []string, name string) (R, uint64, bool, error)
	missing func(Identifier) error
}

var (
	tables = &kind[*state.Table]{heldByTable, state.TableKey, (*state.View).Table, NoSuchTable}
	views  = &kind[*state.ViewEntry]{heldByView, state.ViewKey, (*state.View).View, NoSuchView}
)

// NoSuchTable is the refusal for a table that does not exist.
func NoSuchTable(id Identifier) error {
	return ledger.Refuse(ledger.KindNoSuchTable, "Table does not exist: %s", id)
}

// NoSuchView is the refusal for a view that does not exist.
func NoSuchView(id Identifier) error {
	return ledger.Refuse(ledger.KindNoSuchView, "View does not exist: %s", id)
}

// CheckIdentifier refuses an identifier that no table or view can have.
func CheckIdentifier(id Identifier) error {
	if err := checkNamespace(id.Namespace); err != nil {
		return err
	}
	return checkName("name", id.Name)
}

// find finds an entry by name.
func (k *kind[R]) find(v *state.View, warehouse string, id Identifier) (*entry[R], error) {
	rec, revision, ok, err := k.read(v, warehouse, id.Namespace, id.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok {
		return nil, k.missing(id)
	}
	labels, labelsRevision, err := v.Labels(warehouse, id.Namespace, id.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return &entry[R]{
		key: k.keyOf(warehouse, id.Namespace, id.Name), record: rec, revision: revision, labels: labels, labelsRevision: labelsRevision,
	}, nil
}

// findExpected looks up the entry that a change targets. It returns a refusal if the entry's UUID differs from the one
// that the caller expects.
func (k *kind[R]) findExpected(p *plan, ch ledger.Change, id Identifier) (*entry[R], error) {
	e, err := k.find(p.View, p.wh.Name, id)
	if err == nil && ch.ExpectedUUID != "" && !strings.EqualFold(ch.ExpectedUUID, e.record.GetUuid()) {
		return nil, ledger.Refuse(ledger.KindOf(k.missing(id)), "%s does not exist: %s has another UUID than the expected one; nothing was changed, load it again", k.holder, id)
	}
	return e, err
}

// exists checks that an entry exists, without decoding its record. It returns the log index of the state that it read, or a refusal if the
// entry is missing.
func (k *kind[R]) exists(ctx context.Context, c *core, read ledger.Read, warehouse string, id Identifier) (uint64, error) {
	if err := CheckIdentifier(id); err != nil {
		return 0, err
	}
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	switch _, ok, err := v.Get(k.keyOf(wh.Name, id.Namespace, id.Name)); {
	case err != nil:
		return 0, ledger.Unreadable(err)
	case !ok:
		return 0, k.missing(id)
	}
	return v.Index, nil
}

// lookup opens a view of the state, finds an entry in it, and closes the view.
func (k *kind[R]) lookup(ctx context.Context, c *core, read ledger.Read, warehouse string, id Identifier) (*WarehouseInfo, *entry[R], uint64, error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, nil, 0, err
	}
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, nil, 0, err
	}
	defer v.Close()
	e, err := k.find(v, wh.Name, id)
	if err != nil {
		return nil, nil, 0, err
	}
	return wh, e, v.Index, nil
}

// change applies a change to the named entry. Changes to one name run one at a time if they also have the same value of the parameter queue.
// Commits are slow because they wait for the object store, so drops and renames use a different queue than commits.
func (k *kind[R]) change(
	ctx context.Context, c *core, ch ledger.Change, warehouse string, id Identifier, queue string, attempt func(context.Context, *plan) error,
) (ledger.Result, error) {
	if err := CheckIdentifier(id); err != nil {
		return ledger.Result{}, err
	}
	name := k.keyOf(c.warehouseName(warehouse), id.Namespace, id.Name)
	return c.transact(ctx, ch.On(append(name, queue...)), warehouse, attempt)
}

// RenameTable renames a table within its warehouse and returns the log index of the change. The table's identity,
// files and location don't change. A commit that is still running under the old name fails because it finds no table.
func (c *Catalog) RenameTable(ctx context.Context, ch ledger.Change, warehouse string, from, to Identifier) (uint64, error) {
	return tables.rename(ctx, c.core, ch, warehouse, from, to)
}

// RenameView renames a view within its warehouse and returns the log index of the change. Its location does not change.
func (c *Catalog) RenameView(ctx context.Context, ch ledger.Change, warehouse string, from, to Identifier) (uint64, error) {
	return views.rename(ctx, c.core, ch, warehouse, from, to)
}

func (k *kind[R]) rename(ctx context.Context, c *core, ch ledger.Change, warehouse string, from, to Identifier) (uint64, error) {
	for _, id := range []Identifier{from, to} {
		if err := CheckIdentifier(id); err != nil {
			return 0, err
		}
	}
	warehouse = c.warehouseName(warehouse)
	target := k.keyOf(warehouse, to.Namespace, to.Name)
	ch = ch.On(append(k.keyOf(warehouse, from.Namespace, from.Name), "rename"...), append(bytes.Clone(target), "rename"...))
	res, err := c.transact(ctx, ch, warehouse, func(_ context.Context, p *plan) error {
		e, err := k.findExpected(p, ch, from)
		if err != nil {
			return err
		}
		if bytes.Equal(target, e.key) {
			p.Require(command.KeyUnchanged(e.key, e.revision))
			p.Nothing = true
			return nil
		}
		o := e.asObject(from)
		if err := p.vacate(o); err != nil {
			return err
		}
		p.OnApplied(func(res ledger.Result) { c.cache.Carry(e.record.GetId(), e.revision, res.Revision) })
		return p.rename(o, to, liftModeOf(ch))
	})
	return res.Index, WithoutConflict(from, err)
}

// vacate frees the name of a table or a view that is being renamed.
func (p *plan) vacate(o *object) error {
	p.Require(command.KeyUnchanged(o.key, o.revision))
	p.Write(command.DeleteKey(o.key))
	return p.labelsAndMasks.leaveName(o)
}

// rename gives a new name to a table or view. Call vacate first.
func (p *plan) rename(o *object, to Identifier, mode liftMode) error {
	from := o.path.Identifier()
	if _, err := p.requireFree(to, takenForRename(from, to)); err != nil {
		return err
	}
	event := eventOf(string(o.kind)+".rename", p.wh, to, o.record)
	event.FromNamespace, event.FromName = from.Namespace, from.Name
	p.Event(event)
	if err := p.folders.Put(to.Namespace, to.Name, o.record.GetId(), o.folders()...); err != nil {
		return err
	}
	return p.settle(o, to, mode)
}

// settle plans the writes that store a table or view, with its labels, under the given name. The name must be free.
// Each rename, undrop and undo passes through it, so it has the checks of a new name.
func (p *plan) settle(o *object, name Identifier, mode liftMode) error {
	if err := p.checkStoredOwner(o, name); err != nil {
		return err
	}
	if err := p.checkStaysProtected(o, name.Namespace); err != nil {
		return err
	}
	if err := p.checkKeepsDeadline(o, name.Namespace); err != nil {
		return err
	}
	if err := p.labelsAndMasks.takeName(o, name, mode); err != nil {
		return err
	}
	if !slices.Equal(o.path, name.Path()) {
		if err := p.Put(state.LastNameKey(o.record.GetId()), &state.LastName{Namespace: name.Namespace, Name: name.Name}); err != nil {
			return err
		}
	}
	if o.kind == TableObject {
		if err := p.markStored(name, o.record.GetId(), o.revision); err != nil {
			return err
		}
	}
	return p.Put(o.kind.key(p.wh.Name, name.Path()), o.record)
}

func eventOf(kind string, wh *WarehouseInfo, id Identifier, rec record) *state.Event {
	return &state.Event{
		Kind: kind, Warehouse: wh.Name, Namespace: id.Namespace, Name: id.Name,
		Id: rec.GetId(), MetadataLocation: rec.GetMetadataLocation(),
	}
}

// requireFree refuses a name if a table or view already has it, or if its namespace is missing. It adds both checks to the plan's
// preconditions. If the name is in use, the callback builds the error message.
func (p *plan) requireFree(id Identifier, taken func(holder) string) (*state.Namespace, error) {
	ns, err := p.requireNamespace(id.Namespace)
	if err != nil {
		return nil, err
	}
	for _, place := range []struct {
		key []byte
		holder
	}{
		{state.TableKey(p.wh.Name, id.Namespace, id.Name), heldByTable},
		{state.ViewKey(p.wh.Name, id.Namespace, id.Name), heldByView},
	} {
		if p.vacated[string(place.key)] {
			continue
		}
		if _, ok, err := p.View.Get(place.key); err != nil {
			return nil, ledger.Unreadable(err)
		} else if ok {
			return nil, ledger.Refuse(ledger.KindAlreadyExists, "%s", taken(place.holder))
		}
		p.Require(command.KeyAbsent(place.key))
	}
	return ns, nil
}

// takenFor returns Iceberg's message for a new table or view whose name is taken.
func takenFor(made holder, id Identifier) func(holder) string {
	return func(by holder) string {
		if by == made {
			return fmt.Sprintf("%s already exists: %s", by, id)
		}
		return fmt.Sprintf("%s with same name already exists: %s", by, id)
	}
}

// takenForRename returns Iceberg's message for a rename to a name that is taken.
func takenForRename(from, to Identifier) func(holder) string {
	return func(by holder) string {
		return fmt.Sprintf("Cannot rename %s to %s. %s already exists", from, to, by)
	}
}
