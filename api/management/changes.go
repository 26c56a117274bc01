package management

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// ChangeList is one page of changes, the newest first.
type ChangeList struct {
	Changes       []Change `json:"changes"`
	NextPageToken string   `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// Change is a change of a namespace, a table or a view.
type Change struct {
	Revision uint64    `json:"revision"`
	Time     time.Time `json:"time"`
	By       Author    `json:"by"`
	Kind     string    `json:"kind" schema:"enum: [namespace, table, view]"`
	UUID     *string   `json:"uuid" doc:"That of a table or a view."`
	Path     []string  `json:"path"`
	From     []string  `json:"from" nullable:"true" doc:"The name before a rename."`
	Today    []string  `json:"today" nullable:"true" doc:"The object's name now. Null if it is not in the catalog."`
	// Operation is create, register, commit, replace, rebuild, properties, label, rename, drop, unregister, undrop, undo or purge.
	Operation   string `json:"operation" doc:"Such as create, commit, rename, label, drop, undrop, undo, or the purge of a dropped table."`
	Maintenance bool   `json:"maintenance" doc:"The commit only rewrites files, expires snapshots or changes statistics."`
	Rows        *Rows  `json:"rows" doc:"Those of the main branch after a change of them, if the snapshot's summary has them. Null in the preview of an undo."`
	Summary     string `json:"summary" doc:"For people. Programs use the next fields."`

	Details []ChangeDetail `json:"details,omitempty" doc:"The parts of a commit, an undo, or a change of a view or of properties."`
	Purge   bool           `json:"purge,omitempty" doc:"The drop has requested a purge. The files may still exist."`
	Dbt     *DbtStep       `json:"dbt,omitempty" doc:"Set if the change involves one of dbt's temporary names."`

	Irreversible bool `json:"irreversible,omitempty" doc:"Only with check_undo. The object is gone for good, or its snapshot from before the change is."`
}

// Label returns the operation's name for display. If c.Maintenance is true, the name is "maintenance".
func (c *Change) Label() string {
	if c.Maintenance {
		return "maintenance"
	}
	return c.Operation
}

// Holder says where the changed object is now, because several objects may have had the given name over time. The result is "current", "now
// NEW-NAME" or "dropped UUID-PREFIX".
func (c *Change) Holder(name []string) string {
	switch {
	case slices.Equal(c.Today, name) || c.UUID == nil:
		return "current"
	case c.Today != nil:
		return "now " + strings.Join(c.Today, ".")
	}
	return fmt.Sprintf("dropped %.8s", *c.UUID)
}

// RowsText returns the table's row count after the change, or "" if the change has no row count.
func (c *Change) RowsText() string {
	if c.Rows == nil {
		return ""
	}
	return c.Rows.String()
}
