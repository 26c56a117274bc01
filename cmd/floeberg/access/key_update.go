package access

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func keyUpdateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update KEY --group G[,G…]",
		Short: "Change the groups of a key, on all nodes",
		Long: `Change the groups of a key, on all nodes. The key keeps its secret and its grants. The change
also applies to its tokens, and to the other key in the overlap of a rotation.`,
		Args: cli.OneArg(keyArg),
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringSlice("group", nil, "groups that replace the present ones, comma-separated or repeated")
	flags.StringSlice("add-group", nil, "groups to add to the present ones")
	flags.StringSlice("remove-group", nil, "groups to remove")
	force := flags.Bool("force", false, "continue even if a group looks misspelled, or if no admin has a key afterwards")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		groups, errGroups := groupsFlag(cmd, "group")
		add, errAdd := groupsFlag(cmd, "add-group")
		remove, errRemove := groupsFlag(cmd, "remove-group")
		if err := cmp.Or(refuseSecret(args[0]), errGroups, errAdd, errRemove); err != nil {
			return err
		}
		if (groups == nil) == (add == nil && remove == nil) {
			return cli.Usagef("expected either --group, or --add-group and --remove-group")
		}
		body := management.UpdateKey{Groups: groups, AddGroups: add, RemoveGroups: remove, Force: *force}
		k, err := client.Send(cmd.Context(), r.Client, management.OpUpdateKey.At(args[0]), body)
		if err != nil {
			return err
		}
		r.Warn(k.Warnings)
		return r.Print(k, func(w io.Writer) error { return writeKeys(w, []management.Key{k.Key}) })
	})
	return cmd
}

// groupsFlag returns the groups of a flag, or nil if it is not set. An empty value is an error: most often it is an
// unset shell variable.
func groupsFlag(cmd *cobra.Command, name string) (groups []string, _ error) {
	given, err := cmd.Flags().GetStringSlice(name)
	if err != nil {
		return nil, err
	}
	if len(given) == 0 && cmd.Flags().Changed(name) {
		return nil, cli.Usagef("--%s: expected the name of a group (see %s --help)", name, cmd.CommandPath())
	}
	for _, group := range given {
		groups = append(groups, strings.TrimSpace(group))
	}
	return groups, nil
}
