package main

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
)

// deepTimeout is the default of --timeout with --deep. The nodes get a little less.
const deepTimeout = "5m"

var errVerifyFailed = errors.New("not all nodes have the same state: see RESULT")

func clusterVerifyCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Compare the states of all nodes at one log index",
		Long: `Compare the checksums of all nodes' states at one log index, while writes continue. With
--deep each node also reads all its data from disk; a node with damaged data stops
permanently. The exit code is 1 if a node differs, is damaged or does not respond.`,
		Args: noArgs,
	}
	deep := cmd.Flags().Bool("deep", false, "make each node read all its data from disk (--timeout defaults to "+deepTimeout+" then)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		query := url.Values{}
		if *deep {
			query.Set("deep", "true")
			if err := defaultTimeout(cmd, deepTimeout); err != nil {
				return err
			}
		}
		r, err := connect(cmd)
		if err != nil {
			return err
		}
		defer r.Close()
		var v management.ClusterVerification
		if err := r.Get(cmd.Context(), clusterPath+"/verify", query, &v); err != nil {
			return err
		}
		if err := r.print(v, func(w io.Writer) error { return writeClusterVerification(w, &v) }); err != nil {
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
	err := writeTable(w, []string{"ID", "INDEX", "CHECKSUM", "RESULT", "REASON"}, rowsOf(v.Nodes, func(n *management.VerifiedNode) []string {
		return []string{n.ID, numberText(n.Index), orDash(text(n.Checksum)), n.Result, orDash(text(n.Reason))}
	}))
	if err != nil || !v.OK {
		return err
	}
	_, err = fmt.Fprintln(w, "\nall states are equal at index "+strconv.FormatUint(v.Index, 10))
	return err
}
