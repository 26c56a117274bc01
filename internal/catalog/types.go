// Package catalog implements the operations on namespaces, tables and views. It reads the
// replicated state and changes it by transactions.
package catalog

import (
	"encoding/json"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Namespace is a path, outermost first.
type Namespace []string

// String is the path as messages show it.
func (n Namespace) String() string { return strings.Join(n, ".") }

// Identifier names a table or a view in a warehouse.
type Identifier struct {
	Namespace Namespace `json:"Namespace"`
	Name      string    `json:"Name"`
}

// String returns the identifier for messages.
func (i Identifier) String() string { return i.Namespace.String() + "." + i.Name }

// NamespaceInfo is a namespace as clients see it.
type NamespaceInfo struct {
	Path       Namespace
	Properties map[string]string // includes the property "location"
	Index      uint64            // log index that the response reflects
	Revision   uint64
}

// PropertiesChange is the result of an update of properties.
type PropertiesChange struct {
	Updated, Removed, Missing []string
	Index                     uint64
}

// Table is one version of a table or a view as clients see it.
type Table struct {
	// MetadataLocation is "" for a staged create.
	MetadataLocation string
	// Metadata is the document in pieces; nil if LoadOptions.Unless returned true.
	Metadata [][]byte
	// Decoded is the decoded Metadata, if LoadOptions.Decode is set.
	Decoded *iceberg.Table
	// ID and Revision together identify this version of the table. They are the same on all nodes.
	ID       []byte
	Revision uint64
	// PastRevision is the revision of an earlier state from which this version was read, or 0.
	PastRevision uint64
	// Displaced is true if the table was loaded by its id, and no longer has the requested name. Dropped is true if it has no name at all.
	Displaced, Dropped bool
	// Today and TodayRevision are the current document and revision of a table that was read from an earlier state.
	// They are set only with LoadOptions.WithToday, and only if the table has changed since.
	Today         [][]byte
	TodayRevision uint64
	// Warehouse is the name of the warehouse, and WarehouseRevision changes with its settings.
	Warehouse         string
	WarehouseRevision uint64
	// ServerPlanning is true if clients are to let the nodes plan scans of the table.
	ServerPlanning bool
	// Location is the canonical location of the table.
	Location string
	Labels   Labels
	Index    uint64
	// Source is nil unless the table is a clone. It must not be modified.
	Source *state.CloneSource

	// RecordedFolders and StagedPaths are inputs of Catalog.Folders. RecordedFolders are the folders in the table's
	// record. StagedPaths are the paths of a staged table that has no metadata.
	RecordedFolders []*state.Folder
	StagedPaths     []iceberg.NamedLocation

	// unfenced is true if the table was imported without a fence. It may have been adopted since.
	unfenced bool
}

// LoadOptions are the options of LoadTable.
type LoadOptions struct {
	ledger.Read
	// ID is optional. It selects the table with this id, even if that table was renamed or dropped since it had the requested name.
	ID []byte
	// RefsOnly leaves out snapshots that no branch or tag refers to.
	RefsOnly bool
	// Decode also returns the decoded metadata.
	Decode bool
	// Unless is an optional callback that returns true if the caller already has this version's document. The load then skips building the document.
	Unless func(*Table) bool
	// WithToday asks for Table.Today.
	WithToday bool
}

// CreateTable is a request for a new table.
type CreateTable struct {
	Identifier
	Location      string // "" lets the catalog choose
	Schema        json.RawMessage
	PartitionSpec json.RawMessage // nil for an unpartitioned table
	SortOrder     json.RawMessage // nil for an unsorted table
	Properties    map[string]string
	Stage         bool
}

// CommitTable is a request to change a table, or to create one that was staged.
type CommitTable struct {
	Identifier
	Requirements []iceberg.Requirement
	Updates      []iceberg.Update
	// Body has the requirements and updates as JSON. Without it, an append is not combined with others.
	Body []byte
	// Rebase is the client's choice of whether its append may be rebased if another commit came first.
	Rebase Rebase
}

// RegisterTable is a request to create a table from an existing metadata file.
type RegisterTable struct {
	Identifier
	MetadataLocation string
	// Overwrite replaces a table with the same name.
	Overwrite bool
	// Imported is true if another catalog still has the table. None of the table's files is deleted until the table is adopted.
	Imported bool
	// Fenced says whether the source of an import has stopped accepting commits. If it is false, a new table can't be written until it is
	// adopted, or until a register sets Fenced to true. If it is nil, a new table is writable.
	Fenced *bool
	// AddFolders lists extra directories to add to a new table, as Catalog.AddFolders does.
	AddFolders []string
}

// View is one version of a view as clients see it.
type View = Table

// CreateView is a request for a new view.
type CreateView struct {
	Identifier
	Location   string // "" lets the catalog choose
	Schema     json.RawMessage
	Version    json.RawMessage
	Properties map[string]string
}

// ReplaceView is a request to change a view.
type ReplaceView struct {
	Identifier
	Requirements []iceberg.Requirement
	Updates      []iceberg.Update
}

// RegisterView is a request to create a view from an existing metadata file.
type RegisterView struct {
	Identifier
	MetadataLocation string
}
