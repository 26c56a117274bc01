package access

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

const (
	holderUsage = "group:NAME, key:NAME or user:NAME"
	kindUsage   = "namespace, table or view; needed only if a namespace and a table have the same name"
)

// GrantCommand returns "floeberg grant".
func GrantCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("grant read|write|own [NAME] --to HOLDER", "Give a group, a key or a user permissions on a namespace, table or view",
		`A grant on a namespace covers all below it; without NAME it covers the warehouse.

  read    list and load, and read files
  write   also create, change, rename and drop
  own     also grant, label, maintain and undrop

The holder can connect and find the object, and sees no other objects beside it. A grant stays
with the name when the object is dropped, replaced or renamed. A forbid policy overrides it.

  floeberg grant read sales.eu --to group:analysts
  floeberg grant own hr --to user:ann@example.com`)
	return changeGrantCommand(cmd, connect, management.OpGrant, "to", "granted")
}

// RevokeCommand returns "floeberg revoke".
func RevokeCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("revoke read|write|own [NAME] --from HOLDER", "Revoke a grant, on all nodes at once",
		`It warns if the holder keeps access by another grant, a group, or a policy. At a terminal, it
asks before it revokes the last owner of a namespace. To revoke an API key, use
floeberg key revoke.

When someone leaves, --all revokes the user's grants in all warehouses and all tokens issued
so far. Disable the account at the identity provider first.

  floeberg revoke read sales.eu --from group:analysts
  floeberg revoke --all --from user:ann@example.com`)
	return withRevokeAll(changeGrantCommand(cmd, connect, management.OpRevokeGrant, "from", "revoked"), connect)
}

func changeGrantCommand(cmd *cobra.Command, connect cli.Connect, op management.Operation[management.ChangeGrant, management.GrantChange], holderFlag, done string) *cobra.Command {
	var holders []string
	var req management.ChangeGrant
	cmd.Flags().StringArrayVar(&holders, holderFlag, nil, holderUsage+"; can be repeated")
	cli.CompleteFlag(cmd, holderFlag, cli.HolderNames)
	cmd.Flags().StringVar(&req.Kind, "kind", "", kindUsage)
	var confirm func(string) error
	if op.Declaration.ID == management.OpRevokeGrant.Declaration.ID {
		confirm = cli.AskAtTerminal(cmd)
	}
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if err := cli.ExactArgs(min(max(len(args), 1), 2), "a level, and a name or none for the whole warehouse")(cmd, args); err != nil {
			return err
		}
		if authz.Level(args[0]).Rank() < 0 {
			return cli.Usagef("the level must be read, write or own, not %q (see %s --help)", args[0], cmd.CommandPath())
		}
		if len(holders) == 0 {
			return cli.Usagef("--%s is missing: write %s", holderFlag, holderUsage)
		}
		return nil
	}
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) (err error) {
		if req.Level = args[0]; len(args) > 1 {
			if req.Path, err = cli.NameArg(args[1]); err != nil {
				return err
			}
		}
		warehouse, err := r.Warehouse(cmd.Context())
		if err != nil {
			return err
		}
		changes, failed := []management.GrantChange{}, error(nil)
		for _, req.Holder = range holders {
			if confirm != nil {
				if err := confirmLastOwner(cmd, r, warehouse, req, confirm); err != nil {
					failed = errors.Join(failed, err)
					continue
				}
			}
			change, err := client.Send(cmd.Context(), r.Client, op.In(warehouse), req)
			if err != nil {
				failed = errors.Join(failed, err)
				continue
			}
			changes = append(changes, *change)
			r.Warn(change.Warnings)
		}
		if len(changes) == 0 {
			return failed
		}
		return errors.Join(failed, r.Print(changes, func(w io.Writer) error { return writeGrantChanges(w, changes, done, holderFlag) }))
	})
	return cmd
}

func confirmLastOwner(cmd *cobra.Command, r *cli.Remote, warehouse string, req management.ChangeGrant, confirm func(string) error) error {
	warning := r.LastOwnerWarning(cmd.Context(), warehouse, req)
	if warning == "" {
		return nil
	}
	r.Warn([]string{warning})
	return confirm("Revoke it anyway?")
}

func writeGrantChanges(w io.Writer, changes []management.GrantChange, done, preposition string) error {
	for _, c := range changes {
		line := fmt.Sprintf("%s %s on %s %s %s", done, c.Level, grantPlaceText(c.On), preposition, c.Holder)
		if c.Unchanged {
			line = fmt.Sprintf("%s already has %s on %s", c.Holder, c.Level, grantPlaceText(c.On))
		}
		if _, err := fmt.Fprintln(w, cli.Printable(line)); err != nil {
			return err
		}
	}
	return nil
}

func grantPlaceText(p management.GrantPlace) string {
	if len(p.Path) == 0 {
		return "warehouse " + p.Warehouse
	}
	return p.Kind + " " + client.Name(p.Path).String()
}

// GrantsCommand returns "floeberg grants".
func GrantsCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("grants [NAME]", "List the grants that apply to a namespace, table or view",
		`The list has the grants on NAME, above it and below it; without NAME, all of the warehouse.
If you don't own NAME, it has only your own. Owners also get a table of everyone with access,
including through built-in groups and policies. --output json has only the grants.`)
	cmd.Args = cli.AtMostOneArg
	holder := cmd.Flags().String("to", "", "only those of this holder: "+holderUsage)
	cli.CompleteFlag(cmd, "to", cli.HolderNames)
	kind := cmd.Flags().String("kind", "", kindUsage)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		query := url.Values{}
		if len(args) > 0 {
			name, err := cli.NameArg(args[0])
			if err != nil {
				return err
			}
			query.Set("path", cli.PathParam(name))
		}
		for param, value := range map[string]string{"holder": *holder, "kind": *kind} {
			if value != "" {
				query.Set(param, value)
			}
		}
		var last management.GrantList
		err := cli.PrintPages(cmd, r, management.OpListGrants.With(query), func(page *management.GrantList) []management.Grant {
			last = *page
			return page.Grants
		}, []string{"HOLDER", "LEVEL", "ON", "GRANTED BY", "AT", "HOLDER'S ID"}, grantRow)
		if r.Warn(last.Warnings); last.OnlyOwn {
			fmt.Fprintln(r.Err, "these are only your own grants; an owner sees all of them")
		} else if err == nil && *holder == "" && r.Format != cli.OutputJSON {
			return printAccess(cmd, r, args, *kind)
		}
		return err
	})
	return cmd
}

func grantRow(g *management.Grant) []string {
	on, id := grantPlaceText(g.On), "-"
	if g.Missing {
		on += " (does not exist now)"
	}
	if g.Holder.KeyName != "" || (g.Holder.Name != "" && !strings.HasPrefix(g.Holder.ID, authz.NamePrefix)) {
		id = g.Holder.ID
	}
	holder := g.Holder.String()
	if g.Tenant != "" {
		holder += " of tenant " + g.Tenant
	}
	if g.Ended {
		holder += " (has ended)"
	}
	return []string{holder, g.Level, on, g.By.String(), cli.TimeText(g.CreatedAt), id}
}
