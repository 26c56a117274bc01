package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func policyTryCommand(open openPolicies) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "try FILE",
		Short: "Show which recent decisions would change with other policies; - reads standard input",
		Long: `Show which of the last decisions in the audit log would change with these policies; -
reads standard input. Nothing is changed. The audit log has all denials and all allowed
changes, but no allowed reads: the result does not show which reads would be denied.`,
		Args: oneArg("a file of policies"),
	}
	last := cmd.Flags().Int("last", 1000, "number of recent decisions to test")
	cmd.RunE = connected(open, func(cmd *cobra.Command, p *policySet, args []string) error {
		if *last < 1 {
			return usagef("--last: expected a positive number, not %d", *last)
		}
		policies, err := readPolicies(cmd, args[0])
		if err != nil {
			return err
		}
		trial, err := p.try(cmd.Context(), management.TryPolicies{Text: policies, Last: *last})
		if err != nil {
			return err
		}
		return p.print(trial, func(w io.Writer) error { return writeTrial(w, &trial) })
	})
	return cmd
}

// try tests policies on recent requests, and prints which requests it could not test.
func (p *policySet) try(ctx context.Context, body management.TryPolicies) (trial management.PolicyTrial, err error) {
	if err := p.Post(ctx, p.at("/try"), body, &trial); err != nil {
		return trial, err
	}
	if trial.Incomplete > 0 {
		fmt.Fprintf(p.err, "%d decisions were skipped, because the audit log has shortened their names or groups\n", trial.Incomplete)
	}
	for _, node := range trial.Missing {
		fmt.Fprintf(p.err, "the records of node %s are missing: %s\n", node.Node, node.Reason)
	}
	return trial, nil
}

func writeTrial(w io.Writer, trial *management.PolicyTrial) error {
	if _, err := fmt.Fprintf(w, "%d of the last %d decisions would change\n", len(trial.Changed)+trial.More, trial.Decisions); err != nil {
		return err
	}
	rows := rowsOf(trial.Changed, func(c *management.ChangedDecision) []string {
		verdict := "denied"
		if c.Allowed {
			verdict = "allowed"
		}
		resource := "-"
		if c.Resource != nil {
			path := append([]string{}, c.Resource.Namespace...)
			if c.Resource.Name != "" {
				path = append(path, c.Resource.Name)
			}
			resource = strings.TrimSpace(c.Resource.Kind + " " + c.Resource.Warehouse + " " + client.Name(path).String())
		}
		return []string{timeText(c.Time), c.Principal, c.PrincipalName, c.Action, resource, verdict, orDash(refsText(c.Policies)), orDash(refsText(c.Now))}
	})
	return writeSection(w, []string{"TIME", "PRINCIPAL", "NAME", "ACTION", "RESOURCE", "WOULD BE", "BY", "NOW BY"}, rows)
}

func refsText(refs []management.PolicyRef) string {
	names := make([]string, len(refs))
	for i, r := range refs {
		names[i] = r.Policy
	}
	return strings.Join(names, " ")
}
