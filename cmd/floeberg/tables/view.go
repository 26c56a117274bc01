package tables

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// ViewCommand returns "floeberg view".
func ViewCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("view", "List, show, rename, label, drop and undrop views", cli.NameHelp)
	cmd.AddCommand(
		entryListCommand(connect, client.KindView),
		entryShowCommand(connect, "show NAMESPACE.VIEW", "Show a view: SQL, columns, versions, properties", "a view", (*client.Client).View, writeViewInfo),
		renameCommand(connect, client.KindView), labelCommand(connect, client.KindView), dropCommand(connect, client.KindView, "drop NAMESPACE.VIEW", "Drop a view; its metadata files stay"),
		undropCommand(connect, client.KindView, "undrop NAMESPACE.VIEW"), viewReassignCommand(connect),
	)
	return cmd
}

func writeViewInfo(w io.Writer, name client.Name, v *client.View) error {
	if err := cli.WriteFields(w, []cli.Field{
		{"view", name.String()},
		{"uuid", v.UUID},
		{"location", v.Location},
		{"metadata", v.MetadataLocation},
		{"format version", strconv.Itoa(v.FormatVersion)},
		{"current version", strconv.Itoa(v.CurrentVersionID)},
		{"default catalog", v.DefaultCatalog},
		{"default namespace", client.Name(v.DefaultNamespace).String()},
	}); err != nil {
		return err
	}
	for _, sql := range v.SQL {
		fmt.Fprintf(w, "\nSQL (%s)\n", cli.Printable(sql.Dialect))
		for line := range strings.Lines(sql.Text) {
			fmt.Fprintln(w, "  "+cli.Printable(strings.TrimRight(line, "\r\n")))
		}
	}
	if err := writeColumns(w, v.Columns); err != nil {
		return err
	}
	rows := cli.RowsOf(v.Versions, func(v *client.ViewVersion) []string {
		return []string{strconv.Itoa(v.ID), cli.TimeText(v.CreatedAt), strconv.Itoa(v.SchemaID)}
	})
	if err := cli.WriteSection(w, []string{"VERSION", "CREATED", "SCHEMA"}, rows); err != nil {
		return err
	}
	if err := writeLabels(w, &v.Labels); err != nil {
		return err
	}
	return cli.WriteSection(w, cli.PropertyHeader, cli.PropertyRows(v.Properties))
}
