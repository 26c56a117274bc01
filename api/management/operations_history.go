package management

import (
	"net/http"
)

var checkUndo = Parameter{
	Name: "check_undo", AllowEmpty: true, Schema: "type: boolean",
	Description: "Mark the changes that certainly can't be undone. The preview of an undo may find more.",
}

// The operations on dropped objects and earlier changes.
var (
	OpListDropped = declare[None, DroppedList](Declaration{
		ID: "listDropped", Tag: "history", Method: http.MethodGet, Path: pathWarehouse + "/dropped", Permission: "GetConfig",
		Summary:     "List the dropped objects that can come back",
		Description: "The objects that the caller may see, sorted by name. The caller's own drops don't need the permission LoadDropped.",
		Query: []Parameter{
			{Name: "kind", AllowEmpty: true, Schema: "enum: [namespace, table, view]", Description: "Default table."},
			{Name: "path", Description: "Only at and below this name. Its levels are separated by `%1F`."},
			{Name: "purging", AllowEmpty: true, Schema: "type: boolean", Description: "List instead the tables whose purge has begun, but is held or fails."},
			pageToken, pageSize,
		},
		Returns: "One page.",
	})

	OpListReclaimable = declare[None, ReclaimableList](Declaration{
		ID: "listReclaimable", Tag: "history", Method: http.MethodGet, Path: pathWarehouse + "/reclaimable", Permission: "GetConfig",
		Summary:     "List the tables that were dropped without a purge and still have files",
		Description: "Those that the caller may see, in no useful order, also if they can no longer come back. Unregistered tables are not listed, but a drop that may have been Trino's unregister_table is listed as exempt.",
		Query: []Parameter{
			{Name: "namespace", Description: "Only below this namespace, which may be dropped. Its levels are separated by `%1F`."},
			pageToken, pageSize,
		},
		Returns: "One page.",
	})

	OpUndrop = declare[Undrop, None](Declaration{
		ID: "undrop", Tag: "history", Method: http.MethodPost, Path: pathWarehouse + "/undrop", Permission: "LoadDropped", Change: "Undrop",
		Summary:     "Bring a dropped namespace, table or view back",
		Description: "The response is 422 if files of a table are missing, or its directory has a newer metadata file.",
		Returns:     "The object was restored.",
	})

	OpPurgeNow = declare[PurgeNow, None](Declaration{
		ID: "purgeNow", Tag: "history", Method: http.MethodPost, Path: pathWarehouse + "/purge", Permission: "DropTable", Change: "DropTable",
		Summary:     "Drop a table and delete its files without the delay",
		Description: "Without an id, this is the table with the name, which may be dropped. The response is 400 if there are several.",
		Returns:     "A task deletes the files, or the table is dropped and its purge is on hold.",
	})

	OpReleaseHold = declare[ReleaseHold, None](Declaration{
		ID: "releaseHold", Tag: "history", Method: http.MethodPost, Path: pathWarehouse + "/release-hold", Permission: "DropTable", Change: "ReleaseHold",
		Summary:     "End the hold of an unreadable table",
		Description: "This needs the permissions to purge the table, because it may lose files that it has taken from other tables. Its own files stay.",
		Returns:     "The table no longer holds the deletion of files.",
	})

	OpPreviewUndo = declare[None, UndoPreview](Declaration{
		ID: "previewUndo", Tag: "history", Method: http.MethodGet, Path: pathWarehouse + "/undo", Permission: "GetConfig",
		Summary: "Show what an undo would do",
		Query: []Parameter{
			{Name: "path", Required: true, Schema: "minLength: 1", Description: "A table, a view or a namespace. Its levels are separated by `%1F`."},
			{Name: "to", Required: true, Description: "An age, a time with its zone, or a revision such as r1234."},
			{Name: "by", Description: "Only objects that this principal alone has changed."},
		},
		Returns: "The preview.", Errors: map[int]string{410: "gone"},
	})

	OpUndo = declare[UndoRequest, UndoResult](Declaration{
		ID: "undo", Tag: "history", Method: http.MethodPost, Path: pathWarehouse + "/undo", Permission: "GetConfig", Change: "Undo",
		Summary:     "Roll a table, a view or a whole namespace back to a point in time",
		Description: "It makes one transaction. Repeat it while steps are left.",
		Returns:     "The transaction was made.", Errors: map[int]string{410: "gone"},
	})

	OpTableHistory = declare[None, ChangeList](Declaration{
		ID: "tableHistory", Tag: "history", Method: http.MethodGet, Path: pathTable + "/history", Permission: "LoadTable",
		Summary:     "List the changes of a table",
		Description: "The newest first, of each table that has had the name, until it lost the name.",
		Query:       []Parameter{checkUndo, pageToken, pageSize},
		Returns:     "One page.",
	})

	OpListSnapshots = declare[None, SnapshotList](Declaration{
		ID: "listSnapshots", Tag: "history", Method: http.MethodGet, Path: pathTable + "/snapshots", Permission: "LoadTable",
		Summary: "List the newest snapshots of a table",
		Query:   []Parameter{{Name: "limit", Description: "From 1 to 1000. Default 100."}},
		Returns: "The newest first.",
	})

	OpListChanges = declare[None, ChangeList](Declaration{
		ID: "listChanges", Tag: "history", Method: http.MethodGet, Path: pathWarehouse + "/changes", Permission: "GetConfig",
		Summary:     "List the last changes at and below a name",
		Description: "Those that the caller may see, the newest first. An object's changes before it got such a name are listed too. A page may be short or empty, so continue while there is a token.",
		Query: []Parameter{
			{Name: "path", Description: "A table, a view or a namespace. Its levels are separated by `%1F`. Default the whole warehouse."},
			checkUndo, pageToken, pageSize,
		},
		Returns: "One page.",
	})

	OpShowHistory = declare[None, History](Declaration{
		ID: "showHistory", Tag: "history", Method: http.MethodGet, Path: pathRoot + "/history", Permission: "ShowCluster",
		Summary: "Show the extent and the limits of history",
		Returns: "The history.",
	})

	OpSetHistory = declare[SetHistory, None](Declaration{
		ID: "setHistory", Tag: "history", Method: http.MethodPatch, Path: pathRoot + "/history", Permission: "ManageCluster", Change: "SetHistory",
		Summary: "Change the limits of history, or release the purges that are on hold",
		Returns: "The settings were changed.",
	})

	OpForgetHistory = declare[ForgetHistory, None](Declaration{
		ID: "forgetHistory", Tag: "history", Method: http.MethodPost, Path: pathRoot + "/history/forget", Permission: "ManageCluster", Change: "ForgetHistory",
		Summary:     "Erase the history and the dropped objects",
		Description: "Tables that wait for their purge stay. No file is deleted.",
		Returns:     "It was erased.", Errors: map[int]string{410: "gone"},
	})
)
