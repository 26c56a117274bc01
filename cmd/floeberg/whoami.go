package main

import (
	"cmp"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
)

// authentications describes the methods of authentication.
var authentications = map[string]string{
	"none": "none: authentication is off", "key": "API key", "token": "token for an API key",
	"oidc": "token of an identity provider", "certificate": "client certificate",
}

func whoamiCommand() *cobra.Command {
	cmd, connect := remoteCommand("whoami", "Show your principal, its groups and the warehouses that it may connect to",
		`The command needs no permission. To request access, give the line "grant to" to an owner or an admin.`)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
		query := url.Values{"warehouses": {"true"}, "warehouse": {cmd.Flag("warehouse").Value.String()}}
		var me management.Caller
		if err := r.Get(cmd.Context(), whoamiPath, query, &me); err != nil {
			return err
		}
		return r.print(me, func(w io.Writer) error {
			return writeFields(w, []field{
				{"id", me.ID}, {"name", orDash(me.Name)}, {"groups", orDash(strings.Join(me.Groups, ", "))}, {"tenant", orDash(me.Tenant)},
				{"authentication", cmp.Or(authentications[me.Authentication], me.Authentication)},
				{"warehouses", orDash(strings.Join(me.Warehouses, ", "))}, {"grant to", me.Holder},
			})
		})
	})
	return cmd
}
