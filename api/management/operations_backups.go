package management

import (
	"net/http"
)

// The operations on backups.
var (
	OpListBackups = declare[None, BackupList](Declaration{
		ID: "listBackups", Tag: "backups", Method: http.MethodGet, Path: pathRoot + "/backups", Permission: "ListBackups",
		Summary:     "List the backups",
		Description: "The newest first. Without a backup store, this and the following operations answer 406.",
		Query:       []Parameter{pageToken, pageSize},
		Returns:     "The backups of this cluster, and of those from which it was recovered.",
	})

	OpCreateBackup = declare[None, BackupOperation](Declaration{
		ID: "createBackup", Tag: "backups", Method: http.MethodPost, Path: pathRoot + "/backups", Permission: "CreateBackup", Change: "CreateBackup",
		Summary: "Create a backup",
		Description: "The leader creates the backup. Request its progress with the id of the operation. If another creation is already\n" +
			"waiting, the response has its id: that backup will contain everything that is acknowledged now.\n",
		Returns: "The operation was started.", Status: http.StatusAccepted, Errors: map[int]string{422: "keyReused"},
	})

	OpShowBackup = declare[None, Backup](Declaration{
		ID: "showBackup", Tag: "backups", Method: http.MethodGet, Path: pathRoot + "/backups/{backup}", Permission: "ListBackups",
		Summary: "Show the manifest of a backup",
		Returns: "The manifest.", Errors: map[int]string{409: "damagedBackup"},
	})

	OpVerifyBackup = declare[None, BackupOperation](Declaration{
		ID: "verifyBackup", Tag: "backups", Method: http.MethodPost, Path: pathRoot + "/backups/{backup}/verify", Permission: "VerifyBackup", Change: "VerifyBackup",
		Summary: "Verify a backup by restoring it into a temporary state",
		Description: "This node restores the backup into a temporary directory and compares the checksum of the state. Request the progress with\n" +
			"the id of the operation.\n",
		Returns: "The operation was started.", Status: http.StatusAccepted, Errors: map[int]string{409: "damagedBackup", 422: "keyReused"},
	})

	OpListBackupOperations = declare[None, BackupOperations](Declaration{
		ID: "listBackupOperations", Tag: "backups", Method: http.MethodGet, Path: pathRoot + "/backups/operations", Permission: "ListBackups",
		Summary:     "List the recent operations on backups",
		Description: "Those that the nodes remember, the latest first. A node remembers the last 64 ended operations until it restarts.",
		Returns:     "The operations of all nodes that answered.",
	})

	OpShowBackupOperation = declare[None, BackupOperation](Declaration{
		ID: "showBackupOperation", Tag: "backups", Method: http.MethodGet, Path: pathRoot + "/backups/operations/{operation}", Permission: "ListBackups",
		Summary:     "Show the progress of an operation on a backup",
		Description: "Any node can answer. A node remembers the last 64 ended operations until it restarts.",
		Returns:     "The progress.",
	})

	OpStartRestore = declare[RestoreRequest, Restore](Declaration{
		ID: "startRestore", Tag: "backups", Method: http.MethodPost, Path: pathRoot + "/restores", Permission: "RestoreBackup", Change: "RestoreBackup",
		Summary: "Restore a backup into this empty cluster",
		Description: "Restores a backup, or with the archived log the state at a later point. The called node does this; request its progress\n" +
			"with the id of the restore. The cluster must have no namespaces, tables or views (otherwise 409). It loses its tasks, and keeps its\n" +
			"identity and its keys. Another request with the same id returns the same restore, and continues it if it is `interrupted`.\n",
		Returns: "The restore was started, now or earlier.", Status: http.StatusAccepted, Index: true, Errors: map[int]string{404: "notFound", 422: "keyReused"},
	})

	OpShowRestore = declare[None, Restore](Declaration{
		ID: "showRestore", Tag: "backups", Method: http.MethodGet, Path: pathRoot + "/restores/{restore}", Permission: "ListBackups",
		Summary:     "Show the progress of a restore",
		Description: "Only the last restore of the cluster is known. Any node can answer.",
		Returns:     "The progress.", Index: true,
	})
)
