package hive

import "strings"

// Kind is the kind of a metastore's table, as a phrase for messages.
type Kind string

// The kinds.
const (
	IcebergTable          Kind = "Iceberg table"
	IcebergView           Kind = "Iceberg view"
	TrinoView             Kind = "view of Trino"
	TrinoMaterializedView Kind = "materialized view of Trino"
	HiveView              Kind = "view of Hive or Spark"
	OtherTable            Kind = "table of another format"
)

// Table is a table or a view. If it is fenced, the fields have the values from before the fence.
type Table struct {
	Database, Name, Owner string
	Kind                  Kind
	// MetadataLocation is the current metadata file. It is empty for an IcebergTable whose entry is only a reference to a table
	// in another catalog.
	MetadataLocation string
	// Location is the table's directory.
	Location string
	Fenced   bool
	// Sealed is true for a fence from release 0.4, which breaks listings of the database (see isSealed). Client.Fence repairs
	// such a fence.
	Sealed bool
	// MovedTo is the movedTo argument with which Client.Fence was called.
	MovedTo string
	// ViewText is the original text of a view.
	ViewText   string
	Parameters map[string]string
}

func (e *entry) table() *Table {
	original := e.withoutFence()
	t := &Table{
		Database:         e.fields[fieldDatabase].Text(),
		Name:             e.fields[fieldName].Text(),
		Owner:            e.fields[fieldOwner].Text(),
		MetadataLocation: original.parameters[pointerKey],
		Location:         original.storage[fieldLocation].Text(),
		Fenced:           e.isFenced(),
		ViewText:         e.fields[fieldViewText].Text(),
		Parameters:       original.parameters,
	}
	if t.Fenced {
		t.MovedTo, t.Sealed = e.parameters[movedToKey], e.isSealed()
	}
	t.Kind = kindOf(t, original.fields[fieldType].Text())
	return t
}

func kindOf(t *Table, hiveType string) Kind {
	format, view := strings.ToLower(t.Parameters[formatKey]), strings.ToUpper(hiveType)
	switch {
	case strings.HasPrefix(t.ViewText, "/* Presto Materialized View:"):
		return TrinoMaterializedView
	case strings.HasPrefix(t.ViewText, "/* Presto View:"):
		return TrinoView
	case view == "VIRTUAL_VIEW" && format == "iceberg-view":
		return IcebergView
	case view == "VIRTUAL_VIEW" && t.Parameters["presto_view"] == "true" && t.MetadataLocation != "":
		return TrinoMaterializedView
	case view == "VIRTUAL_VIEW", view == "MATERIALIZED_VIEW":
		return HiveView
	case format == "iceberg", format == "" && t.MetadataLocation != "":
		return IcebergTable
	}
	return OtherTable
}
