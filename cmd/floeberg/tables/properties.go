package tables

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/inherit"
)

// propertiesCommand returns the command that changes the properties of a namespace or a table.
func propertiesCommand(connect cli.Connect, kind client.Kind, argument, example string) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "update " + argument + " --property KEY=VALUE",
		Short:   fmt.Sprintf("Set or remove properties of a %s; the others stay", kind),
		Example: fmt.Sprintf("  floeberg %s update %s --property comment='Sales in Europe' --property owner-", kind, example),
		Args:    cli.OneArg("a " + string(kind)),
	}
	given := cmd.Flags().StringArray("property", nil, "KEY=VALUE sets a property, KEY- removes it; may be repeated")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := objectArg(kind, args[0])
		if err != nil {
			return err
		}
		change, err := cli.KeyChanges("property", *given)
		if err != nil {
			return err
		}
		if len(change) == 0 {
			return cli.Usagef("expected --property KEY=VALUE; to see the properties, use: %s", cli.CommandOn(cmd, string(kind)+" show", name))
		}
		if err := r.ChangeProperties(cmd.Context(), kind, name, "", change); err != nil {
			return err
		}
		properties, err := r.Properties(cmd.Context(), kind, name)
		if err != nil {
			return fmt.Errorf("the properties were changed, but can't be shown: %w", err)
		}
		r.Warn(inherit.UnknownWarnings(properties))
		return r.Print(map[string]any{"properties": properties}, func(w io.Writer) error {
			return cli.WriteTable(w, cli.PropertyHeader, cli.PropertyRows(properties))
		})
	})
	return cmd
}
