package tables

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/inherit"
)

// NamespaceInfo is a namespace in --output json.
type NamespaceInfo struct {
	Namespace  client.Name       `json:"namespace"`
	Properties map[string]string `json:"properties,omitempty"`
}

// NamespaceCommand returns "floeberg namespace".
func NamespaceCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("namespace", "List, show, create, update, drop and undrop namespaces", cli.NameHelp)
	cmd.AddCommand(
		namespaceListCommand(connect), namespaceShowCommand(connect), namespaceCreateCommand(connect),
		propertiesCommand(connect, client.KindNamespace, "NAMESPACE", "sales"),
		dropCommand(connect, client.KindNamespace, "drop NAMESPACE", "Drop an empty namespace, or one with all below it"),
		undropCommand(connect, client.KindNamespace, "undrop NAMESPACE"),
	)
	return cmd
}

func namespaceListCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [PARENT]",
		Short: "List the top-level namespaces, or those in PARENT",
		Args:  cli.AtMostOneArg,
	}
	recursive := cmd.Flags().BoolP("recursive", "r", false, "include nested namespaces at any depth")
	dropped := droppedFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		var parent client.Name
		if len(args) > 0 {
			var err error
			if parent, err = cli.NameArg(args[0]); err != nil {
				return err
			}
		}
		if *dropped {
			return listDropped(cmd.Context(), r, client.KindNamespace, parent)
		}
		var names []client.Name
		var err error
		if *recursive {
			names, err = cli.NamespacesBelow(cmd.Context(), r.Client, parent)
		} else {
			names, err = cli.AllNames(r.Namespaces(cmd.Context(), parent))
		}
		if err != nil {
			return err
		}
		list := []NamespaceInfo{}
		rows := [][]string{}
		for _, name := range names {
			list = append(list, NamespaceInfo{Namespace: name})
			rows = append(rows, []string{name.String()})
		}
		return r.Print(list, func(w io.Writer) error { return cli.WriteTable(w, []string{"NAMESPACE"}, rows) })
	})
	return cmd
}

func namespaceShowCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "show NAMESPACE",
		Short: "Show a namespace and its properties",
		Args:  cli.OneArg("a namespace"),
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			name, err := cli.NameArg(args[0])
			if err != nil {
				return err
			}
			return showNamespace(cmd.Context(), r, name)
		}),
	}
}

func showNamespace(ctx context.Context, r *cli.Remote, name client.Name) error {
	properties, err := r.Namespace(ctx, name)
	if err != nil {
		return err
	}
	r.Warn(inherit.UnknownWarnings(properties))
	return r.Print(NamespaceInfo{Namespace: name, Properties: properties}, func(w io.Writer) error {
		if err := cli.WriteFields(w, []cli.Field{{"namespace", name.String()}}); err != nil {
			return err
		}
		return cli.WriteSection(w, cli.PropertyHeader, cli.PropertyRows(properties))
	})
}

func namespaceCreateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAMESPACE",
		Short: "Create a namespace; its parent must exist",
		Args:  cli.OneArg("a namespace"),
	}
	given := cmd.Flags().StringArray("property", nil, "property KEY=VALUE; repeat the flag for more")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.NameArg(args[0])
		if err != nil {
			return err
		}
		properties, err := cli.Properties(*given)
		if err != nil {
			return err
		}
		if err := r.PostCatalog(cmd.Context(), NamespaceInfo{name, properties}, nil); err != nil {
			return err
		}
		return showNamespace(cmd.Context(), r, name)
	})
	return cmd
}
