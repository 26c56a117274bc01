package operate

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func backupShowCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show ID",
		Short: `Show the manifest of a backup; the id may be "newest"`,
		Args:  cli.OneArg("a backup's id, or newest"),
	}
	cmd.RunE = cli.Connected(backupStoreFlags(cmd, connect), func(cmd *cobra.Command, s *backupStore, args []string) error {
		m, err := s.Show(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		return s.Print(m, func(w io.Writer) error { return cli.WriteFields(w, backupFields(m)) })
	})
	return cmd
}
