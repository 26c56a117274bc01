package main

import (
	"io"

	"github.com/spf13/cobra"
)

func backupCreateCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "create",
		Short: "Create a backup of the current state, and wait until it is stored",
		Long: `Create a backup of the current state. The leader writes it to the backup store, reads it back
and checks it. The command waits for that; if it is interrupted, the leader continues.`,
		Args: noArgs,
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
			bar := newProgress(r.err)
			op, err := runBackupWork(cmd.Context(), r, backupsPath, bar.bytes)
			bar.end()
			if err != nil {
				return err
			}
			return r.print(op.Manifest, func(w io.Writer) error { return writeFields(w, backupFields(op.Manifest)) })
		}),
	}
}
