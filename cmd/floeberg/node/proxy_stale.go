package node

import (
	"fmt"
	"io"
	"time"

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
		lastChange, err := (proxy.Machine{}).EnableStaleReads(cmd.Context(), cfg)
		if err != nil {
			return err
		}
		text := fmt.Sprintf("Stale reads are on.\nLast change on this node: %s\n%s", cli.TimeOr(lastChange, "unknown"), staleReadsEffects)
		if err := printStaleReads(p, staleReadsInfo{On: true, LastChange: lastChange}, text); err != nil {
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
		return printStaleReads(p, staleReadsInfo{}, "Stale reads are off.")
	})
	return cmd
}

type staleReadsInfo struct {
	On         bool       `json:"stale_reads"`
	LastChange *time.Time `json:"last_change,omitempty"`
}

func printStaleReads(p *cli.Printer, info staleReadsInfo, text string) error {
	return p.Print(info, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, text)
		return err
	})
}
