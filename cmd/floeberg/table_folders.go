package main

import (
	"fmt"
	"io"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

func tableFoldersCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "folders NAMESPACE.TABLE",
		Short: "List the folders in which a table has files, or release an earlier one",
		Long: `List the folders in which a table has files: its location, the paths in its properties,
and its earlier locations and paths. Release an earlier folder when the table no longer needs
any file in it. The files stay, and another table may then use the folder and read them.`,
		Args: oneArg("a table"),
	}
	release := cmd.Flags().String("release", "", "release this earlier folder")
	confirm := yesFlag(cmd)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		name, err := entryArg(args[0])
		if err != nil {
			return err
		}
		path, err := r.tablePath(cmd.Context(), name)
		if err != nil {
			return err
		}
		path += "/folders"
		if cmd.Flags().Changed("release") {
			if err := confirm(fmt.Sprintf("Release %s? Clients of %s then lose access to the files in it.", *release, name)); err != nil {
				return err
			}
			if err := r.Delete(cmd.Context(), path+"?"+url.Values{"location": {usertext.LocalLocation(*release)}}.Encode()); err != nil {
				return err
			}
		}
		var list management.Folders
		if err := r.Get(cmd.Context(), path, nil, &list); err != nil {
			return err
		}
		return r.print(list, func(w io.Writer) error { return writeFolders(w, list.Folders) })
	})
	return cmd
}

func writeFolders(w io.Writer, folders []management.Folder) error {
	rows := make([][]string, len(folders))
	for i, f := range folders {
		use, access := "earlier", "this table"
		if f.Current {
			use = "current"
		}
		switch {
		case f.Outside:
			access = "none: outside of the warehouse"
		case f.Shared:
			access = "none: shared"
		}
		rows[i] = []string{f.Location, use, access}
	}
	return writeTable(w, []string{"FOLDER", "USE", "ACCESS"}, rows)
}
