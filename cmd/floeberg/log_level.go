package main

import (
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
)

const logLevelPath = clusterPath + "/log-level"

func logLevelCommand() *cobra.Command {
	cmd, connect := remoteCommand("log-level [LEVEL]", "Show or change the log level of running nodes",
		`LEVEL is debug, info, warn or error. A node returns to its --log-level when it restarts or
gets SIGHUP. Without LEVEL, the command shows the level of each node.`)
	cmd.Args = atMostOneArg
	nodes := cmd.Flags().StringArray("node", nil, "id of a node to change; repeat the flag for more (default all nodes)")
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		var state management.LogLevelState
		var err error
		switch {
		case len(args) == 1:
			err = r.Post(cmd.Context(), logLevelPath, management.LogLevelChange{Level: args[0], Nodes: *nodes}, &state)
		case len(*nodes) > 0:
			err = usagef("--node needs a level: add debug, info, warn or error")
		default:
			err = r.Get(cmd.Context(), logLevelPath, nil, &state)
		}
		if err == nil {
			err = r.print(state.Nodes, func(w io.Writer) error {
				return writeTable(w, []string{"NODE", "LEVEL", "ERROR"}, rowsOf(state.Nodes, func(n *management.NodeLogLevel) []string {
					return []string{n.Node, orDash(text(n.Level)), orDash(text(n.Error))}
				}))
			})
		}
		for _, n := range state.Nodes {
			if n.Error != nil && err == nil {
				err = errors.New("not all nodes answered: see ERROR, and repeat the command")
			}
		}
		return err
	})
	return cmd
}
