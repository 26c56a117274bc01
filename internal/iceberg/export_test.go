package iceberg

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// The methods of this file give tests access to decoded metadata.

// HasSmallHead reports whether schemas and other members that rarely change are parts.
func (t *Table) HasSmallHead() bool { return t.small }

// NextRowID is the row id that the next snapshot begins with, in version 3.
func (t *Table) NextRowID() int64 { return t.nextRowID }

// CurrentSchema is the schema that new data is written with.
func (t *Table) CurrentSchema() *types.Schema { return t.currentSchema() }

// DefaultPartitionSpec is the spec that new data is written with.
func (t *Table) DefaultPartitionSpec() *types.PartitionSpec { return t.spec(t.defaultSpecID) }

// SortOrders returns all sort orders, oldest first.
func (t *Table) SortOrders() []*types.SortOrder { return slices.Clone(t.sortOrders) }

// DefaultSortOrder is the order that new data is written in.
func (t *Table) DefaultSortOrder() *types.SortOrder { return t.sortOrder(t.defaultSortOrderID) }

// FindField returns the field with the given id at any level, and its full name.
func FindField(s *types.Schema, id int) (f types.Field, path string, ok bool) {
	b, err := s.Index()
	if err != nil {
		return types.Field{}, "", false
	}
	found := b.FieldByID(id)
	if found == nil {
		return types.Field{}, "", false
	}
	return *found.Field, found.Path, true
}

// FindName returns the field with the given full name, whose parts are separated by dots.
func FindName(s *types.Schema, name string) (types.Field, bool) {
	b, err := s.Index()
	if err != nil {
		return types.Field{}, false
	}
	if found := b.FieldByName(name); found != nil {
		return *found.Field, true
	}
	return types.Field{}, false
}

// CurrentVersionID returns the id of the current version.
func (v *View) CurrentVersionID() int { return v.currentVersionID }

// CurrentSQL returns the SQL of the current version in a dialect.
func (v *View) CurrentSQL(dialect string) (string, bool) {
	for _, rep := range v.version(v.currentVersionID).sql {
		if strings.EqualFold(rep.dialect, dialect) {
			return rep.sql, true
		}
	}
	return "", false
}

// Actions returns the actions of all updates.
func Actions() []string { return slices.Sorted(maps.Keys(updateParsers)) }
