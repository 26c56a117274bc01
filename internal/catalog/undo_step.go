package catalog

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/rowcount"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// UndoStep is the part of an undo that concerns one object.
type UndoStep struct {
	// Then and Today are the object's past and current names. Then is nil if the object was created after the target
	// point in time. Today is nil if the object is not in the catalog.
	Then, Today Path
	// ObjectVersion has the object's kind and labels.
	ObjectVersion
	// Reverts is true if the step changes the object's metadata or properties.
	Reverts bool
	// ChangesInherited is true if the step changes a namespace property for which inherit.IsNew is true. Such a property can cause the deletion
	// of the tables' files, so the step also needs authz.OpChangeInherited.
	ChangesInherited bool
	// ChangesRetention is true if the step changes a table's row retention.
	ChangesRetention bool
	// ExtendsDeadline is true if the step ends or lengthens a table's erasure deadline.
	ExtendsDeadline bool
	// RestoresDeleted is true if the step can bring deleted rows or columns back under an erasure deadline.
	RestoresDeleted bool
	// Kept lists the settings that the undo does not revert, such as "format version 3". Warnings are consequences that
	// users may not expect.
	Kept, Warnings []string
	// RowsThen is the table's row count at the target point in time, and RowsToday is its current row count. Each is
	// nil if there is no table or no count at that time. They are set only in a preview.
	RowsThen, RowsToday *rowcount.Estimate
	// Problem is the reason why the step is impossible, or "". Skipped is the reason why the undo deliberately omits
	// it, or "".
	Problem, Skipped string

	visibility  Visibility
	then, today *object // the past and current versions; the current one may be a dropped object
	last        uint64  // the revision of the last change that bears on the step
	bytes       int64   // memory size of the object's metadata
	// restores is like RestoresDeleted, but also true without a deadline. The deletes are those since restoresSinceMs.
	restores        bool
	restoresSinceMs uint64
	// returned lists the expired snapshots that the step restores. If a snapshot can't be restored, the field "lacking" maps the snapshot's id
	// to one missing file.
	returned []iceberg.Snapshot
	lacking  map[int64]string
}

// Drops reports whether the step drops the object, because it was created after the target point in time.
func (s *UndoStep) Drops() bool { return s.Then == nil }

// Undrops reports whether the step restores a dropped object.
func (s *UndoStep) Undrops() bool { return s.Today == nil }

// Renames reports whether an object in the catalog gets its old name.
func (s *UndoStep) Renames() bool {
	return !s.Drops() && !s.Undrops() && !slices.Equal(s.Then, s.Today)
}

// Path returns the object's past name, or its current name if the object did not exist then.
func (s *UndoStep) Path() Path {
	if s.Then != nil {
		return s.Then
	}
	return s.Today
}

// Possible reports whether the step will be applied: it has no problem and is not skipped.
func (s *UndoStep) Possible() bool { return s.Problem == "" && s.Skipped == "" }

// Differs reports whether the step has an action: a drop, an undrop, a rename or a revert.
func (s *UndoStep) Differs() bool { return s.Drops() || s.Undrops() || s.Renames() || s.Reverts }

// LeftOut reports whether the step has an action that will not be applied.
func (s *UndoStep) LeftOut() bool { return s.Differs() && !s.Possible() }

// vacates reports whether a table or a view leaves the name that it has today.
func (s *UndoStep) vacates() bool { return s.Kind != NamespaceObject && (s.Drops() || s.Renames()) }

// revertedNamespace returns the record of a namespace after the undo, and the settings that the undo does not revert.
func (s *UndoStep) revertedNamespace() (rec *state.Namespace, kept []string) {
	then, today := s.then.namespace, s.today.namespace
	rec = proto.CloneOf(today)
	rec.Location, rec.Properties, rec.Inherited = then.Location, map[string]string{}, nil
	maps.Copy(rec.Properties, then.Properties)
	kept = iceberg.KeepSafeguards(rec.Properties, today.Properties)
	for _, name := range slices.Sorted(maps.Keys(rec.Properties)) {
		source := then
		if value, isSet := today.Properties[name]; isSet && value == rec.Properties[name] {
			source = today
		}
		if slices.Contains(source.Inherited, name) {
			rec.Inherited = append(rec.Inherited, name)
		}
	}
	return rec, kept
}
