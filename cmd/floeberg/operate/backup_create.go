package operate

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func backupCreateCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "create",
		Short: "Create a backup of the current state, and wait until it is stored",
		Long: `Create a backup of the current state. The leader writes it to the backup store, reads it back
and checks it. The command waits for that; if it is interrupted, the leader continues.`,
		Args: cli.NoArgs,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			bar := cli.NewProgress(r.Err)
			op, err := RunBackupWork(cmd.Context(), r, management.OpCreateBackup, bar.Bytes)
			bar.End()
			if err != nil {
				return err
			}
			return r.Print(op.Manifest, func(w io.Writer) error { return cli.WriteFields(w, backupFields(op.Manifest)) })
		}),
	}
}
