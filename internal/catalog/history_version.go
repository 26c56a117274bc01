package catalog

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ObjectVersion holds the data needed to authorize access to a past version of an object. A principal must have the
// permission under each of the object's names.
type ObjectVersion struct {
	Kind      ObjectKind
	Warehouse string
	// Names begins with the name that the object had in this version. If the object's name or labels may have changed since, its
	// latest name follows.
	Names []LabelledName
	// Dropped is true if the object does not exist today.
	Dropped bool
	// DroppedBy is the id of the principal that has dropped the object, or "" if the principal is unknown.
	DroppedBy string
	// Rebuilt is true if dbt has dropped the object and replaced it with a new build. See NoteRebuild.
	Rebuilt bool
	// Source is nil unless the object is a clone.
	Source *state.CloneSource

	// versions has the past and the current version of the object. Either may be nil.
	versions [2]*object
	// columns lists the table's columns if its schemas are no longer in the state, and those that a source had when it was cloned.
	columns []string
	// isNameUnproven is true if a client has chosen the first name, and the history doesn't confirm it.
	isNameUnproven bool
}

// ObjectVersionOf returns the ObjectVersion of a dropped object.
func ObjectVersionOf(rec *state.Dropped) ObjectVersion {
	o := droppedObject(nil, 0, rec)
	return ObjectVersion{
		Kind: o.kind, Warehouse: rec.Warehouse, Names: []LabelledName{o.name()}, Dropped: true, DroppedBy: rec.Principal,
		Source: sourceOf(o.record), versions: [2]*object{o},
	}
}

// ObjectVersionOfClaim returns the ObjectVersion of a claim's table, as if the table were still in the catalog.
func ObjectVersionOfClaim(c *state.Claim) ObjectVersion {
	name := LabelledName{Identifier{c.Namespace, c.Name}.Path(), cmp.Or(c.Labels, &state.Labels{})}
	return ObjectVersion{Kind: TableObject, Warehouse: c.Warehouse, Names: []LabelledName{name}, Source: c.Source, columns: c.Columns}
}

// LabelledName is the name of an object and the labels that it had under that name. Labels is never nil.
type LabelledName struct {
	Path   Path
	Labels *state.Labels
}

func (o *object) name() LabelledName { return LabelledName{o.path, cmp.Or(o.labels, &state.Labels{})} }

// LookupAt looks up path in a view of the past. It returns the object's ObjectVersion, or nil if no object had that
// path.
func LookupAt(then *state.View, warehouse string, kind ObjectKind, path Path) (*ObjectVersion, error) {
	o, err := findObject(then, warehouse, kind, path)
	if err != nil || o == nil {
		return nil, err
	}
	today, err := o.today(then.Present(), warehouse)
	if err != nil {
		return nil, err
	}
	s, err := newObjectVersion(then, warehouse, o, today)
	if err != nil {
		return nil, err
	}
	return s, s.addLaterLabels(then.Present())
}

// addLaterLabels handles labels that were set after a table or view was dropped. It adds the labels that the object's last name has today, so
// that these labels also restrict access to the dropped object.
func (s *ObjectVersion) addLaterLabels(today *state.View) error {
	if !s.Dropped || s.Kind == NamespaceObject {
		return nil
	}
	last := s.Names[len(s.Names)-1]
	id := last.Path.Identifier()
	if state.DbtModel(id.Name) != "" {
		return nil // Authorization of a temporary dbt name always reads the labels of its model.
	}
	ofName, _, err := today.Labels(s.Warehouse, id.Namespace, id.Name)
	if err != nil {
		return ledger.Unreadable(err)
	}
	// Omit the labels that are keyed by field id, because those ids belong to another table.
	labels := state.MergeLabels(last.Labels, &state.Labels{Object: ofName.Object, Columns: ofName.Columns})
	if !proto.Equal(labels, last.Labels) {
		s.Names = append(s.Names, LabelledName{last.Path, labels})
	}
	return nil
}

// today returns the current version of a past object, or nil if the object is gone for good.
func (o *object) today(v *state.View, warehouse string) (*object, error) {
	if o.kind != NamespaceObject {
		return locate(v, warehouse, o.kind, o.record.GetId(), o.path)
	}
	today, err := findObject(v, warehouse, o.kind, o.path)
	if today != nil && today.namespace.CreatedMs != o.namespace.CreatedMs {
		return nil, nil
	}
	return today, err
}

func newObjectVersion(v *state.View, warehouse string, then, today *object) (*ObjectVersion, error) {
	s := &ObjectVersion{Kind: then.kind, Warehouse: warehouse, Names: []LabelledName{then.name()}, Dropped: today == nil || today.dropped != nil}
	s.Source, s.versions = sourceOf(then.record), [2]*object{then, today}
	if today != nil && today != then && (s.Dropped || !slices.Equal(today.path, then.path) || today.labelsRevision != then.labelsRevision) {
		s.Names = append(s.Names, today.name())
	}
	switch {
	case today != nil && today.dropped != nil:
		s.DroppedBy = today.dropped.Principal
	case then.kind == NamespaceObject && (today == nil || today.namespace.CreatedMs != then.namespace.CreatedMs):
		s.Dropped = true
		for e, err := range state.All[state.Dropped](v.Present(), state.DroppedAt(warehouse, state.SpaceNamespace, then.path)) {
			if err != nil {
				return nil, ledger.Unreadable(err)
			}
			if e.Record.GetNamespace().GetCreatedMs() == then.namespace.CreatedMs {
				s.DroppedBy = e.Record.Principal
			}
		}
	case today == nil:
		last, known, err := v.LastName(then.record.GetId())
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if known {
			s.DroppedBy = last.DroppedBy
			s.Names = append(s.Names, LabelledName{Identifier{last.Namespace, last.Name}.Path(), cmp.Or(last.Labels, &state.Labels{})})
		}
	}
	return s, nil
}
