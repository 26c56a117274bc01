package node

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/install"
	"github.com/floeberg/floeberg/internal/install/join"
)

// JoinCommand returns "floeberg join".
func JoinCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "join TOKEN",
		Short: "Install this machine as another node of a cluster",
		Long: `Install this machine as another node of a cluster. Run it as root, after installing the
package. "floeberg init" and "floeberg cluster token" print the token; - reads it from standard
input. The command fetches the cluster's configuration and keys, checks the machine, starts the
services, and waits until the node is a voter. It is safe to run again.`,
		Args: func(cmd *cobra.Command, args []string) error { // a pasted token may contain spaces
			return cli.OneArg("a join token, or - for standard input")(cmd, args[:min(1, len(args))])
		},
	}
	request := install.Request{Kind: install.Join}
	machineFlags(cmd, &request)
	cmd.Flags().BoolVar(&request.Node.Nonvoter, "nonvoter", false, "install a read replica without HAProxy and keepalived, as for a second site")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		token := []byte(strings.Join(args, ""))
		if args[0] == "-" {
			if token, err = cli.ReadText(cmd, "-"); err != nil {
				return err
			}
		}
		if request.Token, err = join.Parse(strings.TrimSpace(string(token))); err != nil {
			return cli.AsUsage(err)
		}
		return runInstallation(cmd, request, func(ctx context.Context, in *install.Installation) error {
			if err := in.Finish(ctx); err != nil {
				return err
			}
			if in.Node.Nonvoter {
				return cli.WriteFields(cmd.OutOrStdout(), []cli.Field{{"node", in.Node.ID + " is a read replica"}, {"address", in.NodeURL()}, {"CA for clients", install.CAFile}})
			}
			tolerance, err := in.AwaitVote(ctx)
			if err != nil {
				return err
			}
			next := "connect your engines: see floeberg connect --help"
			if tolerance == 0 {
				next = "the loss of one machine stops the catalog until three have joined: join a third machine unless it is joining now, or fix the lost node or stopped proxies that floeberg cluster status names"
			}
			return writeInstalled(cmd.OutOrStdout(), in, tolerance, cli.Field{"node", in.Node.ID + " is a voter"}, cli.Field{"next", next})
		})
	}
	return cmd
}
