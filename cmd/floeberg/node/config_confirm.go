package node

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// sendChange sends a change of the cluster settings.
type sendChange func(force bool) (*management.ConfigChanged, error)

// confirmBreakingChanges adds --yes. The returned function sends a change, and asks for confirmation if it would break clients.
func confirmBreakingChanges(cmd *cobra.Command) func(sendChange) (*management.ConfigChanged, error) {
	confirm := cli.YesFlag(cmd)
	cmd.Flag("yes").Usage = "make the change even if it breaks clients or reveals data"
	return func(send sendChange) (*management.ConfigChanged, error) {
		changed, err := send(false)
		refusal, isRefusal := errors.AsType[*client.Error](err)
		if !isRefusal || refusal.Type != "ConfigBreaksClientsException" {
			return changed, err
		}
		err = confirm(refusal.Message + "\nMake the change anyway?")
		if err == nil {
			return send(true)
		}
		if cli.IsTerminal(cmd.InOrStdin()) {
			return nil, err
		}
		return nil, fmt.Errorf("%w If you intend that, add --yes", refusal)
	}
}
