package access

import (
	"errors"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// confirmWithoutTrino asks before a new mask or filter is created in a cluster without a shared Trino. It first prints the preview,
// which names the keys that lose access. It sends no request if it would not ask.
func confirmWithoutTrino(cmd *cobra.Command, r *cli.Remote, name string, req management.ChangeRestriction, confirm func(string) error) error {
	yes, err := cmd.Flags().GetBool("yes")
	if err != nil {
		return err
	}
	if yes || !cli.IsTerminal(cmd.InOrStdin()) {
		return nil
	}
	req.Path, err = cli.NameArg(name)
	if err != nil {
		return err
	}
	preview, err := client.Send(cmd.Context(), r.Client, management.OpPreviewRestriction, req)
	if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Status == http.StatusForbidden {
		return nil // the create needs another permission than its preview, and has its own refusal
	}
	if err != nil {
		return err
	}
	exists := preview.Unchanged || preview.Updated
	if exists || !preview.NoSharedTrino {
		return nil
	}
	// Ask even if no key is listed: jobs with an identity provider's token lose access too.
	if err := writeRestriction(r.Err, "would create ", &preview.Restriction); err != nil {
		return err
	}
	return confirm("There is no shared Trino, so restricted keys and users can neither read nor write the covered tables, and their jobs fail.\n" +
		"Exempt them with --except, or set up Trino with floeberg trino config.\nCreate the " + req.Type + " anyway?")
}
