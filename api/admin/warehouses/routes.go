// Package warehouses has the handlers of the operations on warehouses, their storage usage and table maintenance.
package warehouses

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// API has the use cases that the handlers call. admin.Options describes them.
type API struct {
	Warehouses    *warehouse.Warehouses
	Maintenance   *maintenance.Schedule
	Workers       func(context.Context, *worker.Message) (*worker.Response, error)
	StoreProblems func(ctx context.Context, warehouse string) map[string]string
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	return []serve.Route{
		serve.Bind(management.OpListWarehouses, serve.Route{Resource: route.OnCluster, Handle: a.listWarehouses}),
		serve.Bind(management.OpCreateWarehouse, serve.Route{Resource: route.OnCluster, Checks: serve.Check(authz.OpCreate), Targets: createdWarehouse, Handle: a.createWarehouse}),
		serve.Bind(management.OpShowWarehouse, serve.Route{Resource: route.OnWarehouse, Handle: a.showWarehouse}),
		serve.Bind(management.OpUpdateWarehouse, serve.Route{Resource: route.OnWarehouse, Handle: a.updateWarehouse}),
		serve.Bind(management.OpDeleteWarehouse, serve.Route{Resource: route.OnWarehouse, Handle: a.deleteWarehouse}),
		// The response has no location, which would need the permission ShowWarehouse.
		serve.Bind(management.OpShowConnection, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksNothing, Handle: a.showConnection}),
		serve.Bind(management.OpShowWarehouseStatus, serve.Route{Resource: route.OnWarehouse, Handle: a.showWarehouseStatus}),

		serve.Bind(management.OpMaintainTable, serve.Route{Resource: route.OnTable, Handle: a.maintainTable}),
		serve.Bind(management.OpShowMaintenanceTask, serve.Route{Resource: route.OnTable, Handle: a.showMaintenanceTask}),
		serve.Bind(management.OpAdoptTable, serve.Route{Resource: route.OnTable, Handle: a.adoptTable}),
		// The handler checks the permission on each warehouse and on each table.
		serve.Bind(management.OpShowUsage, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksHistory, Handle: a.showUsage}),
		serve.Bind(management.OpMeasureUsage, serve.Route{Resource: route.OnWarehouse, Handle: a.measureUsage}),
		serve.Bind(management.OpShowMeasurement, serve.Route{Resource: route.OnWarehouse, Handle: a.showMeasurement}),
		serve.Bind(management.OpShowForecast, serve.Route{Resource: route.OnWarehouse, Handle: a.showForecast}),
		serve.Bind(management.OpShowMaintenance, serve.Route{Resource: route.OnCluster, Handle: a.showMaintenance}),
		serve.Bind(management.OpShowOwnMaintenance, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionListTasks), Handle: a.showOwnMaintenance}),
		serve.Bind(management.OpSetMaintenance, serve.Route{Resource: route.OnCluster, Handle: a.setMaintenance}),
		// A worker makes its changes on behalf of a task, which has its own author.
		serve.Bind(management.OpExchangeWithWorker, serve.Route{Resource: route.OnCluster, Store: true, Handle: a.exchangeWithWorker}),
	}
}
