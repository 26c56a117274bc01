package access

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func policyTryCommand(open openPolicies) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "try FILE",
		Short: "Show which recent decisions would change with other policies; - reads standard input",
		Long: `Show which of the last decisions in the audit log would change with these policies; -
reads standard input. Nothing is changed. The audit log has all denials and all allowed
changes, and one load of each table for each caller and hour, but no other reads.`,
		Args: cli.OneArg("a file of policies"),
	}
	last := cmd.Flags().Int("last", 1000, "number of recent decisions to test")
	cmd.RunE = cli.Connected(open, func(cmd *cobra.Command, p *policySet, args []string) error {
		if *last < 1 {
			return cli.Usagef("--last: expected a positive number, not %d", *last)
		}
		policies, err := readPolicies(cmd, args[0])
		if err != nil {
			return err
		}
		trial, err := p.try(cmd.Context(), management.TryPolicies{Text: policies, Last: *last})
		if err != nil {
			return err
		}
		return p.Print(trial, func(w io.Writer) error { return WriteTrial(w, trial) })
	})
	return cmd
}

// try tests policies on recent requests, and prints which requests it could not test.
func (p *policySet) try(ctx context.Context, body management.TryPolicies) (*management.PolicyTrial, error) {
	trial, err := client.Send(ctx, p.Client, management.OpTryPolicies.With(p.query), body)
	if err != nil {
		return nil, err
	}
	if trial.Incomplete > 0 {
		fmt.Fprintf(p.Err, "%d decisions were skipped, because the audit log has shortened their names or groups\n", trial.Incomplete)
	}
	for _, node := range trial.Missing {
		fmt.Fprintf(p.Err, "the records of node %s are missing: %s\n", node.Node, cli.Printable(node.Reason))
	}
	return trial, nil
}

// WriteTrial prints the past decisions that the tested policies would change.
func WriteTrial(w io.Writer, trial *management.PolicyTrial) error {
	if _, err := fmt.Fprintf(w, "%d of the last %d decisions would change\n", len(trial.Changed)+trial.More, trial.Decisions); err != nil {
		return err
	}
	rows := cli.RowsOf(trial.Changed, func(c *management.ChangedDecision) []string {
		result := "denied"
		if c.Allowed {
			result = "allowed"
		}
		resource := "-"
		if c.Resource != nil {
			path := append([]string{}, c.Resource.Namespace...)
			if c.Resource.Name != "" {
				path = append(path, c.Resource.Name)
			}
			resource = strings.TrimSpace(c.Resource.Kind + " " + c.Resource.Warehouse + " " + client.Name(path).String())
		}
		return []string{cli.TimeText(c.Time), c.Principal, c.PrincipalName, c.Action, resource, result, cli.OrDash(refsText(c.Policies)), cli.OrDash(refsText(c.Now))}
	})
	return cli.WriteSection(w, []string{"TIME", "PRINCIPAL", "NAME", "ACTION", "RESOURCE", "WOULD BE", "BY", "NOW BY"}, rows)
}

func refsText(refs []management.PolicyRef) string {
	names := make([]string, len(refs))
	for i, r := range refs {
		names[i] = r.Policy
	}
	return strings.Join(names, " ")
}
