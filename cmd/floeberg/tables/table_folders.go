package tables

import (
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

func tableFoldersCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "folders NAMESPACE.TABLE",
		Aliases: []string{"directories"},
		Short:   "List the directories in which a table has files, add one, or release one",
		Long: `List the directories in which a table has files: its location, the paths in its properties,
its earlier locations and paths, and the added ones.

Add a directory if the table has files there, as after add_files: "table verify" lists them.
Clients of the table then get access to all files in it. The catalog deletes none of them.

Release an earlier or added directory when the table no longer needs any file in it. The files stay,
and another table may then use the directory and read them.`,
		Args: cli.OneArg("a table"),
	}
	release := cmd.Flags().String("release", "", "release this earlier or added directory")
	add := cmd.Flags().StringArray("add", nil, "add this directory; can be repeated")
	cmd.MarkFlagsMutuallyExclusive("add", "release")
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		if _, err := r.Warehouse(cmd.Context()); err != nil { // a wrong warehouse must fail before the confirmation prompt
			return err
		}
		if cmd.Flags().Changed("release") {
			if err := confirm(fmt.Sprintf("Release %s? Clients of %s then lose access to the files in it.", *release, name)); err != nil {
				return err
			}
			if _, err := client.Call(cmd.Context(), r.Client, management.OpReleaseFolder.Of(name).With(url.Values{"location": {usertext.LocalLocation(*release)}})); err != nil {
				return err
			}
		}
		if len(*add) > 0 {
			for i, folder := range *add {
				(*add)[i] = usertext.LocalLocation(folder)
			}
			if err := r.AddFolders(cmd.Context(), name, *add); err != nil {
				return err
			}
		}
		list, err := client.Call(cmd.Context(), r.Client, management.OpListFolders.Of(name))
		if err != nil {
			return err
		}
		return r.Print(list, func(w io.Writer) error { return writeFolders(w, list.Folders) })
	})
	return cmd
}

func writeFolders(w io.Writer, folders []management.Folder) error {
	rows := make([][]string, len(folders))
	for i, f := range folders {
		use, access := "earlier", "this table"
		switch {
		case f.Current:
			use = "current"
		case f.Added:
			use = "added"
		}
		switch {
		case f.Outside:
			access = "none: outside of the warehouse"
		case f.Shared:
			access = "none: shared"
		}
		rows[i] = []string{f.Location, use, access}
	}
	return cli.WriteTable(w, []string{"DIRECTORY", "USE", "ACCESS"}, rows)
}

func writeOutsideFolders(w io.Writer, folders []management.OutsideFolder) error {
	return cli.WriteSection(w, []string{"OUTSIDE DIRECTORY", "FILES", "OBSTACLE"}, cli.RowsOf(folders, func(f *management.OutsideFolder) []string {
		return []string{f.Location, strconv.FormatInt(f.Files, 10), cli.OrDash(f.Obstacle)}
	}))
}

func outsideLocations(folders []management.OutsideFolder) (locations []string) {
	for _, f := range folders {
		locations = append(locations, f.Location)
	}
	return locations
}

// fixForOutside returns advice on how to add the directories of a table's outside files to the table.
func fixForOutside(cmd *cobra.Command, name client.Name, folders []management.OutsideFolder) string {
	var steps []string
	var add string
	for _, f := range folders {
		if f.OutsideWarehouse && steps == nil {
			steps = []string{"let the warehouse include their directories (floeberg warehouse update --allow-locations)"}
		}
		if f.Obstacle == "" || f.OutsideWarehouse {
			add += " --add " + usertext.ShellWord(f.Location)
		}
	}
	if add == "" {
		return "their directories can't be added, so rewrite the files with a client that has its own keys"
	}
	if flag := cmd.Flag("warehouse"); flag != nil && flag.Changed {
		add += " --warehouse " + usertext.ShellWord(flag.Value.String())
	}
	return strings.Join(append(steps, "run floeberg table folders "+usertext.ShellWord(name.String())+add), ", then ")
}
