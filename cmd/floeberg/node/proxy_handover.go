package node

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

func handOverCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "hand-over",
		Short: "Let requests finish, and give up the virtual IP",
		Long: `If this machine holds the virtual IP, let new connections wait for the next holder, and stop
keepalived half a second later. systemd runs this command whenever it stops keepalived, so use
systemctl stop keepalived instead. It sets the sysctl net.ipv4.ip_dynaddr, so that clients on this
machine also reach the next holder.`,
		Args: cli.NoArgs,
	}
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		handedOver, err := proxy.Machine{}.HandOver(cmd.Context())
		if err != nil {
			return err
		}
		return p.Print(map[string]bool{"handed_over": handedOver}, func(w io.Writer) error {
			text := "This machine does not hold the virtual IP."
			if handedOver {
				text = "This machine has given up the virtual IP."
			}
			_, err := fmt.Fprintln(w, text)
			return err
		})
	})
	return cmd
}
