package cli

import (
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

// Paths of the management API that several commands use.
const (
	BackupsPath     = "/management/v1/backups"
	ClusterPath     = "/management/v1/cluster"
	MembersPath     = "/management/v1/members"
	KeysPath        = "/management/v1/keys"
	TasksPath       = "/management/v1/tasks"
	WarehousesPath  = "/management/v1/warehouses"
	WhoamiPath      = "/management/v1/whoami"
	MaintenancePath = "/management/v1/maintenance"
	RestoresPath    = "/management/v1/restores"
)

// WarehousePath returns the path of a warehouse.
func WarehousePath(name string) string { return WarehousesPath + "/" + client.Segment(name) }

// PathParam joins the levels of a name for a parameter of the management API.
func PathParam(name client.Name) string { return strings.Join(name, "\x1f") }
