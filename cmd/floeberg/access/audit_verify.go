package access

import (
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/ops/audit"
)

var errAuditBroken = errors.New("the audit log was changed after it was written: see the findings")

func auditVerifyCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify [FILE…]",
		Short: "Find removed, altered or moved records in the audit log",
		Long: `Find removed, altered or moved records in the audit log.

Without arguments each node verifies its own files. Files that are named are read on this
machine, in any order: name all files of a node, including the rotated ones. The cluster
remembers how many records each log must have, which reveals a truncated end. --offline
skips that check.

The exit code is 1 if the audit log was changed.`,
	}
	offline := cmd.Flags().Bool("offline", false, "verify the files without calling the cluster")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		for i, file := range files {
			if file == "" {
				return cli.EmptyArg(cmd)
			}
			files[i] = usertext.Path(file)
		}
		if len(files) == 0 {
			if *offline {
				return cli.Usagef("--offline requires files: without files the nodes verify their own")
			}
			return auditVerifyNodes(cmd, connect)
		}
		return auditVerifyFiles(cmd, connect, files, *offline)
	}
	return cmd
}

// auditVerifyNodes makes the nodes verify their own files.
func auditVerifyNodes(cmd *cobra.Command, connect cli.Connect) error {
	// Reading gigabytes takes longer than the usual timeout.
	r, err := connect.WithTimeout("10m")(cmd)
	if err != nil {
		return err
	}
	defer r.Close()
	v, err := client.Call(cmd.Context(), r.Client, management.OpVerifyAudit)
	if err != nil {
		return err
	}
	err = r.Print(v, func(w io.Writer) error {
		for _, n := range v.Nodes {
			fmt.Fprintf(w, "node %s\n", cli.Printable(n.Node))
			if n.Verification == nil {
				fmt.Fprintf(w, "  not verified: %s\n", cli.Printable(n.Reason))
				continue
			}
			if err := writeAuditVerification(w, n.Verification); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil || v.OK {
		return err
	}
	for _, n := range v.Nodes {
		if n.Verification != nil && !n.Verification.OK {
			return errAuditBroken
		}
	}
	return errors.New("not all nodes could verify their audit logs")
}

// auditVerifyFiles verifies files on this machine.
func auditVerifyFiles(cmd *cobra.Command, connect cli.Connect, files []string, offline bool) error {
	r, err := connect(cmd)
	if err != nil {
		return err
	}
	defer r.Close()
	var heads []audit.Head
	if !offline {
		known, err := client.Call(cmd.Context(), r.Client, management.OpListAuditHeads)
		if err != nil {
			return fmt.Errorf("getting the expected ends of the logs: %w (--offline skips this check)", err)
		}
		heads = append([]audit.Head{}, known.Heads...)
	}
	v, err := audit.Verify(cmd.Context(), files, heads)
	if err != nil {
		return err
	}
	if err := r.Print(v, func(w io.Writer) error { return writeAuditVerification(w, v) }); err != nil {
		return err
	}
	if !v.OK {
		return errAuditBroken
	}
	return nil
}

func writeAuditVerification(w io.Writer, v *audit.Verification) error {
	if err := cli.WriteTable(w, []string{"NODE", "FIRST", "LAST", "PROVEN TO"}, cli.RowsOf(v.Nodes, func(n *audit.VerifiedNode) []string {
		verified := "-"
		if n.ProvenTo > 0 {
			verified = strconv.FormatUint(n.ProvenTo, 10)
		}
		return []string{n.Node, strconv.FormatUint(n.First, 10), strconv.FormatUint(n.Last, 10), verified}
	})); err != nil {
		return err
	}
	for _, f := range v.Findings {
		place := ""
		if f.File != "" {
			place = fmt.Sprintf("%s:%d: ", f.File, f.Line)
		}
		if f.Node != "" {
			place += "node " + f.Node + ": "
		}
		if f.Seq > 0 {
			place += fmt.Sprintf("record %d: ", f.Seq)
		}
		fmt.Fprintf(w, "finding: %s\n", cli.Printable(place+f.Problem))
	}
	if v.MoreFindings > 0 {
		fmt.Fprintf(w, "and %d findings more\n", v.MoreFindings)
	}
	for _, note := range v.Notes {
		fmt.Fprintf(w, "note: %s\n", cli.Printable(note))
	}
	if v.OK {
		fmt.Fprintf(w, "%d records, nothing removed, altered or moved\n", v.Records)
	}
	return nil
}
