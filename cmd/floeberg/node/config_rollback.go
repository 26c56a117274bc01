package node

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func configRollbackCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("rollback [VERSION]", "Undo the last change of the cluster settings, or return to a version",
		`With a version, all later changes are undone. The result is a new version, which is checked and
applied as by config set. So a second rollback without a version undoes the first.`)
	cmd.Args = cobra.ArbitraryArgs
	send := confirmBreakingChanges(cmd)
	cmd.RunE = cli.Connected(connect.WithTimeout(changeTimeout), func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		request, err := rollbackRequest(cmd.Context(), r.Client, args)
		if err != nil {
			return err
		}
		changed, err := send(func(force bool) (*management.ConfigChanged, error) {
			request.Force = force
			return client.Send(cmd.Context(), r.Client, management.OpRollbackConfig, request)
		})
		return reportChange(cmd.Context(), r, changed, err)
	})
	return cmd
}

// rollbackRequest builds the request from the arguments. Without an argument, the request undoes the last change. It names that
// change's version explicitly, so that it can't undo a newer change that someone makes in the meantime.
func rollbackRequest(ctx context.Context, c *client.Client, args []string) (request management.ConfigRollback, err error) {
	if len(args) > 1 {
		return request, cli.Usagef("name at most one version from floeberg config history")
	}
	if len(args) == 1 {
		if request.Version, err = strconv.ParseUint(args[0], 10, 63); err != nil {
			return request, cli.Usagef("%q is no version: use a number from floeberg config history", args[0])
		}
		return request, nil
	}
	history, err := client.Call(ctx, c, management.OpListConfigVersions)
	if err != nil {
		return request, err
	}
	if len(history.Versions) == 0 {
		return request, errors.New("there is nothing to undo: the cluster settings were never changed")
	}
	request.Undo = history.Versions[0].Version
	return request, nil
}

func writeDifferences(w io.Writer, differences []management.ConfigDifference) error {
	return cli.WriteSection(w, []string{"SETTING", "BEFORE", "AFTER"}, cli.RowsOf(differences, func(d *management.ConfigDifference) []string {
		return []string{d.Name, cmp.Or(d.Before, "(default)"), cmp.Or(d.After, "(default)")}
	}))
}
