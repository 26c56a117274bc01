package catalog

import (
	"bytes"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ObjectKind distinguishes namespaces, tables and views. It is also the prefix of their event kinds.
type ObjectKind string

// The kinds of objects.
const (
	NamespaceObject ObjectKind = "namespace"
	TableObject     ObjectKind = "table"
	ViewObject      ObjectKind = "view"
)

// ObjectKinds lists all kinds of objects.
var ObjectKinds = []ObjectKind{NamespaceObject, TableObject, ViewObject}

func (k ObjectKind) space() state.Space {
	switch k {
	case TableObject:
		return state.SpaceTable
	case ViewObject:
		return state.SpaceView
	}
	return state.SpaceNamespace
}

func (k ObjectKind) key(warehouse string, path Path) []byte {
	switch id := path.Identifier(); k {
	case TableObject:
		return state.TableKey(warehouse, id.Namespace, id.Name)
	case ViewObject:
		return state.ViewKey(warehouse, id.Namespace, id.Name)
	}
	return state.NamespaceKey(warehouse, path)
}

// Path is the full name of an object: the levels of its parent namespace, followed by the object's own name.
type Path = Namespace

// Identifier splits a path into the parent namespace and the last name. The path must not be empty.
func (n Namespace) Identifier() Identifier {
	last := len(n) - 1
	return Identifier{Namespace: n[:last:last], Name: n[last]}
}

// Within reports whether a path equals top or is below it.
func (n Namespace) Within(top Path) bool {
	return len(n) >= len(top) && slices.Equal(n[:len(top)], top)
}

// Path returns the levels of the namespace, followed by the name of the table or view.
func (i Identifier) Path() Path { return append(slices.Clip(i.Namespace), i.Name) }

// object is a namespace, table or view as read from one state.View. It lets code treat all three kinds alike. For a dropped object, the fields
// key and revision belong to the record of the drop.
type object struct {
	entry[record] // entry.record is nil for a namespace
	kind          ObjectKind
	path          Path
	namespace     *state.Namespace
	dropped       *state.Dropped
}

func (e *entry[R]) asObject(id Identifier) *object {
	o := &object{entry: entry[record]{e.key, e.record, e.revision, e.labels, e.labelsRevision}, kind: ViewObject, path: id.Path()}
	if _, ok := o.record.(*state.Table); ok {
		o.kind = TableObject
	}
	return o
}

// asTable returns the entry of an object that is a table.
func (o *object) asTable() *tableEntry {
	rec, _ := o.record.(*state.Table)
	return &tableEntry{o.key, rec, o.revision, o.labels, o.labelsRevision}
}

// asView returns the entry of an object that is a view.
func (o *object) asView() *viewEntry {
	rec, _ := o.record.(*state.ViewEntry)
	return &viewEntry{o.key, rec, o.revision, o.labels, o.labelsRevision}
}

func droppedObject(key []byte, revision uint64, rec *state.Dropped) *object {
	o := &object{entry: entry[record]{key: key, revision: revision, labels: rec.Labels}, path: rec.Path, dropped: rec}
	switch {
	case rec.GetTable() != nil:
		o.kind, o.record = TableObject, rec.GetTable()
	case rec.GetView() != nil:
		o.kind, o.record = ViewObject, rec.GetView()
	default:
		o.kind, o.namespace = NamespaceObject, rec.GetNamespace()
	}
	return o
}

// findObject looks up an object by its kind and path. It returns nil if there is no such object.
func findObject(v *state.View, warehouse string, kind ObjectKind, path Path) (*object, error) {
	switch kind {
	case TableObject:
		return tables.findObject(v, warehouse, path.Identifier())
	case ViewObject:
		return views.findObject(v, warehouse, path.Identifier())
	}
	rec, revision, ok, err := v.Namespace(warehouse, path)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok {
		return nil, nil
	}
	return &object{entry: entry[record]{key: kind.key(warehouse, path), revision: revision}, kind: kind, path: path, namespace: rec}, nil
}

func (k *kind[R]) findObject(v *state.View, warehouse string, id Identifier) (*object, error) {
	switch e, err := k.find(v, warehouse, id); ledger.KindOf(err) {
	case "":
		return e.asObject(id), nil
	case ledger.KindNoSuchTable, ledger.KindNoSuchView:
		return nil, nil
	default:
		return nil, err
	}
}

// locate returns the table or view with the given id, even if it is dropped. It returns nil if the object was permanently removed. The given
// path may be any current or former path of the object.
func locate(v *state.View, warehouse string, kind ObjectKind, id []byte, once Path) (*object, error) {
	last, moved, err := v.LastName(id)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if moved {
		once = Identifier{last.Namespace, last.Name}.Path()
	}
	if o, err := findObject(v, warehouse, kind, once); err != nil || o != nil && bytes.Equal(o.record.GetId(), id) {
		return o, err
	}
	return findDropped(v, state.DroppedKey(warehouse, kind.space(), once, id))
}

func findDropped(v *state.View, key []byte) (*object, error) {
	rec, revision, ok, err := v.Dropped(key)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok {
		return nil, nil
	}
	return droppedObject(key, revision, rec), nil
}
