package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/inherit"
)

// propertiesCommand returns the command that changes the properties of a namespace or a table.
func propertiesCommand(connect connect, kind client.Kind, argument, example string) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "update " + argument + " --property KEY=VALUE",
		Short:   fmt.Sprintf("Set or remove properties of a %s; the others stay", kind),
		Example: fmt.Sprintf("  floeberg %s update %s --property comment='Sales in Europe' --property owner-", kind, example),
		Args:    oneArg("a " + string(kind)),
	}
	given := cmd.Flags().StringArray("property", nil, "KEY=VALUE sets a property, KEY- removes it; may be repeated")
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		name, err := objectArg(kind, args[0])
		if err != nil {
			return err
		}
		change, err := keyChanges("property", *given)
		if err != nil {
			return err
		}
		if len(change) == 0 {
			return usagef("expected --property KEY=VALUE; to see the properties, use: %s", commandOn(cmd, string(kind)+" show", name))
		}
		if err := r.ChangeProperties(cmd.Context(), kind, name, "", change); err != nil {
			return err
		}
		properties, err := r.Properties(cmd.Context(), kind, name)
		if err != nil {
			return fmt.Errorf("the properties were changed, but can't be shown: %w", err)
		}
		r.warn(inherit.UnknownWarnings(properties))
		return r.print(map[string]any{"properties": properties}, func(w io.Writer) error {
			return writeTable(w, propertyHeader, propertyRows(properties))
		})
	})
	return cmd
}
