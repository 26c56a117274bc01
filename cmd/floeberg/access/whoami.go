package access

import (
	"cmp"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// authentications describes the methods of authentication.
var authentications = map[string]string{
	"none": "none: authentication is off", "key": "API key", "token": "token for an API key",
	"oidc": "token of an identity provider", "certificate": "client certificate",
}

// WhoamiCommand returns "floeberg whoami".
func WhoamiCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("whoami", "Show your principal, its groups and the warehouses that it may connect to",
		`The command needs no permission. To request access, give the line "grant to" to an owner or an admin.`)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		query := url.Values{"warehouses": {"true"}, "warehouse": {cmd.Flag("warehouse").Value.String()}}
		me, err := client.Call(cmd.Context(), r.Client, management.OpWhoami.With(query))
		if err != nil {
			return err
		}
		authentication := cmp.Or(authentications[me.Authentication], me.Authentication)
		if me.KeyExpiresAt != nil {
			authentication += ", which expires at " + cli.TimeText(*me.KeyExpiresAt)
		}
		return r.Print(me, func(w io.Writer) error {
			return cli.WriteFields(w, []cli.Field{
				{"id", me.ID}, {"name", cli.OrDash(me.Name)}, {"groups", cli.OrDash(strings.Join(me.Groups, ", "))}, {"tenant", cli.OrDash(me.Tenant)},
				{"authentication", authentication},
				{"warehouses", cli.OrDash(strings.Join(me.Warehouses, ", "))}, {"grant to", me.Holder},
			})
		})
	})
	return cmd
}
