package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install"
)

// moveResult is the output of config move.
type moveResult struct {
	Moved  []string `json:"moved"`
	Copies []string `json:"copies"`
	// Left lists the nodes that still set cluster settings locally, and the nodes that don't respond.
	Left []string `json:"left"`
}

func configMoveCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("move", "Move this machine's settings from its files into the cluster",
		`Run it as root and as admin, on one machine after the other. It stores the settings that can
belong to the cluster, removes their lines from floeberg.toml and environment in /etc/floeberg,
and restarts the node. Then "floeberg config set" can change them. It is safe to run again.`)
	cmd.Args = cli.NoArgs
	cmd.RunE = cli.Connected(connect.WithTimeout(changeTimeout), func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		machine, lock, err := install.Local(r.Err)
		if err != nil {
			return err
		}
		defer lock.Close()
		result, err := moveSettings(cmd.Context(), r, machine)
		if err != nil {
			return err
		}
		next := "if you have a recovery file, renew it: floeberg cluster recovery-file --out FILE"
		if len(result.Left) > 0 {
			next = "run floeberg config move on the machines of " + strings.Join(result.Left, ", ")
		}
		return r.Print(result, func(w io.Writer) error {
			moved := "nothing: this machine's files have no cluster settings"
			if len(result.Moved) > 0 {
				moved = strings.Join(result.Moved, ", ")
			}
			return cli.WriteFields(w, []cli.Field{{"moved", moved}, {"old files", strings.Join(result.Copies, ", ")}, {"next", next}})
		})
	})
	return cmd
}

func moveSettings(ctx context.Context, r *cli.Remote, machine *install.Machine) (*moveResult, error) {
	cfg, values, err := machine.MovableSettings()
	if err != nil {
		return nil, err
	}
	state, err := client.Call(ctx, r.Client, management.OpShowConfig)
	if err != nil {
		return nil, err
	}
	if !responds(state, cfg.NodeID) {
		return nil, fmt.Errorf("this machine's node %s is no running member of the cluster: start it, and check the address that you call", cfg.NodeID)
	}
	result := &moveResult{Moved: append([]string{}, slices.Sorted(maps.Keys(values))...), Copies: []string{}, Left: nodesToMove(state)}
	if len(values) == 0 && !slices.Contains(result.Left, cfg.NodeID) { // otherwise an earlier run may have ended before the restart
		return result, nil
	}
	status, err := client.Call(ctx, r.Client, management.OpShowCluster)
	if err != nil {
		return nil, err
	}
	if status.FailureTolerance == 0 && slices.ContainsFunc(state.Nodes, func(n management.NodeConfig) bool { return !n.Responds }) {
		return nil, errors.New("a node is down, so a restart of this one would stop the cluster: see floeberg cluster status")
	}
	set := maps.Clone(values)
	if maps.DeleteFunc(set, func(_, value string) bool { return value == "" }); len(set) > 0 {
		changed, err := client.Send(ctx, r.Client, management.OpChangeConfig, management.ConfigChange{Set: set})
		if err != nil {
			return nil, err
		}
		r.Warn(changed.Warnings)
		if _, err := awaitSettings(ctx, r.Client, changed.Version); err != nil {
			return nil, err
		}
	}
	copies, err := machine.RemoveSettings(values)
	if result.Copies = append(result.Copies, copies...); err != nil {
		return nil, err
	}
	for _, s := range config.Settings() {
		if s.File && values[s.Name] != "" {
			r.Warn([]string{fmt.Sprintf("the node no longer reads the file of %s: from now on, renew it with floeberg config set %[1]s=@FILE, also in scripts", s.Name)})
		}
	}
	fmt.Fprintln(r.Err, "restarting the node")
	if err := machine.Proxy.Systemctl(ctx, "restart", "floeberg"); err != nil {
		return nil, err
	}
	if state, err = awaitReturn(ctx, r.Client, cfg.NodeID, status.FailureTolerance); err != nil {
		return nil, err
	}
	if result.Left = nodesToMove(state); slices.Contains(result.Left, cfg.NodeID) {
		return nil, errors.New("the node still has cluster settings of its own, from outside /etc/floeberg: floeberg config show names them; remove them from the service's unit, and restart it")
	}
	return result, nil
}

func responds(state *management.ConfigState, id string) bool {
	return slices.ContainsFunc(state.Nodes, func(n management.NodeConfig) bool { return n.Node == id && n.Responds })
}

// nodesToMove returns the nodes that set cluster settings locally, or that don't respond. It ignores the settings that a read replica may override.
func nodesToMove(state *management.ConfigState) []string {
	ids := []string{}
	for _, n := range state.Nodes {
		if !n.Responds || slices.ContainsFunc(n.Settings, func(v management.ConfigValue) bool {
			s, err := config.ClusterSetting(v.Name)
			return err == nil && v.Origin != config.OriginCluster && !s.VotersOnly
		}) {
			ids = append(ids, n.Node)
		}
	}
	return ids
}

// awaitReturn waits until a restarted node responds, and the cluster's failure tolerance is high enough to restart the next node.
func awaitReturn(ctx context.Context, c *client.Client, id string, tolerance int) (*management.ConfigState, error) {
	ctx, cancel := context.WithTimeout(ctx, rolloutTimeout)
	defer cancel()
	for backoff.Sleep(ctx, time.Second) {
		state, errState := client.Call(ctx, c, management.OpShowConfig)
		status, errStatus := client.Call(ctx, c, management.OpShowCluster)
		if errState == nil && errStatus == nil && responds(state, id) && status.FailureTolerance >= tolerance {
			return state, nil
		}
	}
	return nil, errors.New("the node has not returned: see journalctl -u floeberg; the files from before are in /etc/floeberg, and end in " + install.MovedSuffix)
}
