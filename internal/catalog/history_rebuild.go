package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// NoteRebuild sets Rebuilt if dbt has replaced a table or view by one with its name and all its columns, and returns that, or
// else nil. A successor that lacks a column may have been made to get rid of it, and that column's mask may be gone since.
func (s *ObjectVersion) NoteRebuild(today *state.View, cache *newest.Cache[*types.SchemaHistory]) (*ObjectVersion, error) {
	if !s.Dropped || s.Kind == NamespaceObject {
		return nil, nil
	}
	path := s.Names[0].Path
	backup, last := slices.Clone(path), &s.Names[len(s.Names)-1]
	backup[len(backup)-1] += state.DbtBackupSuffix
	// People drop and create a table to get rid of its rows, so only dbt's way counts.
	if !slices.Equal(last.Path, backup) {
		return nil, nil
	}
	successor, err := LookupAt(today, s.Warehouse, TableObject, path)
	if successor == nil && err == nil {
		successor, err = LookupAt(today, s.Warehouse, ViewObject, path)
	}
	if s.Rebuilt = successor != nil && successor.hasColumnsOf(s, today, cache); !s.Rebuilt {
		return nil, err
	}
	// A grant on the name alone does not cover the name that dbt gives a table just before the drop.
	last.Path = path
	return successor, nil
}

// hasColumnsOf is false if a schema can't be read, so that one damaged table fails no listing.
func (s *ObjectVersion) hasColumnsOf(other *ObjectVersion, v *state.View, cache *newest.Cache[*types.SchemaHistory]) bool {
	own, err := s.SchemaHistories(v, cache)
	if err != nil {
		return false
	}
	others, err := other.SchemaHistories(v, cache)
	lacks := func(column string) bool { return !own[0].Had(column) }
	return err == nil && !slices.ContainsFunc(others, func(l *types.SchemaHistory) bool { return slices.ContainsFunc(l.Names(), lacks) })
}
