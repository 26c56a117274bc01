package main

// Paths of the management API that several commands use.
const (
	backupsPath     = "/management/v1/backups"
	clusterPath     = "/management/v1/cluster"
	membersPath     = "/management/v1/members"
	keysPath        = "/management/v1/keys"
	tasksPath       = "/management/v1/tasks"
	warehousesPath  = "/management/v1/warehouses"
	whoamiPath      = "/management/v1/whoami"
	maintenancePath = "/management/v1/maintenance"
	restoresPath    = "/management/v1/restores"
)
