package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/install"
)

// problemTimeout is how long init ignores a node's errors in applying the cluster settings. The end of a restore causes such
// errors briefly.
const problemTimeout = 15 * time.Second

// awaitFirstSettings waits until the node has merged its local copy of the cluster settings into the replicated state, and has applied the
// merged settings. The local values override any restored settings.
func awaitFirstSettings(ctx context.Context, r *cli.Remote, in *install.Installation) error {
	for began := time.Now(); time.Since(began) < rolloutTimeout && backoff.Sleep(ctx, rolloutPoll); {
		state, err := client.Call(ctx, r.Client, management.OpShowConfig)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(state.Nodes, func(n management.NodeConfig) bool { return n.Node == in.Node.ID })
		if i < 0 {
			continue
		}
		switch n := state.Nodes[i]; {
		case n.Current:
			return reportReplaced(ctx, r, in)
		case n.Problem == "" || time.Since(began) < problemTimeout:
		case n.CannotDecrypt: // the decryption key may be lost permanently, and the tables don't need it
			r.Warn([]string{"the restored cluster settings, such as single sign-on and the company's certificate, are not in effect: " + n.Problem})
			return nil
		default:
			return fmt.Errorf("the node can't run with the cluster settings: %s; correct its file and restart it, or run: . %s && floeberg config unset KEY", n.Problem, install.AdminFile)
		}
	}
	return fmt.Errorf("node %s has not applied the cluster settings: see journalctl -u floeberg", in.Node.ID)
}

// reportReplaced prints the restored settings that were overridden by the recovery file or a flag.
func reportReplaced(ctx context.Context, r *cli.Remote, in *install.Installation) error {
	if in.Kind != install.Restore {
		return nil
	}
	history, err := client.Call(ctx, r.Client, management.OpListConfigVersions)
	if err != nil {
		return err
	}
	if all := history.Versions; len(all) > 1 && all[0].CreatedBy == in.Node.ID && len(all[0].Changed) > 0 {
		r.Warn([]string{fmt.Sprintf("the recovery file or a flag has replaced these restored settings: %s; if the restored values are newer, run floeberg config rollback %d",
			strings.Join(slices.Sorted(maps.Keys(all[0].Changed)), ", "), all[1].Version)})
	}
	return nil
}
