package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// verifyWarehouses verifies the tables of each warehouse. A failure in one warehouse does not stop the others.
func verifyWarehouses(cmd *cobra.Command, r verifier) error {
	if cmd.Flags().Changed("warehouse") {
		return cli.Usagef("--all-warehouses and --warehouse exclude each other: for one warehouse, use --all")
	}
	warehouses, err := warehouseNames(cmd.Context(), r.Remote)
	if err != nil {
		return err
	}
	if len(warehouses) == 0 {
		return errors.New("nothing was verified, because there is no warehouse that you may see: check floeberg warehouse list with an admin key")
	}
	found := []*Verification{}
	var failures []error
	for _, warehouse := range warehouses {
		results, err := r.verifyWarehouse(cmd.Context(), warehouse)
		found = append(found, results...)
		if err != nil {
			failures = append(failures, fmt.Errorf("warehouse %s: %w", warehouse, err))
		}
	}
	return reportVerifications(cmd, r, found, errors.Join(failures...))
}

// verifyWarehouse is verifyAll for all tables of a warehouse.
func (r verifier) verifyWarehouse(ctx context.Context, warehouse string) ([]*Verification, error) {
	r.Remote = &cli.Remote{Client: r.InWarehouse(warehouse), Printer: r.Printer}
	names, err := allTables(ctx, r.Remote)
	if err != nil {
		return nil, err
	}
	found, err := r.verifyAll(ctx, names)
	for _, v := range found {
		v.Warehouse = warehouse
	}
	return found, err
}

// warnOfOtherWarehouses names the warehouses that --all leaves out.
func warnOfOtherWarehouses(ctx context.Context, r *cli.Remote) {
	verified, errOwn := r.Warehouse(ctx)
	names, errList := warehouseNames(ctx, r)
	others := slices.DeleteFunc(names, func(name string) bool { return name == verified })
	switch err := errors.Join(errOwn, errList); {
	case err != nil:
		r.Warn([]string{"--all covers one warehouse, and listing the others failed: " + err.Error()})
	case len(others) > 0:
		r.Warn([]string{"these warehouses were not verified: " + strings.Join(others, ", ") + "; to include them, use --all-warehouses"})
	}
}

// warehouseNames returns the names of all warehouses. If the caller lacks the permission ListWarehouses, it returns the warehouses that the
// whoami endpoint lists for the caller.
func warehouseNames(ctx context.Context, r *cli.Remote) ([]string, error) {
	all, err := cli.AllItems(ctx, r.Client, management.OpListWarehouses, func(page *management.WarehouseList) (names []string) {
		for _, w := range page.Warehouses {
			names = append(names, w.Name)
		}
		return names
	})
	if !client.IsForbidden(err) {
		return all, err
	}
	me, err := client.Call(ctx, r.Client, management.OpWhoami.With(url.Values{"warehouses": {"true"}}))
	if err != nil {
		return nil, err
	}
	return me.Warehouses, nil
}

// writeResults prints one row for each table. With --all-warehouses, the first column is the table's warehouse.
func writeResults(w io.Writer, found []*Verification) error {
	firstColumn := 1
	if len(found) > 0 && found[0].Warehouse != "" {
		firstColumn = 0
	}
	var rows [][]string
	for _, v := range found {
		row := []string{v.Warehouse, v.name().String(), v.result()}
		rows = append(rows, row[firstColumn:])
	}
	header := []string{"WAREHOUSE", "TABLE", "RESULT"}
	return cli.WriteTable(w, header[firstColumn:], rows)
}

// fullName names the table in a message.
func (v *Verification) fullName() string {
	if v.Warehouse == "" {
		return v.name().String()
	}
	return fmt.Sprintf("%s in warehouse %s", v.name(), v.Warehouse)
}

// command returns a command line for the table. With --all-warehouses it adds --warehouse, because another warehouse may have a
// table of the same name.
func (v *Verification) command(cmd *cobra.Command, words string) string {
	line := cli.CommandOn(cmd, words, v.name())
	if v.Warehouse != "" {
		line += " --warehouse " + cli.ShellWord(v.Warehouse)
	}
	return line
}
