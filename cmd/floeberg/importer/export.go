package importer

import (
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
)

// ExportCommand returns "floeberg export".
func ExportCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("export [NAMESPACE]", "Print all tables and views with their metadata files, for another catalog",
		`The output is CSV with the columns of a JDBC catalog. Any Iceberg catalog can register the
metadata files, and import --list reads the list. NAMESPACE includes its nested namespaces.

The command changes nothing. Stop writers and maintenance first, because the list lacks later
commits. The exit code is 1 if a listed table or view could not be exported.`)
	cmd.Args = cli.AtMostOneArg
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		namespaces, err := parseEach(args, cli.NameArg)
		if err != nil {
			return err
		}
		below, err := cli.NamespacesBelow(cmd.Context(), r.Client, slices.Concat(namespaces...))
		if err != nil {
			return err
		}
		e, err := newExport(cmd.Context(), r.Client, append(namespaces, below...))
		if err != nil {
			return err
		}
		if err := r.Print(e, e.writeCSV); err != nil {
			return err
		}
		fmt.Fprintln(r.Err, "not in the list: namespace properties, labels, grants, policies, masks, filters, dropped tables, and objects that you may not list")
		if r.Warn(e.Failures); len(e.Failures) > 0 {
			return fmt.Errorf("the list is incomplete: it lacks %d of the tables and views", len(e.Failures))
		}
		return nil
	})
	return cmd
}

type export struct {
	Entries  []tables.ExportedEntry `json:"items"`
	Failures []string               `json:"failures,omitempty"`
}

// newExport reads the tables and views that are directly in the given namespaces.
func newExport(ctx context.Context, c *client.Client, namespaces []client.Name) (*export, error) {
	listings, err := cli.ReadEach(ctx, namespaces, func(ctx context.Context, namespace client.Name) ([]tables.ExportedEntry, error) {
		return listEntries(ctx, c, namespace)
	})
	if err != nil {
		return nil, err
	}
	parts, err := cli.ReadEach(ctx, slices.Concat(listings...), func(ctx context.Context, entry tables.ExportedEntry) (export, error) {
		name := append(slices.Clip(entry.Namespace), entry.Name)
		file, err := metadataFile(ctx, c, entry.Kind, name)
		switch {
		case client.IsForbidden(err), client.IsNotFound(err):
			return export{Failures: []string{fmt.Sprintf("%s is left out: %v", name, err)}}, nil
		case err != nil:
			return export{}, fmt.Errorf("%s: %w", name, err)
		}
		entry.MetadataLocation = file
		return export{Entries: []tables.ExportedEntry{entry}}, nil
	})
	if err != nil {
		return nil, err
	}
	e := &export{Entries: []tables.ExportedEntry{}}
	for _, part := range parts {
		e.Entries, e.Failures = append(e.Entries, part.Entries...), append(e.Failures, part.Failures...)
	}
	return e, nil
}

// listEntries returns the tables and views of a namespace, without their metadata files.
func listEntries(ctx context.Context, c *client.Client, namespace client.Name) (entries []tables.ExportedEntry, _ error) {
	for _, kind := range []client.Kind{client.KindTable, client.KindView} {
		for name, err := range c.Entries(ctx, kind, namespace) {
			if err != nil {
				return nil, err
			}
			_, last := name.Split()
			entries = append(entries, tables.ExportedEntry{EntryInfo: tables.EntryInfo{Namespace: namespace, Name: last}, Kind: kind})
		}
	}
	return entries, nil
}

// metadataFile returns the location of an object's metadata file. It also works if a mask or filter prevents the caller from loading
// the table, provided that the caller may drop that mask or filter.
func metadataFile(ctx context.Context, c *client.Client, kind client.Kind, name client.Name) (string, error) {
	doc, err := client.Load[struct{}](ctx, c, kind, name)
	if err == nil {
		return doc.MetadataLocation, nil
	}
	if !client.IsForbidden(err) {
		return "", err
	}
	var origin management.ImportState
	if originErr := c.Origin(ctx, kind, name, &origin); originErr == nil || client.IsRateLimited(originErr) {
		return origin.MetadataLocation, originErr
	}
	return "", err
}

func (e *export) writeCSV(w io.Writer) error {
	rows := [][]string{{"table_namespace", "table_name", "metadata_location", "iceberg_type"}}
	for _, entry := range e.Entries {
		namespace := strings.Join(entry.Namespace, ".")
		if strings.Count(namespace, ".") >= len(entry.Namespace) {
			namespace = entry.Namespace.String() // A level with a dot needs quotes.
		}
		rows = append(rows, []string{namespace, entry.Name, entry.MetadataLocation, strings.ToUpper(string(entry.Kind))})
	}
	return csv.NewWriter(w).WriteAll(rows)
}
