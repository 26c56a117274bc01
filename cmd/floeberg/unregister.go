package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
)

func tableUnregisterCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "unregister NAMESPACE.TABLE",
		Short: "Remove a table from the catalog, keep its files, and print its last metadata file",
		Long: `The metadata file has every acknowledged commit, so another catalog can register it.
undrop does not restore the table: use table register with that file. Its labels are lost.`,
		Args: oneArg("a table"),
	}
	confirm := askAtTerminal(cmd)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		name, err := entryArg(args[0])
		if err != nil {
			return err
		}
		if err := confirm(fmt.Sprintf("Remove the table %s from the catalog, and keep its files?", name)); err != nil {
			return err
		}
		entry := exportedEntry{Kind: client.KindTable}
		entry.Namespace, entry.Name = name.Split()
		if entry.MetadataLocation, err = r.Unregister(cmd.Context(), name); err != nil {
			return err
		}
		return r.print(entry, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, printable(entry.MetadataLocation))
			return err
		})
	})
	return cmd
}
