package node

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/config"
)

func configShowCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("show", "Show the settings of the running nodes, with their origins",
		`The cluster's settings come first, and then those from a node's flags, variables or file. Defaults
and secrets are not shown.`)
	cmd.Args = cli.NoArgs
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		return cli.CallAndPrint(cmd, r, management.OpShowConfig, writeConfig)
	})
	return cmd
}

func writeConfig(w io.Writer, state *management.ConfigState) error {
	nodesOf := make(map[management.ConfigValue][]string)
	var behind [][]string
	for _, n := range state.Nodes {
		for _, value := range n.Settings {
			nodesOf[value] = append(nodesOf[value], n.Node)
		}
		if !n.Responds {
			behind = append(behind, []string{n.Node, "-", "does not respond"})
		} else if !n.Current {
			behind = append(behind, []string{n.Node, fmt.Sprint(n.Version), cmp.Or(n.Problem, "waits for its turn")})
		}
	}
	var shared, own [][]string
	for value, nodes := range nodesOf {
		if len(nodes) == len(state.Nodes) {
			nodes = []string{"all"}
		}
		row := []string{value.Name, strings.Join(nodes, ","), value.Origin, value.Value}
		if value.Origin == config.OriginCluster {
			shared = append(shared, row)
		} else {
			own = append(own, row)
		}
	}
	if _, err := fmt.Fprintf(w, "version %d of the cluster settings\n", state.Version); err != nil {
		return err
	}
	for _, rows := range [][][]string{shared, own} {
		slices.SortFunc(rows, slices.Compare)
		if err := cli.WriteSection(w, []string{"SETTING", "NODES", "ORIGIN", "VALUE"}, rows); err != nil {
			return err
		}
	}
	return cli.WriteSection(w, []string{"NODE", "VERSION", "PROBLEM"}, behind)
}

func configHistoryCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("history", "List the versions of the cluster settings", "The cluster keeps the last 50. Secrets are not shown.")
	cmd.Args = cli.NoArgs
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		return cli.CallAndPrint(cmd, r, management.OpListConfigVersions, func(w io.Writer, h *management.ConfigHistory) error {
			return cli.WriteTable(w, []string{"VERSION", "TIME", "BY", "CHANGES"}, cli.RowsOf(h.Versions, func(v *management.ConfigVersion) []string {
				var changes []string
				for _, name := range slices.Sorted(maps.Keys(v.Changed)) {
					changes = append(changes, name+"="+cmp.Or(v.Changed[name], "(default)"))
				}
				if v.Note != "" {
					changes = append(changes, "("+v.Note+")")
				}
				return []string{fmt.Sprint(v.Version), cli.TimeText(v.CreatedAt), v.CreatedBy, strings.Join(changes, " ")}
			}))
		})
	})
	return cmd
}
