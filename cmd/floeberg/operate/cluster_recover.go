package operate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/ops/recovery"
)

// Inspection is the output of --survey.
type Inspection struct {
	// Best is the data directory with the most entries: the one to recover from.
	Best    string                 `json:"best"`
	Folders []*recovery.FolderInfo `json:"folders"`
}

// RecoveryInfo is the output after a recovery.
type RecoveryInfo struct {
	DataDir    string          `json:"data_dir"`
	NodeID     string          `json:"node_id"`
	ClusterID  string          `json:"cluster_id"`
	LastIndex  uint64          `json:"last_index"`
	LastTerm   uint64          `json:"last_term"`
	LastChange *time.Time      `json:"last_change"`
	Members    []recovery.Peer `json:"members"`
	KeptIn     string          `json:"kept_in"`
	LeftToDo   []string        `json:"left_to_do"`
}

func clusterRecoverCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Bootstrap the cluster again from one node's data, after a permanent loss of quorum",
		Long: `Bootstrap the cluster again from one node's data, after a permanent loss of quorum.
This is the last resort: changes that only the lost nodes had are lost. The command works
on the data directory of a stopped node, and keeps a copy of the old data. Root runs it as the
owner of the directory. --survey only reads, and needs room for a copy of the log in $TMPDIR.

  floeberg cluster recover --survey --data-dir /mnt/node2 --data-dir /mnt/node3
  floeberg cluster recover --data-dir /var/lib/floeberg [--peers peers.json]

Recover the node with the most entries, and let the others join it after "cluster
reset". Without --peers, that node is the only member at first. The file of --peers is a
JSON list:

  [{"id":"node3","address":"10.0.0.3:8182","non_voter":false}]`,
		Args: cli.NoArgs,
	}
	cli.HideFlags(cmd, "addr", "key", "timeout", "warehouse")
	flags := cmd.Flags()
	dirs := flags.StringArray("data-dir", nil, "data directory of a stopped node; may be repeated with --survey")
	peers := flags.String("peers", "", "file with the members of the recovered cluster (default only this node)")
	nodeID := flags.String("node-id", "", "id of the node, if its data directory does not contain it")
	inspect := flags.Bool("survey", false, "show which directory has the most entries, and recover nothing")
	force := flags.Bool("force", false, "recover even if the old cluster still has a quorum")
	confirm := cli.YesFlag(cmd)
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		logger := slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), &slog.HandlerOptions{Level: slog.LevelWarn}))
		for i, dir := range *dirs {
			(*dirs)[i] = usertext.Path(dir)
		}
		switch {
		case len(*dirs) == 0:
			return cli.Usagef("--data-dir is required (see %s --help)", cmd.CommandPath())
		case *inspect:
			return inspectDirectories(p, *dirs, cmd.Root().Version, logger)
		case len(*dirs) > 1:
			return cli.Usagef("expected one --data-dir: find the directory with the most entries with --survey, recover that node, and let the others join it")
		}
		opts := recovery.Options{DataDir: (*dirs)[0], NodeID: *nodeID, Version: cmd.Root().Version, Logger: logger}
		if *peers != "" {
			var err error
			if opts.Peers, err = recovery.ReadPeers(*peers); err != nil {
				return recoveryError(err)
			}
		}
		return recoverCluster(cmd.Context(), p, opts, *force, confirm)
	})
	return cmd
}

// recoveryError turns errors about the input into usage errors.
func recoveryError(err error) error {
	for _, asked := range []error{recovery.ErrPeers, recovery.ErrRefused, datadir.ErrOtherNode, recovery.ErrOtherCluster, datadir.ErrNoDataFolder} {
		if errors.Is(err, asked) {
			return cli.AsUsage(err)
		}
	}
	return err
}

