// Package tables has the commands for the contents of a warehouse: namespace, table, view, clone, search, undo, events,
// history and connect.
package tables

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// TableCommand returns "floeberg table".
func TableCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("table", "List, show, change, drop and maintain tables", cli.NameHelp)
	cmd.AddCommand(
		entryListCommand(connect, client.KindTable),
		entryShowCommand(connect, "show NAMESPACE.TABLE", "Show a table: rows, size, columns, partitioning, properties", "a table", loadShownTable, writeTableInfo),
		tableHeadCommand(connect), tableSnapshotsCommand(connect), propertiesCommand(connect, client.KindTable, "NAMESPACE.TABLE", "sales.orders"),
		tableRegisterCommand(connect), tableUnregisterCommand(connect), renameCommand(connect, client.KindTable), labelCommand(connect, client.KindTable), dropCommand(connect, client.KindTable, "drop NAMESPACE.TABLE", "Drop a table; --purge or floeberg.purge-on-drop deletes its files"),
		undropCommand(connect, client.KindTable, "undrop NAMESPACE.TABLE"), tableHistoryCommand(connect), tableWaitCommand(connect),
		tableMaintainCommand(connect), tableVerifyCommand(connect), tableRebuildCommand(connect), tableReportsCommand(connect), tableFoldersCommand(connect),
		tableReleaseHoldCommand(connect),
	)
	return cmd
}

func writeTableInfo(w io.Writer, name client.Name, t *shownTable) error {
	current := "none"
	if s := t.CurrentSnapshot; s != nil {
		current = fmt.Sprintf("%d (%s, %s)", s.ID, s.Operation, cli.TimeText(s.CreatedAt))
	}
	fields := []cli.Field{
		{"table", name.String()},
		{"clone of", cloneText(t.Clone)},
		{"description", t.Properties["comment"]},
		{"rows", t.rowsText},
		{"size", t.sizeText},
		{"updated", cli.TimeText(t.UpdatedAt)},
		{"partitioned by", partitionText(t.PartitionSpec)},
		{"sorted by", sortText(t.SortOrder)},
		{"snapshots", strconv.Itoa(t.SnapshotCount)},
		{"current snapshot", current},
		{"maintenance", t.maintenanceAdvice},
	}
	if t.Hidden != "" {
		fields = append(fields, cli.Field{"restricted", management.HiddenText(t.Hidden)})
	}
	if t.Effective != nil {
		fields = append(fields, cli.Field{"row retention", t.Retention.Summary()})
	}
	if t.Erasure != nil {
		fields = append(fields, cli.Field{"erasure", t.Erasure.Summary()})
	}
	if err := cli.WriteFields(w, fields); err != nil {
		return err
	}
	if err := writeColumns(w, t.Columns); err != nil {
		return err
	}
	fmt.Fprintln(w)
	if err := cli.WriteFields(w, []cli.Field{
		{"format version", strconv.Itoa(t.FormatVersion)},
		{"uuid", t.UUID},
		{"location", t.Location},
		{"metadata", cmp.Or(t.MetadataLocation, hiddenText)},
	}); err != nil {
		return err
	}
	rows := cli.RowsOf(t.Refs, func(ref *client.Ref) []string {
		return []string{ref.Name, ref.Type, strconv.FormatInt(ref.SnapshotID, 10)}
	})
	if err := cli.WriteSection(w, []string{"REF", "TYPE", "SNAPSHOT"}, rows); err != nil {
		return err
	}
	if err := writeLabels(w, &t.Labels); err != nil {
		return err
	}
	if err := cli.WriteSection(w, cli.PropertyHeader, cli.PropertyRows(t.Properties)); err != nil {
		return err
	}
	return writeEffectiveProperties(w, t.Effective)
}

// cloneText names the source of a clone. It returns "" for nil.
func cloneText(clone *management.Clone) string {
	switch {
	case clone == nil:
		return ""
	case clone.Source == nil:
		return hiddenText + "; to read a clone, you need to read its source without any mask or filter"
	case clone.Source.SnapshotID == nil:
		return fmt.Sprintf("%s in warehouse %s, which was empty", sourceName(clone.Source), clone.Source.Warehouse)
	}
	return fmt.Sprintf("%s in warehouse %s, at snapshot %d", sourceName(clone.Source), clone.Source.Warehouse, *clone.Source.SnapshotID)
}

func partitionText(spec []client.PartitionField) string {
	parts := make([]string, len(spec))
	for i, f := range spec {
		parts[i] = transformText(f.Transform, f.Source)
	}
	return orNothing(parts)
}

func sortText(order []client.SortField) string {
	parts := make([]string, len(order))
	for i, f := range order {
		parts[i] = transformText(f.Transform, f.Source) + " " + f.Direction + " " + strings.ReplaceAll(f.NullOrder, "-", " ")
	}
	return orNothing(parts)
}

func transformText(transform, source string) string {
	if transform == "identity" {
		return source
	}
	return transform + "(" + source + ")"
}

func orNothing(parts []string) string {
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, ", ")
}

func writeColumns(w io.Writer, columns []client.Column) error {
	return cli.WriteSection(w, []string{"COLUMN", "ID", "TYPE", "REQUIRED", "COMMENT"}, cli.RowsOf(columns, func(c *client.Column) []string {
		return []string{c.Name, strconv.Itoa(c.ID), c.Type, cli.YesNo(c.Required), c.Doc}
	}))
}
