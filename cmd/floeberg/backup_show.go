package main

import (
	"io"

	"github.com/spf13/cobra"
)

func backupShowCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show ID",
		Short: `Show the manifest of a backup; the id may be "newest"`,
		Args:  oneArg("a backup's id, or newest"),
	}
	cmd.RunE = connected(backupStoreFlags(cmd, connect), func(cmd *cobra.Command, s *backupStore, args []string) error {
		m, err := s.Show(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		return s.print(m, func(w io.Writer) error { return writeFields(w, backupFields(m)) })
	})
	return cmd
}
