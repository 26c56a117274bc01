package hivetest

import (
	"slices"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// fieldSources is the Thrift field id of a materialized view's CreationMetadata, which lists the view's source tables.
const fieldSources = 16

// changeViews handles the calls that create, change or drop a materialized view or the view's database. It works in the default catalog only.
func (m *Metastore) changeViews(method string, args thrift.Struct) thrift.Struct {
	switch fields := args[1].Struct(); method {
	case "create_database":
		name := fields[1].Text()
		m.databases[name], m.tables[name] = Database{Name: name, Comment: fields[2].Text()}, map[string]thrift.Struct{}
	case "create_table":
		m.tables[fields[2].Text()][fields[1].Text()] = fields
	case "update_creation_metadata":
		m.tables[args[2].Text()][args[3].Text()][fieldSources] = args[4]
	case "drop_table":
		delete(m.tables[args[1].Text()], args[2].Text())
	case "drop_database":
		delete(m.databases, args[1].Text())
	}
	return thrift.Struct{}
}

// Guarded returns the sorted names of the tables that are sources of materialized views.
func (m *Metastore) Guarded() (names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, tables := range m.tables {
		for _, view := range tables {
			for source := range view[fieldSources].Struct()[7].List(thrift.TypeStruct) {
				names = append(names, source.Struct()[1].Struct()[1].Text())
			}
		}
	}
	slices.Sort(names)
	return names
}
