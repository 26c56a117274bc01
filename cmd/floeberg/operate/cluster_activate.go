package operate

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
)

func clusterActivateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "activate",
		Short: "Let purges and maintenance continue after a restore, recovery or revert",
		Long: `Declare that this cluster is production, and release the holds of a restore, a recovery or a
revert. Purges and maintenance then delete files again, also those of lost commits. Stop every
other cluster that uses the same warehouses first. The cluster from which this one was restored
or recovered refuses changes once it sees the activation in its backup store. A restore drill
can't be activated.`,
		Args: cli.NoArgs,
	}
	dryRun := cmd.Flags().Bool("dry-run", false, "list the purges that are on hold, and change nothing")
	confirm := cli.AskAtTerminal(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		if err := tables.ListHeldPurges(cmd.Context(), r); err != nil || *dryRun {
			return err
		}
		if err := confirm("Let this cluster delete files in its warehouses, and stop any cluster that it was restored or recovered from?"); err != nil {
			return err
		}
		return cli.CallAndPrint(cmd, r, management.OpActivateCluster, func(w io.Writer, done *management.ActivatedCluster) error {
			r.Warn(done.Warnings)
			text := "this cluster is active: purges and maintenance continue"
			if done.MaintenancePaused {
				text = "this cluster is active, but an operator has paused maintenance: run floeberg maintenance resume"
			}
			_, err := fmt.Fprintln(w, text)
			return err
		})
	})
	return cmd
}
