package access

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/timetext"
)

const keyArg = "a key's name or id"

// KeyCommand returns "floeberg key".
func KeyCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("key", "Create, list, update, rotate and revoke API keys", `A key is shown only once, when it is created: the cluster stores its hash. Commands refer
to a key by its name or its id, which are not secret. Its groups and its grants determine its
permissions: a new cluster has policies for the groups admin, writer, reader, auditor and
trusted-engine.`)
	cmd.AddCommand(keyCreateCommand(connect), keyListCommand(connect), keyUpdateCommand(connect), keyRevokeCommand(connect), keyRotateCommand(connect))
	return cmd
}

func keyCreateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME [--group G[,G…]]",
		Short: "Create a key and show it once",
		Example: `  floeberg key create dashboards --group reader
  floeberg key create etl --expires 90d
  floeberg grant write sales --to key:etl`,
		Args: cli.OneArg("a name for the key"),
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringSlice("group", nil, "groups whose permissions it has, comma-separated (default none: it needs a grant)")
	tenant := flags.String("tenant", "", "tenant that the key belongs to (default none)")
	expires := cli.ExpiresFlag(flags, "lifetime such as 90d, or the date or time at which the key expires (default never)")
	force := flags.Bool("force", false, "accept groups whose names look misspelled")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		groups, err := groupsFlag(cmd, "group")
		if err != nil {
			return err
		}
		body := management.CreateKey{Name: args[0], Groups: groups, Force: *force}
		if cmd.Flags().Changed("tenant") {
			body.Tenant = tenant
		}
		if body.ExpiresInSeconds, err = secondsFlag(cmd, "expires", *expires, time.Second); err != nil {
			return err
		}
		return showNewKey(cmd, r, management.OpCreateKey, body)
	})
	return cmd
}

func keyRotateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate KEY",
		Short: "Replace a key by a new one; the old key stays valid for a while",
		Long: `Replace a key by a new one, and show the new key once. It has the same name, groups,
tenant and principal, so grants and policies continue to apply. The old key stays valid for
the time of --overlap, so that clients can switch. A key can be rotated until 30 days after
its expiry. Revoke a leaked key instead.`,
		Args: cli.OneArg(keyArg),
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	overlap := cli.DurationFlag(flags, "overlap", 24*time.Hour, "how long the old key stays valid; 0s ends it immediately")
	expires := cli.ExpiresFlag(flags, "lifetime of the new key, or the date or time at which it expires (default the old key's lifetime)")
	force := flags.Bool("force", false, "rotate even if this shortens the time for which an admin has a key")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if err := refuseSecret(args[0]); err != nil {
			return err
		}
		body := management.RotateKey{Force: *force}
		var err error
		if body.OverlapSeconds, err = secondsFlag(cmd, "overlap", *overlap, 0); err != nil {
			return err
		}
		if body.ExpiresInSeconds, err = secondsFlag(cmd, "expires", *expires, time.Second); err != nil {
			return err
		}
		return showNewKey(cmd, r, management.OpRotateKey.At(args[0]), body)
	})
	return cmd
}

// secondsFlag returns a duration flag in seconds, or nil if the flag is not set.
func secondsFlag(cmd *cobra.Command, name string, d, least time.Duration) (*int64, error) {
	if !cmd.Flags().Changed(name) {
		return nil, nil
	}
	if d < least || d%time.Second != 0 {
		return nil, cli.Usagef("--%s: expected whole seconds from %s on, such as 90d, not %s", name, least, timetext.FormatDuration(d))
	}
	n := int64(d / time.Second)
	return &n, nil
}

// showNewKey requests a key and prints it.
func showNewKey[B any](cmd *cobra.Command, r *cli.Remote, op management.Operation[B, management.NewKey], body B) error {
	k, err := client.Send(cmd.Context(), r.Client, op, body)
	if err != nil {
		return secretLost(err)
	}
	r.Warn(k.Warnings)
	return r.Print(k, func(w io.Writer) error {
		fields := []cli.Field{
			{"id", k.ID}, {"name", k.Name}, {"principal", k.Principal}, {"groups", cli.OrDash(strings.Join(k.Groups, ", "))},
			{"tenant", cli.OrDash(cli.OrEmpty(k.Tenant))}, {"expires", cli.TimeOr(k.ExpiresAt, "never")}, {"key", k.Key},
		}
		if k.Replaces != nil {
			fields = append(fields, cli.Field{"replaces", k.Replaces.ID + ", " + oldKeyText(k.Replaces)})
			if slices.Contains(k.Groups, "admin") {
				fields = append(fields, cli.Field{"next", cli.RenewRecoveryFile})
			}
		}
		if err := cli.WriteFields(w, fields); err != nil {
			return err
		}
		fmt.Fprintln(r.Err, "Store the key now: it is shown only once.")
		return nil
	})
}

