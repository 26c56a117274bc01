package operate

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// deepTimeout is the default of --timeout with --deep. The nodes' own time limit is a little shorter.
const deepTimeout = "5m"

var errVerifyFailed = errors.New("not all nodes have the same state: see RESULT")

func clusterVerifyCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Compare the states of all nodes at one log index",
		Long: `Compare the checksums of all nodes' states at one log index, while writes continue. With
--deep each node also reads all its data from disk; a node with damaged data stops
permanently. The exit code is 1 if a node differs, is damaged or does not respond.`,
		Args: cli.NoArgs,
	}
	deep := cmd.Flags().Bool("deep", false, "make each node read all its data from disk (--timeout defaults to "+deepTimeout+" then)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		query := url.Values{}
		if *deep {
			query.Set("deep", "true")
			if err := cli.DefaultTimeout(cmd, deepTimeout); err != nil {
				return err
			}
		}
		r, err := connect(cmd)
		if err != nil {
			return err
		}
		defer r.Close()
		v, err := client.Call(cmd.Context(), r.Client, management.OpVerifyCluster.With(query))
		if err != nil {
			return err
		}
		if err := r.Print(v, func(w io.Writer) error { return writeClusterVerification(w, v) }); err != nil {
			return err
		}
		if !v.OK {
			return errVerifyFailed
		}
		return nil
	}
	return cmd
}

func writeClusterVerification(w io.Writer, v *management.ClusterVerification) error {
	err := cli.WriteTable(w, []string{"ID", "INDEX", "CHECKSUM", "RESULT", "REASON"}, cli.RowsOf(v.Nodes, func(n *management.VerifiedNode) []string {
		return []string{n.ID, cli.NumberText(n.Index), cli.OrDash(cli.OrEmpty(n.Checksum)), n.Result, cli.OrDash(cli.OrEmpty(n.Reason))}
	}))
	if err != nil || !v.OK {
		return err
	}
	_, err = fmt.Fprintln(w, "\nall states are equal at index "+strconv.FormatUint(v.Index, 10))
	return err
}
