package tables

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func tableUnregisterCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "unregister NAMESPACE.TABLE",
		Short: "Remove a table from the catalog, keep its files, and print its last metadata file",
		Long: `The metadata file has every acknowledged commit, so another catalog can register it.
undrop does not restore the table: use table register with that file. The name keeps its labels.`,
		Args: cli.OneArg("a table"),
	}
	confirm := cli.AskAtTerminal(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		if err := confirm(fmt.Sprintf("Remove the table %s from the catalog, and keep its files?", name)); err != nil {
			return err
		}
		entry := ExportedEntry{Kind: client.KindTable}
		entry.Namespace, entry.Name = name.Split()
		if entry.MetadataLocation, err = r.Unregister(cmd.Context(), name); err != nil {
			return err
		}
		return r.Print(entry, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, cli.Printable(entry.MetadataLocation))
			return err
		})
	})
	return cmd
}
