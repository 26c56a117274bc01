package main

import (
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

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

func warehousePath(name string) string { return warehousesPath + "/" + client.Segment(name) }

// pathParam joins the levels of a name for a parameter of the management API.
func pathParam(name client.Name) string { return strings.Join(name, "\x1f") }
