package operate

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/internal/install"
	"github.com/floeberg/floeberg/ops/recovery"
)

// ResetInfo is the output after a reset.
type ResetInfo struct {
	DataDir string `json:"data_dir"`
	// Moved is false if the directory had no data to move. KeptIn is then the location of the data from the previous reset, or empty.
	Moved        bool       `json:"moved"`
	KeptIn       string     `json:"kept_in"`
	LastChange   *time.Time `json:"last_change"`
	MayBootstrap bool       `json:"may_bootstrap"`
}

func clusterResetCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "reset",
		Short: "Move a stopped node's data aside, so that the node joins its cluster as a new one",
		Long: `Move a stopped node's data aside, so that the node joins its cluster as a new one. The
command deletes nothing: the log and the state go to the directory before-reset-TIME inside the
data directory. The audit log, the gossip keys and all other files stay. The command is safe
to repeat, also after an interruption. Root runs it as the owner of the directory.

Never reset so many nodes that the cluster loses its quorum, except after "cluster
recover". A reset node only joins a running cluster. To bootstrap a new and empty cluster,
as for "backup restore", reset each of its nodes with --allow-bootstrap.`,
		Example: `  floeberg cluster reset --data-dir /var/lib/floeberg`,
		Args:    cli.NoArgs,
	}
	cli.HideFlags(cmd, "addr", "key", "timeout", "warehouse")
	dirs := cmd.Flags().StringArray("data-dir", nil, "data directory of a stopped node")
	mayBootstrap := cmd.Flags().Bool("allow-bootstrap", false, "let the node bootstrap a new, empty cluster")
	confirm := cli.YesFlag(cmd)
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		if len(*dirs) != 1 || (*dirs)[0] == "" {
			return cli.Usagef("one --data-dir is required (see %s --help)", cmd.CommandPath())
		}
		dir, err := filepath.Abs(usertext.Path((*dirs)[0]))
		if err != nil {
			return fmt.Errorf("data-dir: %w", err)
		}
		info, err := resetFolder(dir, cmd.Root().Version, *mayBootstrap, confirm)
		if err != nil {
			return recoveryError(err)
		}
		return printReset(p, info, cmd.Root().Version)
	})
	return cmd
}

func resetFolder(dir, version string, mayBootstrap bool, confirm func(string) error) (_ *ResetInfo, err error) {
	if err := datadir.SwitchToOwner(dir); err != nil {
		return nil, err
	}
	r, err := datadir.OpenReset(dir, version)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if err := confirm("Move the data in " + dir + " aside?"); err != nil {
		return nil, err
	}
	kept, err := r.Run(mayBootstrap, time.Now())
	info := &ResetInfo{DataDir: dir, Moved: kept != "", KeptIn: kept, MayBootstrap: mayBootstrap}
	if !info.Moved {
		info.KeptIn = datadir.LastReset(dir)
	}
	return info, err
}

// printReset prints the result of a reset. The result includes the last change in the old data, unless that data is too damaged to read.
func printReset(p *cli.Printer, info *ResetInfo, version string) error {
	moved, next := "nothing: the directory has no data", "start the node with --join; it joins a running cluster and does not bootstrap one"
	if info.MayBootstrap {
		next = "start the node; it bootstraps a new cluster, unless it finds a running one"
	}
	next = cmp.Or(new(install.Machine).StepAfterReset(info.DataDir, info.MayBootstrap), next)
	var last, then, undo string
	if info.KeptIn != "" {
		data := "the node's data"
		if _, old, err := recovery.Inspect([]string{info.KeptIn}, version, slog.New(slog.DiscardHandler)); err != nil {
			last = "unknown: floeberg cluster recover --survey --data-dir " + info.KeptIn + " shows why"
		} else {
			info.LastChange = old.LastChange
			last = fmt.Sprintf("%s (entry %d in term %d)", cli.TimeOr(old.LastChange, "unknown"), old.LastIndex, old.LastTerm)
			if old.NodeID != "" {
				data = "the data of " + old.NodeID
			}
		}
		if info.Moved {
			moved = data
		}
		then = "delete the old data when you have seen that the cluster has its last change"
		undo = fmt.Sprintf("stop the node, run this command again, and move the contents of %s into %s", info.KeptIn, info.DataDir)
	}
	return p.Print(info, func(w io.Writer) error {
		return cli.WriteFields(w, []cli.Field{{"moved", moved}, {"kept in", info.KeptIn}, {"last change", last}, {"next", next}, {"then", then}, {"to undo", undo}})
	})
}