func inspectDirectories(p *cli.Printer, dirs []string, version string, logger *slog.Logger) error {
	all, best, err := recovery.Inspect(dirs, version, logger)
	if err != nil {
		return recoveryError(err)
	}
	rows := cli.RowsOf(all, func(folder **recovery.FolderInfo) []string {
		r, mark := *folder, ""
		if r == best && len(all) > 1 {
			mark = "has the most entries"
		}
		return []string{
			r.DataDir, r.NodeID, strconv.FormatUint(r.LastTerm, 10), strconv.FormatUint(r.LastIndex, 10), cli.TimeOr(r.LastChange, "unknown"),
			strconv.FormatUint(r.SnapshotIndex, 10), strconv.FormatUint(r.AppliedIndex, 10), peerNames(r.Members), r.ClusterID, mark,
		}
	})
	return p.Print(Inspection{Best: best.DataDir, Folders: all}, func(w io.Writer) error {
		return cli.WriteTable(w, []string{"DIRECTORY", "NODE", "LAST TERM", "LAST ENTRY", "LAST CHANGE", "RAFT SNAPSHOT", "APPLIED", "MEMBERS", "CLUSTER", ""}, rows)
	})
}

func recoverCluster(ctx context.Context, p *cli.Printer, opts recovery.Options, force bool, confirm func(string) error) (err error) {
	if err := datadir.SwitchToOwner(opts.DataDir); err != nil {
		return err
	}
	r, err := recovery.Open(opts)
	if err != nil {
		return recoveryError(err)
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if !force {
		if err := r.CheckMajority(ctx); err != nil {
			return recoveryError(err)
		}
	}
	if err := explain(p.Err, r); err != nil {
		return err
	}
	if err := confirm("Bootstrap the cluster again from this data?"); err != nil {
		return err
	}
	kept, err := r.Run(ctx, func(format string, args ...any) { fmt.Fprintf(p.Err, format+"\n", args...) })
	if err != nil {
		return err
	}
	was := r.Folder
	info := RecoveryInfo{
		DataDir: was.DataDir, NodeID: was.NodeID, ClusterID: was.ClusterID, LastIndex: was.LastIndex, LastTerm: was.LastTerm,
		LastChange: was.LastChange, Members: r.Peers, KeptIn: kept, LeftToDo: r.LeftToDo,
	}
	return p.Print(info, func(w io.Writer) error {
		err := cli.WriteFields(w, []cli.Field{
			{"recovered", fmt.Sprintf("entry %d in term %d", was.LastIndex, was.LastTerm)},
			{"members", peerNames(r.Peers)},
			{"kept in", kept},
			{"next", "start " + was.NodeID + " as before"},
			{"to undo", fmt.Sprintf("stop the node, move the raft and state directories out of %s, and put those from %s in their place; this drops all changes since the recovery", was.DataDir, kept)},
		})
		return errors.Join(err, WriteLeftToDo(w, r.LeftToDo))
	})
}

// WriteLeftToDo prints the steps that remain for the operator after a recovery or a restore.
func WriteLeftToDo(w io.Writer, steps []string) error {
	return cli.WriteSection(w, []string{"LEFT TO DO"}, cli.RowsOf(steps, func(step *string) []string { return []string{*step} }))
}

// explain prints a description of the recovery, and says which changes the recovery discards.
func explain(w io.Writer, r *recovery.Recovery) error {
	was := r.Folder
	err := cli.WriteFields(w, []cli.Field{
		{"data directory", was.DataDir},
		{"node", was.NodeID},
		{"cluster", was.ClusterID},
		{"last entry", fmt.Sprintf("%d in term %d", was.LastIndex, was.LastTerm)},
		{"last change", cli.TimeOr(was.LastChange, "unknown") + " (replicated time)"},
		{"members until now", peerNames(was.Members)},
		{"members from now on", peerNames(r.Peers)},
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "\nEntries after %d are lost. The last change in this directory is from %s.\n",
		was.LastIndex, cli.TimeOr(was.LastChange, "unknown"))
	fmt.Fprintln(w, "All entries in the directory are kept, also the last ones, which may never have been acknowledged.")
	var empty []string
	for _, p := range slices.Concat(was.Members, r.Peers) {
		if p.ID != was.NodeID && !slices.Contains(empty, p.ID) {
			empty = append(empty, p.ID)
		}
	}
	if len(empty) > 0 {
		fmt.Fprintf(w, "Never start %s with old data again. Move that data aside with floeberg cluster reset. Keep it if it has an entry after %d or a higher last term.\n", strings.Join(empty, ", "), was.LastIndex)
	}
	return nil
}

func peerNames(peers []recovery.Peer) string {
	names := make([]string, len(peers))
	for i, p := range peers {
		names[i] = p.ID + " " + p.Address
		if p.NonVoter {
			names[i] += " (nonvoter)"
		}
	}
	return strings.Join(names, ", ")
}
