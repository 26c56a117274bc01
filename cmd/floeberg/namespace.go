package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/inherit"
)

// namespaceInfo is a namespace in --output json.
type namespaceInfo struct {
	Namespace  client.Name       `json:"namespace"`
	Properties map[string]string `json:"properties,omitempty"`
}

func namespaceCommand() *cobra.Command {
	cmd, connect := remoteCommand("namespace", "List, show, create, update, drop and undrop namespaces", nameHelp)
	cmd.AddCommand(
		namespaceListCommand(connect), namespaceShowCommand(connect), namespaceCreateCommand(connect),
		propertiesCommand(connect, client.KindNamespace, "NAMESPACE", "sales"),
		dropCommand(connect, client.KindNamespace, "drop NAMESPACE", "Drop an empty namespace"), undropCommand(connect, client.KindNamespace, "undrop NAMESPACE"),
	)
	return cmd
}

func namespaceListCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [PARENT]",
		Short: "List the top-level namespaces, or those in PARENT",
		Args:  atMostOneArg,
	}
	recursive := cmd.Flags().BoolP("recursive", "r", false, "include nested namespaces at any depth")
	dropped := droppedFlag(cmd)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		var parent client.Name
		if len(args) > 0 {
			var err error
			if parent, err = nameArg(args[0]); err != nil {
				return err
			}
		}
		if *dropped {
			return listDropped(cmd.Context(), r, client.KindNamespace, parent)
		}
		below := r.Namespaces
		if *recursive {
			below = r.AllNamespaces
		}
		list := []namespaceInfo{}
		rows := [][]string{}
		for name, err := range below(cmd.Context(), parent) {
			if err != nil {
				return err
			}
			list = append(list, namespaceInfo{Namespace: name})
			rows = append(rows, []string{name.String()})
		}
		return r.print(list, func(w io.Writer) error { return writeTable(w, []string{"NAMESPACE"}, rows) })
	})
	return cmd
}

func namespaceShowCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "show NAMESPACE",
		Short: "Show a namespace and its properties",
		Args:  oneArg("a namespace"),
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
			name, err := nameArg(args[0])
			if err != nil {
				return err
			}
			return showNamespace(cmd.Context(), r, name)
		}),
	}
}

func showNamespace(ctx context.Context, r *remote, name client.Name) error {
	properties, err := r.Namespace(ctx, name)
	if err != nil {
		return err
	}
	r.warn(inherit.UnknownWarnings(properties))
	return r.print(namespaceInfo{Namespace: name, Properties: properties}, func(w io.Writer) error {
		if err := writeFields(w, []field{{"namespace", name.String()}}); err != nil {
			return err
		}
		return writeSection(w, propertyHeader, propertyRows(properties))
	})
}

func namespaceCreateCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAMESPACE",
		Short: "Create a namespace; its parent must exist",
		Args:  oneArg("a namespace"),
	}
	given := cmd.Flags().StringArray("property", nil, "property KEY=VALUE; repeat the flag for more")
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		name, err := nameArg(args[0])
		if err != nil {
			return err
		}
		properties, err := keyValues("property", *given)
		if err != nil {
			return err
		}
		if err := r.PostCatalog(cmd.Context(), namespaceInfo{name, properties}, nil); err != nil {
			return err
		}
		return showNamespace(cmd.Context(), r, name)
	})
	return cmd
}
