package operate

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// BundleInfo describes the archive in --output json.
type BundleInfo struct {
	File    string          `json:"file"`
	Files   int             `json:"files"`
	Missing []bundleMissing `json:"missing"`
}

type bundleMissing struct {
	Node   string `json:"node"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

func debugBundleCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bundle",
		Short: "Write diagnostics of all nodes into one archive, without secrets",
		Long: `Write diagnostics of all nodes into one archive, without secrets: version, settings,
cluster, metrics, the last log lines, goroutine and heap profiles, and the names and sizes
of the files in the data directory. The log lines can contain names of namespaces, tables and
principals. missing.txt lists what could not be collected.

As root on an installed machine, it adds that machine's journal: the node's log from before a
crash, and the logs of HAProxy and keepalived, with the addresses of clients. If no node
responds, the archive has only the journal, and the exit code is 1.`,
		Args: cli.NoArgs,
	}
	file := cmd.Flags().String("out", "", "file to create (default floeberg-debug-TIME.tar.gz); an existing file is not overwritten")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		bundle, errNodes := client.Call(cmd.Context(), r.Client, management.OpGatherSupport)
		journal := localJournal(cmd.Context())
		if errNodes != nil {
			if len(journal.Files) == 0 {
				return errNodes
			}
			nodes := management.NodeSupport{Node: "all", Missing: []management.MissingSupport{{Reason: errNodes.Error()}}}
			bundle = &management.SupportBundle{GatheredAt: time.Now(), Nodes: []management.NodeSupport{nodes}}
			errNodes = fmt.Errorf("the archive has only this machine's journal: %w", errNodes)
		}
		if len(journal.Files) > 0 && len(bundle.Nodes) > 1 {
			r.Warn([]string{"the archive has the journal of this machine only: if another machine had the problem, run the command there too"})
		}
		bundle.Nodes = append(bundle.Nodes, journal)
		info := BundleInfo{File: usertext.Path(*file), Missing: []bundleMissing{}}
		if info.File == "" {
			info.File = "floeberg-debug-" + bundle.GatheredAt.UTC().Format("20060102T150405Z") + ".tar.gz"
		}
		if err := writeBundle(&info, bundle); err != nil {
			return err
		}
		err := r.Print(info, func(w io.Writer) error {
			fmt.Fprintf(w, "%s: %d files\n", info.File, info.Files)
			return cli.WriteSection(w, []string{"NODE", "MISSING", "REASON"}, cli.RowsOf(info.Missing, func(m *bundleMissing) []string {
				return []string{m.Node, cli.OrDash(m.Name), m.Reason}
			}))
		})
		return errors.Join(err, errNodes)
	})
	return cmd
}

// writeBundle writes the archive, and removes it if that fails.
func writeBundle(info *BundleInfo, bundle *management.SupportBundle) error {
	out, err := os.OpenFile(info.File, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("%s already exists: choose another file with --out, or move it away", info.File)
	case err != nil:
		return err
	}
	packed := gzip.NewWriter(out)
	archive := tar.NewWriter(packed)
	add := func(name string, data []byte) {
		if err == nil {
			err = archive.WriteHeader(&tar.Header{Name: path.Join("floeberg-debug", name), Mode: 0o600, Size: int64(len(data)), ModTime: bundle.GatheredAt.Truncate(time.Second)})
		}
		if err == nil {
			_, err = archive.Write(data)
			info.Files++
		}
	}
	var missing strings.Builder
	for _, n := range bundle.Nodes {
		for _, f := range n.Files {
			// The names come from a node, so strip any path elements that could escape from the archive's directory.
			add(path.Join(path.Base(path.Clean("/"+n.Node)), path.Base(path.Clean("/"+f.Name))), f.Data)
		}
		for _, m := range n.Missing {
			info.Missing = append(info.Missing, bundleMissing{Node: n.Node, Name: m.Name, Reason: m.Reason})
			fmt.Fprintf(&missing, "%s %s: %s\n", n.Node, cli.OrDash(m.Name), m.Reason)
		}
	}
	add("missing.txt", []byte(missing.String()))
	if err = errors.Join(err, archive.Close(), packed.Close(), out.Close()); err != nil {
		return errors.Join(fmt.Errorf("writing %s: %w", info.File, err), os.Remove(info.File))
	}
	return nil
}

// DebugCommand returns "floeberg debug".
func DebugCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("debug", "Collect diagnostics", "")
	cmd.AddCommand(debugBundleCommand(connect))
	return cmd
}
