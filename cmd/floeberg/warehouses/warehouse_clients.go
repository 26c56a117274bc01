package warehouses

import (
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// changeClientSettings adds --client-default and --client-override to the update of a warehouse.
func changeClientSettings(cmd *cobra.Command, r *cli.Remote, name string, given *warehouseFlags, body *management.UpdateWarehouse) (warnings []string, _ error) {
	var current management.Warehouse
	for _, flag := range []struct {
		name    string
		words   []string
		current *map[string]string
		next    **map[string]string
	}{
		{"client-default", *given.defaults, &current.ClientDefaults, &body.ClientDefaults},
		{"client-override", *given.overrides, &current.ClientOverrides, &body.ClientOverrides},
	} {
		change, err := cli.KeyChanges("setting", flag.words)
		if err != nil {
			return nil, fmt.Errorf("--%s: %w", flag.name, err)
		}
		if len(change) == 0 {
			continue
		}
		next := map[string]string{}
		for key, value := range change {
			if value != nil {
				next[key] = *value
			}
		}
		onlyRemoves := len(next) == 0
		if current.Name == "" {
			if found, err := client.Call(cmd.Context(), r.Client, management.OpShowWarehouse.In(name)); err == nil {
				current = *found
			} else if onlyRemoves {
				return nil, err
			}
		}
		for _, key := range slices.Sorted(maps.Keys(*flag.current)) {
			switch _, named := change[key]; {
			case named:
			case onlyRemoves:
				next[key] = (*flag.current)[key]
			default:
				warnings = append(warnings, fmt.Sprintf("--%s has replaced all earlier ones; to keep %s=%s, give it too", flag.name, key, (*flag.current)[key]))
			}
		}
		if onlyRemoves { // otherwise a setting that was added meanwhile would be lost
			body.ExpectedGeneration = &current.Generation
		}
		*flag.next = &next
	}
	return warnings, nil
}
