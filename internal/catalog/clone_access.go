package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// LookupSource returns the tables that a reader of a clone must be allowed to read. The first is the source under its latest name, as if it
// were still in the catalog. If the source was dropped or dbt is replacing it, the name under which it was cloned counts too, because a job
// may have renamed it only to make room. The tables that have these names today follow.
func LookupSource(today *state.View, source *state.CloneSource) ([]ObjectVersion, error) {
	s, err := lastVersionOfSource(today, source)
	if err != nil {
		return nil, err
	}
	last, o := s.Names[0], s.versions[0]
	id, isInCatalog := last.Path.Identifier(), o != nil && o.dropped == nil
	hasDbtName := state.DbtModel(id.Name) != ""
	if isInCatalog && !hasDbtName {
		return []ObjectVersion{s}, nil
	}
	if hasDbtName { // The grants and the labels that open access are on the model's name.
		s.Names = nil
	}
	lastName := Identifier{id.Namespace, state.LastingName(id.Name)}.Path()
	clonedName := Identifier{source.Table.Namespace, state.LastingName(source.Table.Name)}.Path()
	var successors []ObjectVersion
	for _, path := range slices.CompactFunc([]Path{lastName, clonedName}, slices.Equal) {
		ofName, _, err := today.Labels(s.Warehouse, path.Identifier().Namespace, path.Identifier().Name)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		// Omit the labels that are keyed by field id, because those ids belong to another table.
		current := &state.Labels{Object: ofName.Object, Columns: ofName.Columns}
		// Check the current labels alone too, so that the removal of a label ends the access that it has opened.
		s.Names = append(s.Names, LabelledName{path, state.MergeLabels(last.Labels, current)}, LabelledName{path, current})
		successor, err := LookupAt(today, s.Warehouse, TableObject, path)
		if err != nil {
			return nil, err
		}
		if successor != nil {
			successors = append(successors, *successor)
		}
	}
	return append([]ObjectVersion{s}, successors...), nil
}

func locateSource(v *state.View, source *state.CloneSource) (*object, error) {
	return locate(v, source.Table.Warehouse, TableObject, source.Id, Identifier{source.Table.Namespace, source.Table.Name}.Path())
}

// lastVersionOfSource returns a source with its latest name and labels. It has the columns that were cloned and the latest ones, because a
// mask or filter may name a column that was renamed or added since. A purged source is described by the claim that it has left at its location.
func lastVersionOfSource(v *state.View, source *state.CloneSource) (ObjectVersion, error) {
	s := ObjectVersionOfClaim(source.Table)
	o, err := locateSource(v, source)
	if err != nil {
		return s, err
	}
	if o != nil {
		s.Names[0], s.versions[0] = o.name(), o
		return s, nil
	}
	value, found, err := v.Get(claims.Key(source.Directories[0], source.Id))
	last := source.Table
	if err == nil && found {
		last = &state.Claim{}
		err = state.Decode(value, last)
	}
	if err != nil {
		return s, ledger.Unreadable(err)
	}
	s = ObjectVersionOfClaim(last)
	if len(s.columns) > 0 { // Otherwise they are unknown, and each mask or filter applies.
		s.columns = slices.Concat(s.columns, source.Table.Columns)
	}
	return s, nil
}

// SourceFolders returns the directories in which the readers of a clone may get files, or nil if t is no clone. It fails if one of them has
// the files of another table now. Folders checks the permission to read the source.
func (c *Catalog) SourceFolders(ctx context.Context, t *Table, may Permissions) ([]string, error) {
	if t.Source == nil {
		return nil, nil
	}
	v, err := c.ledger.View(ctx, ledger.Read{Consistency: cluster.Local}) // The node has caught up for the load.
	if err != nil {
		return nil, err
	}
	defer v.Close()
	for _, directory := range t.Source.Directories {
		isTaken, err := c.isTakenFromSource(v, t.Source, directory, may)
		if err != nil {
			return nil, err
		}
		if isTaken {
			return nil, ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: the table is a clone, and another table has files in a directory "+
				"of its source now. Clone the table again, with floeberg clone --replace")
		}
	}
	return t.Source.Directories, nil
}

// isTakenFromSource makes the checks of Folders for a past version, on one directory of a clone's source.
func (c *Catalog) isTakenFromSource(v *state.View, source *state.CloneSource, directory string, may Permissions) (bool, error) {
	wh, err := c.warehouse(v, source.Table.Warehouse)
	if err != nil && ledger.KindOf(err) != ledger.KindNoSuchWarehouse {
		return false, err
	}
	if err == nil {
		_, err = wh.ConfineFile(directory)
	}
	isInWarehouse := err == nil
	if !isInWarehouse { // Another warehouse may have the directory now, so search the whole bucket.
		_, path, _ := strings.Cut(directory, "://")
		_, key, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
		wh = &WarehouseInfo{Warehouse: folders.Warehouse{Root: strings.TrimSuffix(directory, "/"+key)}}
	}
	index := c.trial(v, wh).as(may).folders
	if isShared, err := index.IsShared(directory, source.Id); err != nil || isShared {
		return true, err
	}
	o, err := locateSource(v, source)
	if err != nil {
		return false, err
	}
	isDirectory := func(f *state.Folder) bool { return f.Location == directory }
	if o != nil && o.dropped == nil && slices.ContainsFunc(allFolders(o.asTable().record), isDirectory) {
		return false, nil // The source's own readers get the directory too.
	}
	if isInWarehouse {
		if hasNamespace, err := index.ContainsNamespace(directory); err != nil || hasNamespace {
			return true, err
		}
	}
	allowed, err := index.MayTake(directory, source.Id)
	return !allowed, err
}
