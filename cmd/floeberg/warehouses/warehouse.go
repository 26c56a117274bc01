// Package warehouses has the commands for warehouses and their storage: warehouse, usage, reclaim, maintenance
// and worker.
package warehouses

import (
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// WarehouseCommand returns "floeberg warehouse".
func WarehouseCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("warehouse", "Create, list, update and drop warehouses", `A warehouse is a storage location for namespaces and their tables. The default warehouse
comes from the nodes' settings. Others are created here, and all nodes serve them at once.
Before it creates or changes a warehouse, the node checks that no other warehouse overlaps
it, and writes, reads and deletes an object in its store.`)
	cmd.AddCommand(warehouseCreateCommand(connect), warehouseListCommand(connect), warehouseShowCommand(connect),
		warehouseUpdateCommand(connect), warehouseDropCommand(connect))
	return cmd
}

func warehouseListCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the warehouses",
		Args:  cli.NoArgs,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			items := func(page *management.WarehouseList) []management.Warehouse { return page.Warehouses }
			return cli.PrintPages(cmd, r, management.OpListWarehouses, items, []string{"WAREHOUSE", "ROOT"}, func(wh *management.Warehouse) []string { return []string{wh.Name, wh.Root} })
		}),
	}
}

func warehouseShowCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "show NAME",
		Short: "Show a warehouse: its locations, its store, and the access that clients get",
		Args:  cli.OneArg("a warehouse's name"),
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			return cli.CallAndPrint(cmd, r, management.OpShowWarehouse.In(args[0]), writeWarehouse)
		}),
	}
}

func writeWarehouse(w io.Writer, wh *management.Warehouse) error {
	return cli.WriteFields(w, []cli.Field{
		{"warehouse", wh.Name}, {"root", wh.Root}, {"allowed roots", strings.Join(wh.AllowedRoots, ", ")},
		{"generation", strconv.FormatUint(wh.Generation, 10)}, {"endpoint", cli.OrEmpty(wh.Endpoint)}, {"region", cli.OrEmpty(wh.Region)},
		{"path style", cli.YesOrEmpty(wh.PathStyle)}, {"host style", cli.YesOrEmpty(wh.HostStyle)}, {"store", wh.Access()}, {"warning", wh.StoreWarning},
		{"sts endpoint", cli.OrEmpty(wh.STSEndpoint)}, {"sts role", cli.OrEmpty(wh.STSRole)}, {"clients get", wh.ClientsGet()},
		{"client defaults", settingsText(wh.ClientDefaults)}, {"client overrides", settingsText(wh.ClientOverrides)},
		{"server planning", cli.YesOrEmpty(wh.ServerPlanning)}, {"read only", cli.YesOrEmpty(wh.ReadOnly)}, {"max format version", maxFormatText(wh.MaxFormatVersion)},
		{"purge delay", wh.PurgeDelayText()}, {"undo window", wh.UndoWindow},
		{"maintenance", wh.MaintenanceText()}, {"maintenance engine", cli.OrEmpty(wh.MaintenanceEngine)},
		{"properties", settingsText(wh.Properties)},
		{"created", cli.TimeOr(wh.CreatedAt, "")}, {"changed", cli.TimeOr(wh.ChangedAt, "")},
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
