package iceberg

import (
	"bytes"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// revertLayout brings the earlier partition specs and sort orders back, and removes the later ones that don't fit the restored
// schema. Java's clients bind every spec and sort order to the current schema, and can't load the table if a binding fails.
func (b *reverter) revertLayout() error {
	schema, err := b.currentSchema().Index()
	if err != nil {
		return err
	}
	removedSpec := b.revertSpecs(schema)
	b.revertSortOrders(schema)
	if b.formatVersion == 1 && b.lastPartitionID > b.Earlier.lastPartitionID {
		b.warn("Spark can add further partition fields only after an upgrade to format 2")
	}
	if b.defaultSpecID != b.Earlier.defaultSpecID {
		b.warn("The undo changes the partitioning. Stop PyIceberg's writers that have loaded the table: they would record wrong partitions")
	}
	if err := b.setDefaultSpec(b.Earlier.defaultSpecID); err != nil {
		return err
	}
	if err := b.setDefaultSortOrder(b.Earlier.defaultSortOrderID); err != nil {
		return err
	}
	return b.removeMisfits(schema, removedSpec)
}

func (b *reverter) anyRetyped(sources []int) bool {
	return slices.ContainsFunc(sources, func(id int) bool { return b.retyped[id] })
}

// revertSpecs restores the earlier partition specs, and reports whether it emptied or replaced a later spec. An emptied spec stays in the
// table under its id, because a writer may still commit files with that id. If a new spec reused the id, the partition values of those files
// would change their meaning.
func (b *reverter) revertSpecs(schema *types.SchemaIndex) (removed bool) {
	specs := slices.Clone(b.specs)
	for i, spec := range specs {
		old := b.Earlier.spec(spec.ID)
		switch {
		case old != nil && bytes.Equal(old.JSON(), spec.JSON()):
			continue
		case old != nil:
			specs[i] = old
		case spec.Check(schema) != nil || slices.ContainsFunc(spec.Fields, func(f types.PartitionField) bool { return b.anyRetyped(f.SourceIDs) }):
			specs[i] = types.NewSpec(spec.ID, nil)
		default:
			continue
		}
		removed, b.changed, b.bindingChanged = true, true, true
		if len(spec.Fields) > 0 {
			b.warn("The undo removes the partitioning by %s, which does not fit the columns", partitionNames(spec))
		}
	}
	for _, old := range b.Earlier.specs {
		if b.spec(old.ID) == nil && b.needsSpec(old) {
			specs, b.changed = append(specs, old), true
		}
	}
	b.specs = specs
	return removed
}

// needsSpec reports whether the table may need the given spec after the revert. The spec comes from the earlier version, and a client has
// since removed it as unused.
func (b *reverter) needsSpec(spec *types.PartitionSpec) bool {
	return spec.ID == b.Earlier.defaultSpecID || slices.ContainsFunc(b.Earlier.allRefs(), func(ref namedRef) bool { return !b.hasSnapshot(ref.SnapshotID) })
}

func partitionNames(spec *types.PartitionSpec) string {
	names := make([]string, len(spec.Fields))
	for i := range spec.Fields {
		names[i] = spec.Fields[i].Name
	}
	return someOf(names)
}

// revertSortOrders restores the earlier sort orders. Unlike revertSpecs, it need not keep the ids of removed
// orders, because a file's sort order id is only a hint.
func (b *reverter) revertSortOrders(schema *types.SchemaIndex) {
	orders := slices.Clone(b.Earlier.sortOrders)
	for _, order := range b.sortOrders {
		switch old := b.Earlier.sortOrder(order.ID); {
		case old != nil:
			b.changed = b.changed || !bytes.Equal(old.JSON(), order.JSON())
		case order.Check(schema) == nil:
			orders = append(orders, order)
		default:
			b.changed = true
			b.warn("The undo removes sort order %d, which does not fit the columns", order.ID)
		}
	}
	b.sortOrders = orders
}

// removeMisfits removes the later snapshots whose files can't be read with the restored schema. If the argument all is true, it
// removes every later snapshot. The caller requests this after removing a partition spec, because only the manifests show which
// snapshots use that spec.
func (b *reverter) removeMisfits(schema *types.SchemaIndex, all bool) error {
	if !all && len(b.retyped) == 0 {
		return nil
	}
	var ids []int64
	for it := range b.base.lists[Snapshots].all() {
		if _, later := b.later[it.id]; !later {
			continue
		}
		s, err := parseSnapshot(it.raw)
		if err != nil {
			return formaterr.Corrupt(err)
		}
		if all || !b.fits(s, schema) {
			ids, b.Removed = append(ids, s.ID), append(b.Removed, s)
		}
	}
	if ids == nil {
		return nil
	}
	b.warn("The undo removes %d of the later snapshots, which don't fit the columns. The undo can still be taken back", len(ids))
	// Remove only these snapshots' entries from the snapshot log. An expiry would also remove all earlier entries, but time travel
	// needs them to find the earlier snapshots.
	gone := setOf(ids)
	b.lists[SnapshotLog].edit(func(it item) []byte {
		id, _ := storedLong(it.raw, "snapshot-id") // it was checked before it was stored
		if _, remove := gone[id]; remove {
			return nil
		}
		return it.raw
	})
	return b.removeSnapshots(ids)
}

// fits reports whether a snapshot was written with the types of a schema.
func (b *reverter) fits(s Snapshot, schema *types.SchemaIndex) bool {
	written := b.schema(valueOr(s.SchemaID, lastAdded))
	if written == nil {
		return false
	}
	body, err := written.Index()
	if err != nil {
		return false
	}
	for id := range b.retyped {
		if f, restored := body.FieldByID(id), schema.FieldByID(id); f != nil && !f.Type.WidensTo(restored.Type) {
			return false
		}
	}
	return true
}
