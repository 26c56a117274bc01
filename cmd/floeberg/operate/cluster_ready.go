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
			var ready struct {
				Status string `json:"status"`
			}
			if err := r.Get(cmd.Context(), "/ready", nil, &ready); err != nil {
				return err
			}
			return r.Print(ready, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, ready.Status)
				return err
			})
		}),
	}
}
