package operate

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func clusterUpgradeCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Finish an upgrade of nodes that run with --upgrade manual",
		Args:  cli.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(&cobra.Command{
		Use:   "finish",
		Short: "Make an upgrade final: use the new formats and features",
		Long: `Make an upgrade final: use the new formats and features. Afterwards the older version
refuses the data directories. If any node runs with --upgrade manual, the cluster waits for this
command. The command fails, and names the members, if some don't respond or still run the
older version.`,
		Args: cli.NoArgs,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			return cli.CallAndPrint(cmd, r, management.OpFinishUpgrade, func(w io.Writer, done *management.FinishedUpgrade) error {
				_, err := fmt.Fprintln(w, "the upgrade is finished: the cluster uses command version", done.CommandVersion)
				return err
			})
		}),
	})
	return cmd
}
