package management

// CloneTable creates a writable table that reads the data files of a table in another warehouse.
type CloneTable struct {
	Name   string       `json:"name" schema:"minLength: 1" doc:"The name of the clone."`
	Source TableToClone `json:"source"`
	DryRun bool         `json:"dry_run,omitempty" nullable:"true" doc:"Only check. The name may be taken, and the namespace need not exist."`
}

// TableToClone selects the source of a clone.
type TableToClone struct {
	Warehouse  string   `json:"warehouse" schema:"minLength: 1"`
	Namespace  []string `json:"namespace" schema:"items: {minLength: 1}, minItems: 1"`
	Name       string   `json:"name" schema:"minLength: 1"`
	UUID       string   `json:"uuid" schema:"minLength: 1" doc:"The table-uuid that the table must have."`
	SnapshotID *int64   `json:"snapshot_id,omitempty" doc:"A snapshot that the table still has. Without it, the clone is empty."`
}

// Clone describes a table that is a clone.
type Clone struct {
	UUID   string        `json:"uuid" doc:"The table-uuid of the clone."`
	Source *TableToClone `json:"source,omitempty" doc:"With the name that it had when it was cloned. Absent unless the caller may read all of the clone."`
}
