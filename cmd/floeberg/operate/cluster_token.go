package operate

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/install/join"
)

func clusterTokenCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Create a join token, and print the command for a new machine",
		Long: `Create a join token, and print the command for a new machine. A token admits any number of
machines until it expires. It gives access to all secrets of the cluster, so only admins can create one.`,
		Args: cli.NoArgs,
	}
	ttl := cli.DurationFlag(cmd.Flags(), "ttl", management.DefaultJoinTTL, "lifetime of the token, at most 7d")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		if *ttl < time.Second || *ttl > management.MaxJoinTTL {
			return cli.Usagef("--ttl: expected a duration from 1s to 7d")
		}
		made, err := r.CreateJoinToken(cmd.Context(), *ttl)
		if err != nil {
			return err
		}
		r.Warn(made.Warnings)
		return r.Print(made, func(w io.Writer) error {
			fmt.Fprintf(cmd.ErrOrStderr(), "Token %s expires at %s. Keep it secret. Run as root on each new machine:\n", made.ID, cli.TimeText(made.Expires))
			_, err := fmt.Fprintln(w, "floeberg join", made.Token)
			return err
		})
	})
	cmd.AddCommand(&cobra.Command{
		Use: "list", Short: "List the valid join tokens, without their secrets", Args: cli.NoArgs, RunE: cli.Connected(connect, listJoinTokens),
	}, &cobra.Command{
		Use: "revoke ID", Short: "Revoke a join token; machines that have joined stay", Args: cli.OneArg("a token's id"), RunE: cli.Connected(connect, revokeJoinToken),
	})
	return cmd
}

func listJoinTokens(cmd *cobra.Command, r *cli.Remote, _ []string) error {
	list, err := client.Call(cmd.Context(), r.Client, management.OpListJoinTokens)
	if err != nil {
		return err
	}
	return r.Print(list.Tokens, func(w io.Writer) error {
		return cli.WriteTable(w, []string{"ID", "CREATED", "BY", "EXPIRES"}, cli.RowsOf(list.Tokens, func(t *management.JoinToken) []string {
			return []string{t.ID, cli.TimeText(t.CreatedAt), t.CreatedBy, cli.TimeText(t.ExpiresAt)}
		}))
	})
}

// revokeJoinToken revokes a join token, given either its id or the whole token. It sends only the id, because proxies log
// request paths.
func revokeJoinToken(cmd *cobra.Command, r *cli.Remote, args []string) error {
	id := strings.TrimSpace(args[0])
	if token, err := join.Parse(id); err == nil {
		id = token.ID()
	}
	if !management.JoinTokenID.MatchString(id) {
		return cli.AsUsage(errors.New(`expected a whole token, or an id from "floeberg cluster token list"`))
	}
	if _, err := client.Call(cmd.Context(), r.Client, management.OpRevokeJoinToken.At(id)); err != nil {
		return err
	}
	return r.Print(map[string]string{"revoked": id}, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, "revoked join token", id)
		return err
	})
}
