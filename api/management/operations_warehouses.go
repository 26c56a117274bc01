package management

import (
	"net/http"
)

// The operations on warehouses.
var (
	OpListWarehouses = declare[None, WarehouseList](Declaration{
		ID: "listWarehouses", Tag: "warehouses", Method: http.MethodGet, Path: pathRoot + "/warehouses", Permission: "ListWarehouses",
		Summary:     "List the warehouses",
		Description: "Sorted by name, in pages.",
		Query:       []Parameter{pageToken, pageSize},
		Returns:     "The warehouses.",
	})

	OpCreateWarehouse = declare[CreateWarehouse, Warehouse](Declaration{
		ID: "createWarehouse", Tag: "warehouses", Method: http.MethodPost, Path: pathRoot + "/warehouses", Permission: "CreateWarehouse", Change: "CreateWarehouse",
		Summary: "Create a warehouse",
		Description: "All nodes serve the warehouse as soon as the request is answered. The node first writes, reads and deletes an object in\n" +
			"each root, with the warehouse's credentials. The request fails if a root overlaps with that of another warehouse, or if\n" +
			"the warehouse needs the nodes' credentials outside of `--warehouse-locations`.\n",
		Returns: "The warehouse.", Errors: map[int]string{400: "warehouseInvalid", 409: "warehouseRefused"},
	})

	OpShowWarehouse = declare[None, Warehouse](Declaration{
		ID: "showWarehouse", Tag: "warehouses", Method: http.MethodGet, Path: pathWarehouse, Permission: "ShowWarehouse",
		Summary: "Show a warehouse",
		Returns: "The warehouse.",
	})

	OpUpdateWarehouse = declare[UpdateWarehouse, Warehouse](Declaration{
		ID: "updateWarehouse", Tag: "warehouses", Method: http.MethodPatch, Path: pathWarehouse, Permission: "ManageWarehouse", Change: "UpdateWarehouse",
		Summary: "Change a warehouse",
		Description: "Missing fields stay unchanged, and the root never changes. The node tests the store as for a new warehouse. The change\n" +
			"applies to all nodes as soon as the request is answered. Tables outside of the allowed locations can then only be dropped.\n",
		Returns: "The changed warehouse.", Errors: map[int]string{400: "warehouseInvalid", 409: "warehouseRefused"},
	})

	OpDeleteWarehouse = declare[None, None](Declaration{
		ID: "deleteWarehouse", Tag: "warehouses", Method: http.MethodDelete, Path: pathWarehouse, Permission: "ManageWarehouse", Change: "DeleteWarehouse",
		Summary: "Delete an empty warehouse",
		Description: "Also deletes its policies and their history, but no file in the store. The request fails if the warehouse has namespaces,\n" +
			"if the files of dropped tables are still being deleted, or if the nodes' settings define the warehouse.\n",
		Query:   []Parameter{{Name: "expected_generation", Schema: "type: integer, minimum: 0", Description: "The warehouse must have this generation. Default any."}},
		Returns: "The warehouse was deleted.", Errors: map[int]string{409: "warehouseRefused"},
	})

	OpShowConnection = declare[None, Connection](Declaration{
		ID: "showConnection", Tag: "warehouses", Method: http.MethodGet, Path: pathWarehouse + "/connection", Permission: "GetConfig",
		Summary:     "Show what an engine must know about the store of a warehouse",
		Description: "The command `floeberg connect` makes the settings of engines from it.",
		Returns:     "The store and the access to it.",
	})

	OpShowWarehouseStatus = declare[None, WarehouseStatus](Declaration{
		ID: "showWarehouseStatus", Tag: "warehouses", Method: http.MethodGet, Path: pathWarehouse + "/status", Permission: "ManageWarehouse",
		Summary:     "Show the use of a warehouse, and the state of its store",
		Description: "Each node tests the store when it starts, when the warehouse is created or changed, and once a minute while it fails.",
		Returns:     "The status.",
	})
)
