package access

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// confirmPolicies asks for confirmation before a risky change of the policies. A change is risky if it would deny recent requests that are
// allowed now. A change is also risky if the new text contains no policy. With --yes, confirmPolicies does nothing. The callback load returns
// the new text.
func confirmPolicies(cmd *cobra.Command, p *policySet, confirm func(prompt string) error, load func() (string, error)) error {
	if yes, err := cmd.Flags().GetBool("yes"); err != nil || yes {
		return err
	}
	policies, trial, err := p.test(cmd.Context(), load)
	var refused *client.Error
	switch {
	case err == nil:
	case errors.As(err, &refused) && refused.Status == http.StatusForbidden:
		fmt.Fprintln(p.Err, "not tested on recent requests: this key may not read the audit log and the policies")
	case errors.As(err, &refused) && refused.Status < http.StatusInternalServerError:
		return err // the server would refuse the change for the same reason
	default:
		return fmt.Errorf("testing the policies on recent requests: %w (--yes skips the test)", err)
	}
	denied := 0
	for _, c := range trial.Changed {
		if !c.Allowed {
			denied++
		}
	}
	ask := denied > 0
	if ask {
		fmt.Fprintf(p.Err, "%d of the last %d requests would be denied, which the current policies allow (policy try lists them)\n", denied, trial.Decisions)
	}
	// If the new text has no policy and is for the cluster, always ask, because the cluster would deny everything. If that text is for a
	// warehouse, ask only on a terminal, because a warehouse needs no policies of its own.
	if policies == 0 && (!p.query.Has("warehouse") || cli.IsTerminal(cmd.InOrStdin())) {
		fmt.Fprintln(p.Err, "the text has no policy")
		ask = true
	}
	if !ask {
		return nil
	}
	return confirm("Replace the policies?")
}

// test validates a policy text and replays recent requests against it. It returns the number of policies (-1 if
// unknown) and the result of the replay.
func (p *policySet) test(ctx context.Context, load func() (string, error)) (policies int, trial management.PolicyTrial, err error) {
	text, err := load()
	if err != nil {
		return -1, trial, err
	}
	result, err := client.Send(ctx, p.Client, management.OpValidatePolicies.With(p.query), management.ValidatePolicies{Text: text})
	if err != nil {
		return -1, trial, err
	}
	if !result.Valid {
		return -1, trial, nil // the server refuses the change and names the problems
	}
	tried, err := p.try(ctx, management.TryPolicies{Text: text})
	if err == nil {
		trial = *tried
	}
	return result.Policies, trial, err
}
