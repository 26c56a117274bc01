package management

// AdoptTable is a request to confirm, permanently, that no other catalog uses a registered table.
type AdoptTable struct {
	DryRun bool `json:"dry_run,omitempty" nullable:"true"`
}

// Adoption is the response to AdoptTable.
type Adoption struct {
	Needed bool `json:"needed" doc:"False if the table was created in this catalog, or was adopted before."`

	Expires bool `json:"expires,omitempty" doc:"The adoption lets scheduled maintenance expire the table's old snapshots."`
}
