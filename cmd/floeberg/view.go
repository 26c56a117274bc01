package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
)

func viewCommand() *cobra.Command {
	cmd, connect := remoteCommand("view", "List, show, rename, label, drop and undrop views", nameHelp)
	cmd.AddCommand(
		entryListCommand(connect, client.KindView),
		entryShowCommand(connect, "show NAMESPACE.VIEW", "Show a view: SQL, columns, versions, properties", "a view", (*client.Client).View, writeViewInfo),
		renameCommand(connect, client.KindView), labelCommand(connect, client.KindView), dropCommand(connect, client.KindView, "drop NAMESPACE.VIEW", "Drop a view; its metadata files stay"),
		undropCommand(connect, client.KindView, "undrop NAMESPACE.VIEW"), viewReassignCommand(connect),
	)
	return cmd
}

func writeViewInfo(w io.Writer, name client.Name, v *client.View) error {
	if err := writeFields(w, []field{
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
		fmt.Fprintf(w, "\nSQL (%s)\n", printable(sql.Dialect))
		for line := range strings.Lines(sql.Text) {
			fmt.Fprintln(w, "  "+printable(strings.TrimRight(line, "\r\n")))
		}
	}
	if err := writeColumns(w, v.Columns); err != nil {
		return err
	}
	rows := rowsOf(v.Versions, func(v *client.ViewVersion) []string {
		return []string{strconv.Itoa(v.ID), timeText(v.CreatedAt), strconv.Itoa(v.SchemaID)}
	})
	if err := writeSection(w, []string{"VERSION", "CREATED", "SCHEMA"}, rows); err != nil {
		return err
	}
	if err := writeLabels(w, &v.Labels); err != nil {
		return err
	}
	return writeSection(w, propertyHeader, propertyRows(v.Properties))
}