// secretLost handles the error of a request for a new key. If the key may have been created despite the error, secretLost adds the advice to
// find and revoke the key.
func secretLost(err error) error {
	var refusal *client.Error
	if errors.As(err, &refusal) && refusal.Status < 500 {
		return err
	}
	return fmt.Errorf("%w (a key may have been created that nobody has: find it with key list, and revoke it)", err)
}

func oldKeyText(k *management.Key) string {
	if k.Status != "rotated" {
		return "which has ended"
	}
	return "which is valid until " + cli.TimeOr(k.ExpiresAt, "never")
}

// refuseSecret returns an error if an argument is a secret key or token instead of a key's id or name. This keeps the secret
// out of URLs and logs.
func refuseSecret(args ...string) error {
	if slices.ContainsFunc(args, authn.IsLoginToken) {
		return cli.Usagef("this is a login token, not a key: to revoke it, run floeberg login URL --key - with it, and then floeberg logout")
	}
	const keyLength = 46 // a name may begin like a key
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "fb_") && len(arg) >= keyLength }) {
		return cli.Usagef("expected a key's name, or its id such as key-0123456789abcdef, not the key itself")
	}
	return nil
}

func keyListCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the keys, the oldest first; expired and revoked keys stay listed for 30 days",
		Args:  cli.NoArgs,
	}
	creator := cmd.Flags().String("created-by", "", "only keys that this key or principal created or rotated, and keys made with those; an id or a name")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		if err := refuseSecret(*creator); err != nil {
			return err
		}
		query := url.Values{}
		if cmd.Flags().Changed("created-by") {
			query.Set("created_by", *creator)
		}
		var warnings []string
		list, err := cli.AllItems(cmd.Context(), r.Client, management.OpListKeys.With(query), func(p *management.KeyList) []management.Key {
			warnings = p.Warnings
			return p.Keys
		})
		if err != nil {
			return err
		}
		for _, k := range list {
			if k.ExpiresSoon {
				warnings = append(warnings, fmt.Sprintf("key %s expires soon: run floeberg key rotate %s", k.Name, k.ID))
			}
		}
		r.Warn(warnings)
		slices.SortStableFunc(list, func(a, b management.Key) int { return a.CreatedAt.Compare(b.CreatedAt) })
		return r.Print(list, func(w io.Writer) error { return writeKeys(w, list) })
	})
	return cmd
}

func writeKeys(w io.Writer, list []management.Key) error {
	header := []string{"ID", "NAME", "GROUPS", "TENANT", "STATUS", "CREATED", "EXPIRES", "LAST USED", "PRINCIPAL", "CREATED BY"}
	return cli.WriteTable(w, header, cli.RowsOf(list, func(k *management.Key) []string {
		creator := cli.OrDash(cmp.Or(k.CreatedWith, cli.OrEmpty(k.CreatedBy)))
		if k.CreatedByName != nil {
			creator = *k.CreatedByName + " (" + creator + ")"
		}
		return []string{
			k.ID, k.Name, cli.OrDash(strings.Join(k.Groups, ",")), cli.OrDash(cli.OrEmpty(k.Tenant)), k.Status,
			cli.TimeText(k.CreatedAt), cli.TimeOr(k.ExpiresAt, "never"), cli.TimeOr(k.LastUsedAt, "-"), k.Principal, creator,
		}
	}))
}

func keyRevokeCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "revoke KEY",
		Short: "Revoke a key and its older keys permanently, on all nodes",
		Long: `Revoke a key permanently, on all nodes. This also revokes the older keys that it has replaced.
A name stands for the current key and all older ones. To end only the old key after a rotation,
give the old key's id.`,
		Args: cli.OneArg(keyArg),
	}
	force := cmd.Flags().Bool("force", false, "revoke even if no admin has a key afterwards")
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if err := refuseSecret(args[0]); err != nil {
			return err
		}
		if err := confirm(fmt.Sprintf("Revoke the key %s and its older keys permanently?", args[0])); err != nil {
			return err
		}
		op := management.OpRevokeKey.At(args[0])
		if *force {
			op = op.With(url.Values{"force": {"true"}})
		}
		return cli.CallAndPrint(cmd, r, op, func(w io.Writer, k *management.Key) error { return writeKeys(w, []management.Key{*k}) })
	})
	return cmd
}
