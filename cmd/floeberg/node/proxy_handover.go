package node

import (
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

func handOverCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "hand-over KEEPALIVED_PID",
		Short: "Give up the virtual IP without cutting a request",
		Long: `If this machine holds the virtual IP, let new connections wait for the next holder, and stop
keepalived half a second later. systemd runs this command whenever it stops keepalived, so use
systemctl stop keepalived instead.`,
		Args: cli.OneArg("the process ID of keepalived"),
	}
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, args []string) error {
		pid, err := strconv.ParseInt(args[0], 10, 32)
		if err != nil || pid <= 1 {
			return fmt.Errorf("expected the process ID of keepalived, not %q: run systemctl stop keepalived", args[0])
		}
		handedOver, err := proxy.Machine{}.HandOver(cmd.Context(), int(pid))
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
