package node

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

const staleReadsEffects = `Clients see the catalog as of this node's last contact with a quorum.
Later commits, revocations, masks and row filters are missing.
Commits, remote signing, the console and a shared Trino stay unavailable.
If the other machines are only cut off from this one, two machines now hold the virtual IP.
Stale reads end when a quorum is back, or when HAProxy reloads or restarts.`

func staleReadsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "stale-reads", Short: "Serve reads from this machine while the cluster has no quorum", Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(staleReadsOnCommand(), staleReadsOffCommand())
	return cmd
}

func staleReadsOnCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "on",
		Short: "Take the virtual IP, and serve reads from this machine's node",
		Long:  "Take the virtual IP, and serve reads from this machine's node. It needs root.\n\n" + staleReadsEffects,
		Args:  cli.NoArgs,
	}
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		cfg, err := loadProxyConfig()
		if err != nil {
			return err
		}
		if err := (proxy.Machine{}).EnableStaleReads(cmd.Context(), cfg); err != nil {
			return err
		}
		if err := printStaleReads(p, true, "Stale reads are on.\n"+staleReadsEffects); err != nil {
			return err
		}
		return proxy.AwaitVirtualIP(cmd.Context(), cfg)
	})
	return cmd
}

func staleReadsOffCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "off", Short: "Stop serving stale reads from this machine", Args: cli.NoArgs}
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		if err := (proxy.Machine{}).DisableStaleReads(cmd.Context()); err != nil {
			return err
		}
		return printStaleReads(p, false, "Stale reads are off.")
	})
	return cmd
}

func printStaleReads(p *cli.Printer, on bool, text string) error {
	return p.Print(map[string]bool{"stale_reads": on}, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, text)
		return err
	})
}
