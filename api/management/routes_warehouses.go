package management

import (
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

func (a *api) warehousesRoutes() []serve.Route {
	return []serve.Route{
		bind(OpListWarehouses, serve.Route{Resource: onCluster, Handle: a.listWarehouses}),
		bind(OpCreateWarehouse, serve.Route{Resource: onCluster, Checks: serve.Check(authz.OpCreate), Targets: createdWarehouse, Handle: a.createWarehouse}),
		bind(OpShowWarehouse, serve.Route{Resource: onWarehouse, Handle: a.showWarehouse}),
		bind(OpUpdateWarehouse, serve.Route{Resource: onWarehouse, Handle: a.updateWarehouse}),
		bind(OpDeleteWarehouse, serve.Route{Resource: onWarehouse, Handle: a.deleteWarehouse}),
		// The response has no location, which would need the permission ShowWarehouse.
		bind(OpShowConnection, serve.Route{Resource: onWarehouse, Checks: serve.ChecksNothing, Handle: a.showConnection}),
		bind(OpShowWarehouseStatus, serve.Route{Resource: onWarehouse, Handle: a.showWarehouseStatus}),

		bind(OpMaintainTable, serve.Route{Resource: onTable, Handle: a.maintainTable}),
		bind(OpShowMaintenanceTask, serve.Route{Resource: onTable, Handle: a.showMaintenanceTask}),
		bind(OpAdoptTable, serve.Route{Resource: onTable, Handle: a.adoptTable}),
		// The handler checks the permission on each warehouse and on each table.
		bind(OpShowUsage, serve.Route{Resource: onCluster, ByBody: true, Checks: serve.ChecksHistory, Handle: a.showUsage}),
		bind(OpMeasureUsage, serve.Route{Resource: onWarehouse, Handle: a.measureUsage}),
		bind(OpShowMeasurement, serve.Route{Resource: onWarehouse, Handle: a.showMeasurement}),
		bind(OpShowForecast, serve.Route{Resource: onWarehouse, Handle: a.showForecast}),
		bind(OpShowMaintenance, serve.Route{Resource: onCluster, Handle: a.showMaintenance}),
		bind(OpShowOwnMaintenance, serve.Route{Resource: onWarehouse, Checks: serve.Check(authz.ActionListTasks), Handle: a.showOwnMaintenance}),
		bind(OpSetMaintenance, serve.Route{Resource: onCluster, Handle: a.setMaintenance}),
		// The changes of a worker are those of a task, which has its own author.
		bind(OpExchangeWithWorker, serve.Route{Resource: onCluster, Store: true, Handle: a.exchangeWithWorker}),
	}
}
