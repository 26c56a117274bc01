package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
)

func clusterKeepCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "keep",
		Short: "Keep this cluster although another one was recovered from it",
		Long: `Let this cluster accept changes again, although another cluster was restored or recovered from
it. Stop the other cluster first: two clusters that write to one warehouse (split brain)
destroy each other's tables.`,
		Args: noArgs,
	}
	confirm := yesFlag(cmd)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
		if err := confirm("Keep this cluster, and give up the changes of the other one?"); err != nil {
			return err
		}
		return postAndPrint(cmd, r, clusterPath+"/keep", nil, func(w io.Writer, _ *management.KeptCluster) error {
			_, err := fmt.Fprintln(w, "this cluster takes changes")
			return err
		})
	})
	return cmd
}
