package tables

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/inherit"
)

// EntryInfo is a table or a view in a listing, in the form of --output json.
type EntryInfo struct {
	Namespace client.Name `json:"namespace"`
	Name      string      `json:"name"`
}

func entryListCommand(connect cli.Connect, kind client.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [NAMESPACE]",
		Short: fmt.Sprintf("List the %ss of a namespace, or of the whole warehouse", kind),
		Args:  cli.AtMostOneArg,
	}
	if kind == client.KindTable {
		cmd.Long = cmd.Short + `.
Rows and size are those of the current snapshot, as its writer has counted them. With delete
files, only limits of the rows are known. They are "-" if you may not read the whole table.`
	}
	recursive := cmd.Flags().BoolP("recursive", "r", false, "include the namespaces within NAMESPACE, at any depth")
	dropped := droppedFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) (err error) {
		var namespace client.Name
		if len(args) > 0 {
			if namespace, err = cli.NameArg(args[0]); err != nil {
				return err
			}
		}
		if *dropped {
			return listDropped(cmd.Context(), r, kind, namespace)
		}
		var names []client.Name
		if len(args) > 0 && !*recursive {
			names, err = cli.AllNames(r.Entries(cmd.Context(), kind, namespace))
		} else {
			names, err = entriesBelow(cmd.Context(), r, kind, namespace)
		}
		if err != nil {
			return err
		}
		if kind == client.KindTable {
			return printTables(cmd.Context(), r, names)
		}
		list := make([]EntryInfo, len(names))
		for i, name := range names {
			list[i].Namespace, list[i].Name = name.Split()
		}
		rows := cli.RowsOf(names, func(name *client.Name) []string { return []string{name.String()} })
		return r.Print(list, func(w io.Writer) error { return cli.WriteTable(w, []string{strings.ToUpper(string(kind))}, rows) })
	})
	return cmd
}

// entriesBelow returns the tables or views in the namespace top and its descendants, or in the whole warehouse if top is nil. If
// the caller may not list a namespace, entriesBelow skips that listing and prints a warning.
func entriesBelow(ctx context.Context, r *cli.Remote, kind client.Kind, top client.Name) ([]client.Name, error) {
	all, refused, err := listBelow(ctx, r, kind, top)
	if len(refused) > 0 {
		fmt.Fprintf(r.Err, "the list may be incomplete: you may not list everything in %s\n", cli.Printable(strings.Join(refused, ", ")))
	}
	return all, err
}

// listBelow recursively lists the tables or views below top. refused names the namespaces in which a listing was
// skipped for lack of permission.
func listBelow(ctx context.Context, r *cli.Remote, kind client.Kind, top client.Name) (all []client.Name, refused []string, _ error) {
	type listing struct {
		namespace client.Name
		entries   []client.Name
		refused   bool
	}
	listings, err := cli.Walk(ctx, top, func(ctx context.Context, namespace client.Name) (listing, []client.Name, error) {
		l := listing{namespace: namespace}
		children, err := cli.AllNames(r.Namespaces(ctx, namespace))
		if len(namespace) == 0 {
			return l, children, err
		}
		var entriesErr error
		l.entries, entriesErr = cli.AllNames(r.Entries(ctx, kind, namespace))
		for _, err := range []error{err, entriesErr} {
			switch {
			case client.IsForbidden(err):
				l.refused = true
			case client.IsNotFound(err) && len(namespace) > len(top): // dropped since it was listed
			case err != nil:
				return l, nil, err
			}
		}
		return l, children, nil
	})
	for _, l := range listings {
		all = append(all, l.entries...)
		if l.refused {
			refused = append(refused, l.namespace.String())
		}
	}
	return all, refused, err
}

func entryShowCommand[T any](
	connect cli.Connect, use, short, what string,
	load func(*client.Client, context.Context, client.Name) (T, error), write func(io.Writer, client.Name, T) error,
) *cobra.Command {
	return &cobra.Command{
		Use:   use,
		Short: short,
		Args:  cli.OneArg(what),
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			name, err := cli.EntryArg(args[0])
			if err != nil {
				return err
			}
			entry, err := load(r.Client, cmd.Context(), name)
			if err != nil {
				return err
			}
			if t, isTable := any(entry).(*shownTable); isTable {
				r.Warn(inherit.UnknownWarnings(t.Properties))
			}
			return r.Print(entry, func(w io.Writer) error { return write(w, name, entry) })
		}),
	}
}

// ExportedEntry is a table or a view in --output json.
type ExportedEntry struct {
	EntryInfo
	Kind             client.Kind `json:"kind"`
	MetadataLocation string      `json:"metadata_location"`
}
