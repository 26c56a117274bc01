package management

import (
	"encoding/json"
	"net/http"
)

// The operations on table maintenance and storage usage.
var (
	OpMaintainTable = declare[MaintainTable, Task](Declaration{
		ID: "maintainTable", Tag: "maintenance", Method: http.MethodPost, Path: pathTable + "/maintain", Permission: "MaintainTable", Change: "MaintainTable",
		Summary:     "Start the maintenance of a table",
		Description: "The response is 409 while the table has another run, and 422 while maintenance is paused.",
		Returns:     "The task of the run.",
	})

	OpShowMaintenanceTask = declare[None, Task](Declaration{
		ID: "showMaintenanceTask", Tag: "maintenance", Method: http.MethodGet, Path: pathTable + "/maintain/{task}", Permission: "MaintainTable",
		Summary: "Show a run of a table",
		Returns: "The task of the run.",
	})

	OpAdoptTable = declare[AdoptTable, Adoption](Declaration{
		ID: "adoptTable", Tag: "maintenance", Method: http.MethodPost, Path: pathTable + "/adopt", Permission: "MaintainTable", Change: "MaintainTable",
		Summary:     "Confirm that no other catalog uses a registered table",
		Description: "Maintenance may change the table from then on. No run is started.",
		Returns:     "Whether the table needed that.",
	})

	OpShowUsage = declare[None, Usage](Declaration{
		ID: "showUsage", Tag: "maintenance", Method: http.MethodGet, Path: pathRoot + "/usage", Permission: "GetConfig",
		Summary:     "Show the storage by warehouse, namespace and table",
		Description: "The figures are those of each table's last measurement. They cover only the tables that the caller may load, and lack the sizes that a row filter hides.",
		Query: []Parameter{
			{Name: "warehouse", Description: "Only this warehouse. Default all."},
			{Name: "namespace", Description: "Only the tables below this namespace, with its levels separated by `%1F`. It needs a warehouse."},
			{Name: "sort", AllowEmpty: true, Schema: "enum: [total, live, held, waiting, unreferenced, age, name]", Description: "Sizes sort the largest first, and age the oldest. Default total."},
			pageToken, pageSize,
		},
		Returns: "The figures.", Errors: map[int]string{404: "notFound"},
	})

	OpMeasureUsage = declare[MeasureUsage, Task](Declaration{
		ID: "measureUsage", Tag: "maintenance", Method: http.MethodPost, Path: pathWarehouse + "/measure", Permission: "ManageWarehouse", Change: "MeasureUsage",
		Summary:     "Start a measurement of the tables' storage",
		Description: "A worker reads the manifests and lists the files of each table. No table is changed.",
		Returns:     "The new task, or an unfinished one for the same tables.",
	})

	OpShowMeasurement = declare[None, Task](Declaration{
		ID: "showMeasurement", Tag: "maintenance", Method: http.MethodGet, Path: pathWarehouse + "/measure/{task}", Permission: "ManageWarehouse",
		Summary: "Show a measurement",
		Returns: "The task of the measurement.",
	})

	OpShowForecast = declare[None, Forecast](Declaration{
		ID: "showForecast", Tag: "maintenance", Method: http.MethodGet, Path: pathWarehouse + "/forecast", Permission: "ManageWarehouse",
		Summary:     "Show what the first runs of maintenance would expire and delete",
		Description: "The figures are those of the last measurement on request, so start one first.",
		Query:       []Parameter{{Name: "maintenance", Description: "The setting to assume: all, off, or a list of parts with commas. Default all."}},
		Returns:     "The forecast.",
	})

	OpShowMaintenance = declare[None, Maintenance](Declaration{
		ID: "showMaintenance", Tag: "maintenance", Method: http.MethodGet, Path: pathRoot + "/maintenance", Permission: "ListTasks",
		Summary: "Show the backlog, the last runs and the skipped tables",
		Returns: "The status.",
	})

	OpShowOwnMaintenance = declare[None, Maintenance](Declaration{
		ID: "showOwnMaintenance", Tag: "maintenance", Method: http.MethodGet, Path: pathWarehouse + "/maintenance", Permission: "GetConfig",
		Summary: "Show the status of the tables that the caller may maintain",
		Query:   []Parameter{{Name: "namespace", Description: "Only the tables in and below this namespace. Its levels are separated by `%1F`."}},
		Returns: "The status.",
	})

	OpSetMaintenance = declare[SetMaintenance, None](Declaration{
		ID: "setMaintenance", Tag: "maintenance", Method: http.MethodPatch, Path: pathRoot + "/maintenance", Permission: "ManageCluster", Change: "SetMaintenance",
		Summary: "Pause, resume or tune maintenance",
		Returns: "The settings were changed.",
	})

	OpExchangeWithWorker = declare[json.RawMessage, json.RawMessage](Declaration{
		ID: "exchangeWithWorker", Tag: "maintenance", Method: http.MethodPost, Path: pathRoot + "/maintenance/work", Permission: "RunWorker",
		Summary:     "Exchange a message with floeberg worker",
		Description: "Only that command uses this operation. The content of calls and replies may change with each release.",
		Returns:     "The response.", Errors: map[int]string{410: "gone"},
	})
)
