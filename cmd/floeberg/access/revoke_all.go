package access

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// withRevokeAll adds --all to the command revoke.
func withRevokeAll(cmd *cobra.Command, connect cli.Connect) *cobra.Command {
	all := cmd.Flags().Bool("all", false, "revoke the holder's grants in all warehouses, and a user's tokens")
	checkOne, revokeOne := cmd.Args, cmd.RunE
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case !*all:
			return checkOne(cmd, args)
		case len(args) > 0 || cmd.Flags().Changed("kind") || cmd.Flags().Changed("warehouse"):
			return cli.Usagef("--all covers all levels, names and warehouses: write only floeberg revoke --all --from HOLDER")
		case !cmd.Flags().Changed("from"):
			return cli.AsUsage(errors.New("--from is missing: write " + holderUsage))
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *all {
			return cli.Connected(connect, revokeAll)(cmd, args)
		}
		return revokeOne(cmd, args)
	}
	return cmd
}

func revokeAll(cmd *cobra.Command, r *cli.Remote, _ []string) error {
	holders, failed := cmd.Flags().GetStringArray("from")
	if len(holders) == 0 { // the flag library drops a single empty value
		return cli.AsUsage(errors.New("--from is empty: write " + holderUsage))
	}
	var done []management.Revocation
	for _, holder := range holders {
		one, err := client.Send(cmd.Context(), r.Client, management.OpRevokeAll, management.RevokeAll{Holder: holder})
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		r.Warn(one.Warnings)
		switch {
		case one.NeverSignedIn:
			failed = errors.Join(failed, fmt.Errorf("found no sign-in of %s, so no login has ended: if the user has signed in, "+
				"find the principal's id with floeberg audit list -o json, and repeat this with user:ID", cli.Printable(holder)))
		case one.Unknown:
			failed = errors.Join(failed, fmt.Errorf("found no grants of %s: check the spelling with floeberg grants", cli.Printable(holder)))
		}
		if !one.Unknown {
			done = append(done, *one)
		}
	}
	if len(done) == 0 {
		return failed
	}
	return errors.Join(failed, r.Print(done, func(w io.Writer) error { return writeRevocations(w, done) }))
}

func writeRevocations(w io.Writer, done []management.Revocation) error {
	var lines []string
	for _, one := range done {
		for _, g := range one.Grants {
			on := grantPlaceText(g.On)
			if len(g.On.Path) > 0 {
				on += " in warehouse " + g.On.Warehouse
			}
			lines = append(lines, fmt.Sprintf("revoked %s on %s from %s", g.Level, on, g.Holder))
		}
		if len(one.Grants) == 0 {
			lines = append(lines, "found no grants of "+one.Holder.String())
		}
		if one.TokensRevoked {
			lines = append(lines, "revoked all tokens of "+one.Holder.String())
		}
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(w, cli.Printable(line)); err != nil {
			return err
		}
	}
	return nil
}
