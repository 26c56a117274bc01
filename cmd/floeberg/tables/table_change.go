package tables

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// RegisterTimeout is the timeout for registering a table. It is long, because the node may have to read a large
// metadata file.
const RegisterTimeout = "5m30s"

func tableRegisterCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "register NAMESPACE.TABLE METADATA-LOCATION",
		Short: "Create a table from its metadata file, which is not copied",
		Args:  cli.ExactArgs(2, "a table and the location of its metadata file"),
	}
	overwrite := cmd.Flags().Bool("overwrite", false, "replace a table with this name; its files stay")
	cmd.RunE = cli.Connected(connect.WithTimeout(RegisterTimeout), func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		if err := r.Register(cmd.Context(), client.KindTable, name, usertext.LocalLocation(args[1]), *overwrite); err != nil {
			return err
		}
		table, err := loadShownTable(r.Client, cmd.Context(), name)
		if err != nil {
			return err
		}
		return r.Print(table, func(w io.Writer) error { return writeTableInfo(w, name, table) })
	})
	return cmd
}

func renameCommand(connect cli.Connect, kind client.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rename NAMESPACE." + strings.ToUpper(string(kind)) + " NAMESPACE.NEW",
		Short: "Rename a " + string(kind) + " or move it to another namespace; its files stay in place",
		Args:  cli.ExactArgs(2, "a "+string(kind)+" and its new name"),
	}
	confirm := cli.AskAtTerminal(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		var names [2]client.Name
		var ids [2]EntryInfo
		for i, arg := range args {
			var err error
			if names[i], err = cli.EntryArg(arg); err != nil {
				return err
			}
			ids[i].Namespace, ids[i].Name = names[i].Split()
		}
		preview := previewRename(cmd.Context(), r, names[0], names[1], false)
		if len(preview.Lifted) > 0 {
			lifted := cli.Printable(strings.Join(preview.Lifted, ". Also, "))
			if err := confirm(fmt.Sprintf("After the rename, %s.\nRename %s anyway?", lifted, names[0])); err != nil {
				return err
			}
		}
		if err := r.Rename(cmd.Context(), kind, names[0], names[1]); err != nil {
			return err
		}
		r.Warn(preview.Warnings)
		return r.Print(ids[1], func(w io.Writer) error {
			_, err := fmt.Fprintf(w, "renamed %s %s to %s\n", kind, names[0], names[1])
			return err
		})
	})
	return cmd
}

