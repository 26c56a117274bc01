package operate

import (
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// LogLevelCommand returns "floeberg log-level".
func LogLevelCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("log-level [LEVEL]", "Show or change the log level of running nodes",
		`LEVEL is debug, info, warn or error. A node returns to its --log-level when it restarts or
gets SIGHUP. Without LEVEL, the command shows the level of each node.`)
	cmd.Args = cli.AtMostOneArg
	nodes := cmd.Flags().StringArray("node", nil, "id of a node to change; repeat the flag for more (default all nodes)")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		var state *management.LogLevelState
		var err error
		switch {
		case len(args) == 1:
			state, err = client.Send(cmd.Context(), r.Client, management.OpChangeLogLevel, management.LogLevelChange{Level: args[0], Nodes: *nodes})
		case len(*nodes) > 0:
			err = cli.Usagef("--node needs a level: add debug, info, warn or error")
		default:
			state, err = client.Call(cmd.Context(), r.Client, management.OpShowLogLevel)
		}
		if err != nil {
			return err
		}
		err = r.Print(state.Nodes, func(w io.Writer) error {
			return cli.WriteTable(w, []string{"NODE", "LEVEL", "ERROR"}, cli.RowsOf(state.Nodes, func(n *management.NodeLogLevel) []string {
				return []string{n.Node, cli.OrDash(cli.OrEmpty(n.Level)), cli.OrDash(cli.OrEmpty(n.Error))}
			}))
		})
		for _, n := range state.Nodes {
			if n.Error != nil && err == nil {
				err = errors.New("not all nodes responded: see ERROR, and repeat the command")
			}
		}
		return err
	})
	return cmd
}
