package management

import (
	"net/http"
)

var labelQuery = []Parameter{
	{Name: "warehouse", Description: "The name of the warehouse. Default the default warehouse."},
	{Name: "namespace", Required: true, Schema: "minLength: 1", Description: "The namespace. Its levels are separated by `%1F`."},
	{Name: "table", Description: "The name of a table. Either this or `view` is required."},
	{Name: "view", Description: "The name of a view."},
}

// The operations on tables and views that are not part of the Iceberg protocol.
var (
	OpVerifyTable = declare[None, Verification](Declaration{
		ID: "verifyTable", Tag: "tables", Method: http.MethodGet, Path: pathTable + "/verify", Permission: "VerifyTable",
		Summary:     "Compare a table's metadata with its metadata file",
		Description: "The catalog answers from its own copy of the metadata; other clients may read the file. They should never differ. If they don't, the node searches the manifests for files outside of the table's directories.",
		Query:       []Parameter{{Name: "files", AllowEmpty: true, Schema: "type: boolean, default: false", Description: "Also check that the store has the table's files with the right sizes, and record the result for the cluster's status."}},
		Returns:     "The result of the comparison.", Errors: map[int]string{413: "tooLarge"},
	})

	OpRebuildTable = declare[None, Verification](Declaration{
		ID: "rebuildTable", Tag: "tables", Method: http.MethodPost, Path: pathTable + "/rebuild", Permission: "RebuildTable", Change: "RebuildTable",
		Summary:     "Replace the catalog's metadata of a table by that of its metadata file",
		Description: "The response has the previous differences.",
		Returns:     "The comparison before the change.", Errors: map[int]string{413: "tooLarge"},
	})

	OpListFolders = declare[None, Folders](Declaration{
		ID: "listFolders", Tag: "tables", Method: http.MethodGet, Path: pathTable + "/folders", Permission: "LoadTable",
		Summary:     "List the directories in which a table has files",
		Description: "Its location, the other directories for new files, then the earlier and added ones, the newest first.",
		Returns:     "The directories.", Errors: map[int]string{413: "tooLarge"},
	})

	OpAddFolders = declare[AddFolders, None](Declaration{
		ID: "addFolders", Tag: "tables", Method: http.MethodPost, Path: pathTable + "/folders", Permission: "CommitTable", Change: "AddFolders",
		Summary:     "Add directories in which a table has files",
		Description: "All or none. Clients get access to them, and the catalog deletes no file there. No metadata file is written. The caller needs the permission to commit to the table.",
		Returns:     "The table has the directories.",
	})

	OpShowTableOrigin = declare[None, ImportState](Declaration{
		ID: "showTableOrigin", Tag: "tables", Method: http.MethodGet, Path: pathTable + "/origin", Permission: "LoadTable",
		Summary: "Show whether an import may replace or remove a table",
		Returns: "The state of the table.", Errors: map[int]string{413: "tooLarge"},
	})

	OpShowViewOrigin = declare[None, ImportState](Declaration{
		ID: "showViewOrigin", Tag: "tables", Method: http.MethodGet, Path: pathNamespace + "/views/{view}/origin", Permission: "LoadView",
		Summary: "Show whether an import may replace or remove a view",
		Returns: "The state of the view.",
	})

	OpPreviewRegister = declare[None, RegisterPreview](Declaration{
		ID: "previewRegister", Tag: "tables", Method: http.MethodGet, Path: pathNamespace + "/register", Permission: "RegisterTable",
		Summary:     "Show what a register of a table would do",
		Description: "It needs the permissions of a register and fails in the same way, but the namespace need not exist. Nothing is changed.",
		Query: []Parameter{
			{Name: "name", Required: true, Description: "The name of the table."},
			{Name: "metadata_location", Required: true, Description: "Its metadata file."},
			{Name: "overwrite", AllowEmpty: true, Schema: "type: boolean", Description: "A table of that name would be replaced."},
			{Name: "find_later", AllowEmpty: true, Schema: "type: boolean", Description: "Look for later commits of this cluster beside the metadata file."},
		},
		Returns: "The table, its directories, and the files outside of them.", Errors: map[int]string{409: "conflict", 413: "tooLarge"},
	})

	OpRegisterTableWithFolders = declare[RegisterTable, None](Declaration{
		ID: "registerTableWithFolders", Tag: "tables", Method: http.MethodPost, Path: pathNamespace + "/register", Permission: "RegisterTable", Change: "RegisterTable",
		Summary:     "Import a table of another catalog, and add directories to it",
		Description: "Both happen in one transaction. The catalog deletes none of the table's files until it is adopted.",
		Returns:     "The table was registered.",
	})

	OpCloneTable = declare[CloneTable, None](Declaration{
		ID: "cloneTable", Tag: "tables", Method: http.MethodPost, Path: pathNamespace + "/clone", Permission: "CreateTable", Change: "CloneTable",
		Summary: "Clone a table of another warehouse into this namespace",
		Description: "The clone gets copies of the snapshot's manifests, and no data file is copied. " +
			"The caller must be allowed to read the source without a mask or filter, and must own a source that has an erasure deadline.",
		Returns: "The clone was created, or the dry run found no obstacle.",
	})

	OpReleaseFolder = declare[None, None](Declaration{
		ID: "releaseFolder", Tag: "tables", Method: http.MethodDelete, Path: pathTable + "/folders", Permission: "DropTable", Change: "ReleaseFolder",
		Summary:     "Release an earlier or added directory of a table",
		Description: "The files stay, and any other table may take the directory. The caller needs the permission to drop the table.",
		Query:       []Parameter{{Name: "location", Required: true, Description: "One of the table's earlier or added directories."}},
		Returns:     "The directory was released.", Errors: map[int]string{413: "tooLarge"},
	})

	OpListNamespaces = declare[None, OverviewList](Declaration{
		ID: "listNamespaces", Tag: "tables", Method: http.MethodGet, Path: pathWarehouse + "/namespaces", Permission: "ListNamespaces",
		Summary:     "List namespaces with their descriptions",
		Description: "Those that the caller may load, sorted by name. An entry has the last level of the name, and the comment. A page has at most 100.",
		Query: []Parameter{
			{Name: "parent", AllowEmpty: true, Description: "The namespace whose children are listed. Its levels are separated by `%1F`. Default the top level."},
			pageToken, pageSize,
		},
		Returns: "One page of namespaces.",
	})

	OpListTables = declare[None, OverviewList](Declaration{
		ID: "listTables", Tag: "tables", Method: http.MethodGet, Path: pathNamespace + "/tables", Permission: "ListTables",
		Summary:     "List the tables of a namespace with their sizes, ages and labels",
		Description: "Those that the caller may load, sorted by name. A page has at most 100.",
		Query:       []Parameter{pageToken, pageSize},
		Returns:     "One page of tables.",
	})

	OpListViews = declare[None, OverviewList](Declaration{
		ID: "listViews", Tag: "tables", Method: http.MethodGet, Path: pathNamespace + "/views", Permission: "ListViews",
		Summary:     "List the views of a namespace with their ages and labels",
		Description: "Those that the caller may load, sorted by name. A page has at most 100.",
		Query:       []Parameter{pageToken, pageSize},
		Returns:     "One page of views.",
	})

	OpShowEffectiveProperties = declare[None, EffectiveProperties](Declaration{
		ID: "showEffectiveProperties", Tag: "tables", Method: http.MethodGet, Path: pathTable + "/properties", Permission: "LoadTable",
		Summary:     "Show the inherited properties of a table",
		Description: "The values that the catalog acts on in maintenance, drops and metadata files, each with its origin.",
		Query:       []Parameter{{Name: "status", AllowEmpty: true, Schema: "type: boolean", Description: "Add the table's comment, current snapshot, masks and times of maintenance."}},
		Returns:     "The properties.",
	})

	OpPreviewRows = declare[None, TableRows](Declaration{
		ID: "previewRows", Tag: "tables", Method: http.MethodGet, Path: pathTable + "/rows", Permission: "LoadTable",
		Summary:     "Preview the first rows of a table",
		Description: "The caller needs permission to read the table's files without a mask or filter. Each preview is audited.",
		Query:       []Parameter{{Name: "limit", AllowEmpty: true, Schema: "type: integer, minimum: 1, maximum: 1000, default: 20", Description: "The number of rows."}},
		Returns:     "Rows of the main branch, in no particular order.", Errors: map[int]string{422: "noPreview"},
	})

	OpPreviewRetention = declare[None, RetentionPreview](Declaration{
		ID: "previewRetention", Tag: "tables", Method: http.MethodGet, Path: pathTable + "/retention", Permission: "MaintainTable",
		Summary:     "Preview what a row retention would remove",
		Description: "The response is 400 if a commit would refuse the rule.",
		Query: []Parameter{
			{Name: "retain_rows", AllowEmpty: true, Schema: "type: string", Description: "A value for floeberg.retain-rows. Default is the table's."},
			{Name: "retain_by", AllowEmpty: true, Schema: "type: string", Description: "A value for floeberg.retain-by. Default is the table's."},
		},
		Returns: "The partitions and rows that a run would remove today.", Errors: map[int]string{422: "noPreview"},
	})

	OpListReports = declare[None, Reports](Declaration{
		ID: "listReports", Tag: "tables", Method: http.MethodGet, Path: pathTable + "/reports", Permission: "ListReports",
		Summary:     "List the clients' reports about scans and commits of a table",
		Description: "The latest reports that this node received, the newest first. Each node keeps its own in memory.",
		Returns:     "The reports.",
	})

	OpGetLabels = declare[None, Labels](Declaration{
		ID: "getLabels", Tag: "tables", Method: http.MethodGet, Path: pathRoot + "/labels", Permission: "ManageLabels",
		Summary:     "Show the labels of a table or view and of its columns",
		Description: "A name keeps its labels without a table or view. A caller with ManageLabels can then show and remove them.",
		Query:       labelQuery,
		Returns:     "The labels.", Errors: map[int]string{404: "notFound"},
	})

	OpListVacantLabels = declare[None, VacantLabelsList](Declaration{
		ID: "listVacantLabels", Tag: "tables", Method: http.MethodGet, Path: pathWarehouse + "/labels/vacant", Permission: "ManageLabels",
		Summary:     "List the labels of names that no table or view has now",
		Description: "A name keeps its labels after a drop or a rename. The list has the names whose labels the caller may show and remove.",
		Query: []Parameter{
			{Name: "namespace", AllowEmpty: true, Description: "Only in this namespace and below it. Its levels are separated by `%1F`."},
			pageToken, pageSize,
		},
		Returns: "One page.",
	})

	OpChangeLabels = declare[ChangeLabels, None](Declaration{
		ID: "changeLabels", Tag: "tables", Method: http.MethodPatch, Path: pathRoot + "/labels", Permission: "ManageLabels", Change: "ChangeLabels",
		Summary: "Set and remove labels",
		Description: "Labels that are not named stay. Policies can depend on labels; the change applies on all nodes as soon as the request is\n" +
			"answered. All nodes must run a release that supports labels.\n",
		Query:   labelQuery,
		Headers: []string{"expectedUuid"},
		Returns: "The labels were changed.", Errors: map[int]string{404: "notFound"},
	})

	OpRemoveLabels = declare[None, None](Declaration{
		ID: "removeLabels", Tag: "tables", Method: http.MethodDelete, Path: pathRoot + "/labels", Permission: "ManageLabels", Change: "RemoveLabels",
		Summary: "Remove all labels of a table or view and of its columns",
		Query:   labelQuery,
		Headers: []string{"expectedUuid"},
		Returns: "The labels were removed.", Errors: map[int]string{404: "notFound"},
	})

	OpSearch = declare[None, SearchResult](Declaration{
		ID: "search", Tag: "tables", Method: http.MethodGet, Path: pathRoot + "/search", Permission: "LoadNamespace",
		Summary: "Search namespaces, tables and views",
		Description: "Searches names, columns, comments, properties, labels, locations and UUIDs, and returns only what the caller may load.\n" +
			"Hits by name come first, and hits by location or UUID last. The path of a file finds the table whose location contains\n" +
			"it. The first search reads the whole catalog. While a very large catalog changes all the time, a result can be some\n" +
			"seconds old.\n",
		Query: []Parameter{
			{Name: "q", Required: true, Schema: "minLength: 1, maxLength: 1024", Description: "Up to eight words. A hit has all of them, also inside other words.\n" +
				"Case, accents, double quotes, backticks, and `( ) , : ;` around a word are ignored. A name may begin with `floeberg.`, as in a query.\n" +
				"A word needs three characters to match a location, and eight if it has only hexadecimal digits, as a UUID has.\n"},
			{Name: "warehouse", Description: "Only in this warehouse. Default all."},
			pageToken, pageSize,
		},
		Returns: "What was found.",
	})
)
