package operate

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func clusterKeepCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "keep",
		Short: "Keep this cluster although another one was recovered from it",
		Long: `Let this cluster accept changes again, although another cluster was restored or recovered from
it. Stop the other cluster first: two clusters that write to one warehouse (split brain)
destroy each other's tables.`,
		Args: cli.NoArgs,
	}
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		if err := confirm("Keep this cluster, and give up the changes of the other one?"); err != nil {
			return err
		}
		return cli.CallAndPrint(cmd, r, management.OpKeepCluster, func(w io.Writer, _ *management.KeptCluster) error {
			_, err := fmt.Fprintln(w, "this cluster takes changes")
			return err
		})
	})
	return cmd
}