// dropCommand returns the command that drops a namespace, a table or a view.
func dropCommand(connect cli.Connect, kind client.Kind, use, short string) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Args: cli.OneArg("a " + string(kind))}
	var purge, now, force, recursive bool
	var id string
	if kind == client.KindTable {
		cmd.Flags().BoolVar(&purge, "purge", false, "also delete its files, in the background (see task list), after the warehouse's --purge-delay")
		cmd.Flags().BoolVar(&now, "now", false, "with --purge: without the delay; the table may be dropped already")
		cmd.Flags().BoolVar(&force, "force", false, "with --now: also if the table waits for its adoption, or another catalog has committed to it")
		cmd.Flags().StringVar(&id, "id", "", "with --now: purge the dropped table with this id, from list --dropped")
	}
	if kind == client.KindNamespace {
		cmd.Long = recursiveDropHelp
		cmd.Flags().BoolVarP(&recursive, "recursive", "r", false, "also drop the tables, views and namespaces below it; needs --warehouse")
		cmd.Flags().BoolVar(&purge, "purge", false, "with --recursive: also delete the tables' files, after the warehouse's --purge-delay")
	}
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := objectArg(kind, args[0])
		switch {
		case err != nil:
			return err
		case recursive:
			return dropRecursively(cmd, r, name, purge, confirm)
		case purge && kind == client.KindNamespace:
			return cli.Usagef("--purge needs --recursive")
		case force && !now:
			return cli.Usagef("--force needs --purge and --now")
		case now && !purge, cmd.Flags().Changed("id") && (!now || id == ""):
			return cli.Usagef("--now needs --purge, and --id needs both and a value")
		}
		ctx := cmd.Context()
		var found management.EffectiveProperties
		if kind == client.KindTable && id == "" {
			found, _ = effectiveProperties(ctx, r.Client, name) // A damaged table can still be dropped.
		}
		prompt := fmt.Sprintf("Drop the %s %s", kind, name)
		if id != "" {
			prompt = fmt.Sprintf("End the dropped table %s with the id %s", name, cli.Printable(id))
		}
		prompt += filesOnDrop(&found, purge)
		if force {
			prompt += ", even if another catalog still uses them"
		}
		if err := confirm(prompt + "?"); err != nil {
			return err
		}
		before, errBefore := r.Dropped(ctx, kind, name)
		hasDeadline := !now && errBefore == nil && found.Erasure != nil && found.Erasure.WithinSeconds > 0
		if now {
			_, err = client.Send(ctx, r.Client, management.OpPurgeNow, management.PurgeNow{Path: name, ID: id, Force: force})
		} else {
			err = r.Drop(ctx, kind, name, purge)
		}
		if err != nil {
			return err
		}
		var kept management.Dropped
		if errBefore == nil { // other catalogs can't list dropped objects
			kept = newlyDropped(ctx, r, kind, name, before)
		}
		if hasDeadline && kept.ID != "" && kept.Purge != "waiting" {
			fmt.Fprintf(r.Err, "only a purge can meet the erasure deadline; to delete the files now: %s --purge --now --id %s\n", cli.CommandOn(cmd, "table drop", name), kept.ID)
		}
		if purge && kept.ID == "" && errBefore == nil {
			kept = newlyHeld(ctx, r, name)
		}
		return r.Print(struct {
			Dropped client.Name `json:"dropped"`
			Hold    string      `json:"hold,omitempty"`
		}{name, kept.Hold}, func(w io.Writer) error {
			_, err := fmt.Fprintf(w, "dropped %s %s\n", kind, name)
			if kept.Hold != "" {
				fmt.Fprintln(r.Err, "its purge is on hold: "+cli.Printable(kept.Hold))
			} else if kept.Purge == "waiting" && kept.Until.Equal(kept.DroppedAt) {
				fmt.Fprintln(r.Err, "its purge waits until the object store can be listed")
			} else if kept.ID != "" {
				fmt.Fprintf(r.Err, "until %s it comes back with: %s\n", cli.TimeText(kept.Until), cli.CommandOn(cmd, string(kind)+" undrop", name))
			}
			if !purge && kept.Purge == "waiting" {
				fmt.Fprintln(r.Err, "then its files are deleted, because of its erasure deadline or the property floeberg.purge-on-drop")
			}
			return err
		})
	})
	return cmd
}

// filesOnDrop returns the part of the question before a drop that is about the table's files. The properties are empty if they are
// unknown, as for a dropped table.
func filesOnDrop(table *management.EffectiveProperties, purge bool) string {
	switch {
	case table.Clone != nil && purge:
		return ", which is a clone, and delete its own files permanently (its source does not change)"
	case table.Clone != nil:
		return ", which is a clone (its source keeps the cloned files while the clone can be undropped)"
	case !purge:
		return ""
	case table.Properties == nil:
		return " and delete its files permanently (data files stay if gc.enabled is false, except a clone's own)"
	}
	return " and delete its files permanently (data files stay if gc.enabled is false)"
}

// previewRename describes the effect of a rename on grants, labels, masks and filters. It returns an empty preview if the request
// fails, because other catalogs have no grants.
func previewRename(ctx context.Context, r *cli.Remote, from, to client.Name, dropped bool) *management.RenamePreview {
	query := url.Values{"path": {cli.PathParam(from)}, "to": {cli.PathParam(to)}}
	if dropped {
		query.Set("dropped", "true")
	}
	preview, err := client.Call(ctx, r.Client, management.OpPreviewRename.With(query))
	if err != nil {
		return &management.RenamePreview{}
	}
	return preview
}
