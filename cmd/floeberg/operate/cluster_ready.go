package operate

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func clusterReadyCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "ready",
		Short: "Check that a node is ready for requests",
		Long: `Check that a node is ready for requests. The exit code is 1 if it is not. No key is needed.
A new node passes only once it votes, unless it is a non-voter by its settings or was demoted.
If --addr has no scheme, the port defaults to 8181, and HTTPS is used if the node serves it.`,
		Args: cli.NoArgs,
		RunE: cli.Connected(withNodeAddress(connect.WithTimeout("5s")), func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			var ready struct {
				Status string `json:"status"`
			}
			if err := r.Get(cmd.Context(), "/ready", url.Values{"vote": {"required"}}, &ready); err != nil {
				return err
			}
			return r.Print(ready, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, ready.Status)
				return err
			})
		}),
	}
}

// withNodeAddress wraps connect. If an address in --addr has no scheme, the wrapper adds http:// or https://, depending on whether the node
// uses TLS. If such an address has no port either, the wrapper adds 8181.
func withNodeAddress(connect cli.Connect) cli.Connect {
	return func(cmd *cobra.Command) (*cli.Remote, error) {
		flag := cmd.Flag("addr").Value
		addresses := strings.Split(flag.String(), ",")
		for i, address := range addresses {
			addresses[i] = nodeURL(cmd.Context(), strings.TrimSpace(address))
		}
		if err := flag.Set(strings.Join(addresses, ",")); err != nil {
			return nil, err
		}
		return connect(cmd)
	}
}

func nodeURL(ctx context.Context, address string) string {
	u, err := url.Parse("//" + address)
	if err != nil || address == "" || u.Host != address {
		return address
	}
	address = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "8181"))
	// This connection only detects whether the node uses TLS, so it need not verify the certificate. The actual request verifies it.
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 2 * time.Second}, Config: &tls.Config{InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return "http://" + address
	}
	defer conn.Close()
	return "https://" + address
}
