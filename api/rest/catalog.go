package rest

import (
	"context"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Catalog provides the operations that the handlers of the Iceberg REST protocol call. Its methods return either a *ledger.Error that
// describes a refusal, or a context's error.
type Catalog interface {
	// Warehouse returns a warehouse by name; "" is the default one.
	Warehouse(ctx context.Context, read ledger.Read, name string) (*catalog.WarehouseInfo, error)

	// ListNamespaces returns the direct children of a namespace, or the top level if
	// parent is empty.
	ListNamespaces(ctx context.Context, read ledger.Read, warehouse string, parent catalog.Namespace, page ledger.Page) (*ledger.List[catalog.Namespace], error)
	// CreateNamespace creates a namespace.
	CreateNamespace(ctx context.Context, change ledger.Change, warehouse string, path catalog.Namespace, properties map[string]string) (*catalog.NamespaceInfo, error)
	// LoadNamespace returns a namespace.
	LoadNamespace(ctx context.Context, read ledger.Read, warehouse string, path catalog.Namespace) (*catalog.NamespaceInfo, error)
	// DropNamespace removes an empty namespace.
	DropNamespace(ctx context.Context, change ledger.Change, warehouse string, path catalog.Namespace) (index uint64, err error)
	// UpdateNamespaceProperties removes and sets properties.
	UpdateNamespaceProperties(ctx context.Context, change ledger.Change, warehouse string, path catalog.Namespace, removals []string, updates map[string]string) (*catalog.PropertiesChange, error)

	// ListTables returns the tables of a namespace.
	ListTables(ctx context.Context, read ledger.Read, warehouse string, path catalog.Namespace, page ledger.Page) (*ledger.List[catalog.Identifier], error)
	// CreateTable creates a table. For a staged creation, it only returns the table's initial metadata.
	CreateTable(ctx context.Context, change ledger.Change, warehouse string, req catalog.CreateTable) (*catalog.Table, error)
	// LoadTable returns a table.
	LoadTable(ctx context.Context, warehouse string, id catalog.Identifier, opts catalog.LoadOptions) (*catalog.Table, error)
	// Folders returns the directories that contain a table's files. The table's location comes first.
	Folders(ctx context.Context, read ledger.Read, t *catalog.Table, may catalog.Permissions) (folders.Folders, error)
	// SourceFolders returns the directories in which the readers of a clone may get files. It returns nil for other tables.
	SourceFolders(ctx context.Context, t *catalog.Table, may catalog.Permissions) ([]string, error)
	// WouldFork reports whether a table is an import that takes no commit yet.
	WouldFork(ctx context.Context, t *catalog.Table) (bool, error)
	// FindTable is LoadTable without a request to the object store.
	FindTable(ctx context.Context, warehouse string, id catalog.Identifier, opts catalog.LoadOptions) (*catalog.Table, error)
	// StagedTable returns a table that is staged but not yet committed. The first element of paths is the table's location. The other elements
	// are the table's other directories.
	StagedTable(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier, paths []string, may catalog.Permissions) (*catalog.Table, error)
	// TableExists returns an error if the table does not exist.
	TableExists(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (index uint64, err error)
	// CommitTable changes a table, or creates one that was staged.
	CommitTable(ctx context.Context, change ledger.Change, warehouse string, req catalog.CommitTable) (*catalog.Table, error)
	// DropTable removes a table.
	DropTable(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier, purge bool) (index uint64, err error)
	// CommitTransaction changes several tables atomically.
	CommitTransaction(ctx context.Context, change ledger.Change, warehouse string, reqs []catalog.CommitTable) (index uint64, err error)
	// RenameTable renames a table.
	RenameTable(ctx context.Context, change ledger.Change, warehouse string, from, to catalog.Identifier) (index uint64, err error)
	// RegisterTable creates a table from an existing metadata file.
	RegisterTable(ctx context.Context, change ledger.Change, warehouse string, req catalog.RegisterTable) (*catalog.Table, error)
	// UnregisterTable removes a table and returns its last metadata.
	UnregisterTable(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier) (*catalog.Table, error)
	// ReportMetrics stores a client's report about a scan or a commit.
	ReportMetrics(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier, report catalog.Report) (index uint64, err error)

	// ListViews returns the views of a namespace.
	ListViews(ctx context.Context, read ledger.Read, warehouse string, path catalog.Namespace, page ledger.Page) (*ledger.List[catalog.Identifier], error)
	// CreateView creates a view.
	CreateView(ctx context.Context, change ledger.Change, warehouse string, req catalog.CreateView) (*catalog.View, error)
	// RegisterView creates a view from an existing metadata file.
	RegisterView(ctx context.Context, change ledger.Change, warehouse string, req catalog.RegisterView) (*catalog.View, error)
	// LoadView returns a view.
	LoadView(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (*catalog.View, error)
	// ViewExists returns an error if the view does not exist.
	ViewExists(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (index uint64, err error)
	// ReplaceView changes a view.
	ReplaceView(ctx context.Context, change ledger.Change, warehouse string, req catalog.ReplaceView) (*catalog.View, error)
	// DropView removes a view.
	DropView(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier) (index uint64, err error)
	// RenameView renames a view.
	RenameView(ctx context.Context, change ledger.Change, warehouse string, from, to catalog.Identifier) (index uint64, err error)
}

// History has the changes of the catalog.
type History interface {
	// Feed returns one page of the changes of a warehouse.
	Feed(ctx context.Context, read ledger.Read, warehouse string, q catalog.FeedQuery) (*catalog.FeedPage, error)
	// AwaitChange blocks until the node has applied a log entry that is newer than the given index.
	AwaitChange(ctx context.Context, index uint64) error
}
