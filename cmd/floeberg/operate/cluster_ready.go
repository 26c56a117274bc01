package operate

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func clusterReadyCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "ready",
		Short: "Check that a node is ready for requests",
		Long:  "Check that a node is ready for requests. The exit code is 1 if it is not. No key is needed.",
		Args:  cli.NoArgs,
		RunE: cli.Connected(connect.WithTimeout("5s"), func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			type answer struct {
				Status string `json:"status"`
			}
			return cli.GetAndPrint(cmd, r, "/ready", func(w io.Writer, a *answer) error {
				_, err := fmt.Fprintln(w, a.Status)
				return err
			})
		}),
	}
}
