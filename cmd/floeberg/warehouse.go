package main

import (
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
)

func warehouseCommand() *cobra.Command {
	cmd, connect := remoteCommand("warehouse", "Create, list, update and drop warehouses", `A warehouse is a storage location for namespaces and their tables. The default warehouse
comes from the nodes' settings. Others are created here, and all nodes serve them at once.
Before it creates or changes a warehouse, the node checks that no other warehouse overlaps
it, and writes, reads and deletes an object in its store.`)
	cmd.AddCommand(warehouseCreateCommand(connect), warehouseListCommand(connect), warehouseShowCommand(connect),
		warehouseUpdateCommand(connect), warehouseDropCommand(connect))
	return cmd
}

func warehouseListCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the warehouses",
		Args:  noArgs,
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
			items := func(page *management.WarehouseList) ([]management.Warehouse, string) {
				return page.Warehouses, page.NextPageToken
			}
			return printPages(cmd, r, warehousesPath, nil, items, []string{"WAREHOUSE", "ROOT"}, func(wh *management.Warehouse) []string { return []string{wh.Name, wh.Root} })
		}),
	}
}

func warehouseShowCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "show NAME",
		Short: "Show a warehouse: its locations, its store, and the access that clients get",
		Args:  oneArg("a warehouse's name"),
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
			return getAndPrint(cmd, r, warehousePath(args[0]), writeWarehouse)
		}),
	}
}

func writeWarehouse(w io.Writer, wh *management.Warehouse) error {
	return writeFields(w, []field{
		{"warehouse", wh.Name}, {"root", wh.Root}, {"allowed roots", strings.Join(wh.AllowedRoots, ", ")},
		{"generation", strconv.FormatUint(wh.Generation, 10)}, {"endpoint", text(wh.Endpoint)}, {"region", text(wh.Region)},
		{"path style", yes(wh.PathStyle)}, {"host style", yes(wh.HostStyle)}, {"store", wh.Access()}, {"warning", wh.StoreWarning},
		{"sts endpoint", text(wh.STSEndpoint)}, {"sts role", text(wh.STSRole)}, {"clients get", wh.ClientsGet()},
		{"client defaults", settingsText(wh.ClientDefaults)}, {"client overrides", settingsText(wh.ClientOverrides)},
		{"server planning", yes(wh.ServerPlanning)}, {"read only", yes(wh.ReadOnly)}, {"max format version", maxFormatText(wh.MaxFormatVersion)},
		{"purge delay", wh.PurgeDelayText()}, {"maintenance", wh.MaintenanceText()}, {"maintenance engine", text(wh.MaintenanceEngine)},
		{"properties", settingsText(wh.Properties)},
		{"created", timeOr(wh.CreatedAt, "")}, {"changed", timeOr(wh.ChangedAt, "")},
	})
}

func settingsText(settings map[string]string) string {
	out := make([]string, 0, len(settings))
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		out = append(out, key+"="+settings[key])
	}
	return strings.Join(out, ", ")
}

func maxFormatText(version uint32) string {
	if version == 0 {
		return ""
	}
	return strconv.FormatUint(uint64(version), 10)
}
