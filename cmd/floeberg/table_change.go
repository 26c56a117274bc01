package main

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// registerTimeout allows the node to read a large metadata file.
const registerTimeout = "5m30s"

func tableRegisterCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "register NAMESPACE.TABLE METADATA-LOCATION",
		Short: "Create a table from its metadata file, which is not copied",
		Args:  exactArgs(2, "a table and the location of its metadata file"),
	}
	overwrite := cmd.Flags().Bool("overwrite", false, "replace a table with this name; its files stay")
	cmd.RunE = connected(connect.withTimeout(registerTimeout), func(cmd *cobra.Command, r *remote, args []string) error {
		name, err := entryArg(args[0])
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
		return r.print(table, func(w io.Writer) error { return writeTableInfo(w, name, table) })
	})
	return cmd
}

func renameCommand(connect connect, kind client.Kind) *cobra.Command {
	return &cobra.Command{
		Use:   "rename NAMESPACE." + strings.ToUpper(string(kind)) + " NAMESPACE.NEW",
		Short: "Rename a " + string(kind) + " or move it to another namespace; its files stay in place",
		Args:  exactArgs(2, "a "+string(kind)+" and its new name"),
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
			var names [2]client.Name
			var ids [2]entryInfo
			for i, arg := range args {
				var err error
				if names[i], err = entryArg(arg); err != nil {
					return err
				}
				ids[i].Namespace, ids[i].Name = names[i].Split()
			}
			warnings := renameWarnings(cmd.Context(), r, names[0], names[1], false)
			if err := r.Rename(cmd.Context(), kind, names[0], names[1]); err != nil {
				return err
			}
			r.warn(warnings)
			return r.print(ids[1], func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "renamed %s %s to %s\n", kind, names[0], names[1])
				return err
			})
		}),
	}
}

// dropCommand returns the command that drops a namespace, a table or a view.
func dropCommand(connect connect, kind client.Kind, use, short string) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Args: oneArg("a " + string(kind))}
	var purge, now, force bool
	var id string
	if kind == client.KindTable {
		cmd.Flags().BoolVar(&purge, "purge", false, "also delete its files, in the background (see task list), after the warehouse's --purge-delay")
		cmd.Flags().BoolVar(&now, "now", false, "with --purge: without the delay; the table may be dropped already")
		cmd.Flags().BoolVar(&force, "force", false, "with --now: also if the table was imported, or another catalog has committed to it")
		cmd.Flags().StringVar(&id, "id", "", "with --now: purge the dropped table with this id, from list --dropped")
	}
	confirm := yesFlag(cmd)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		name, err := objectArg(kind, args[0])
		switch {
		case err != nil:
			return err
		case force && !now:
			return usagef("--force needs --purge and --now")
		case now && !purge, cmd.Flags().Changed("id") && (!now || id == ""):
			return usagef("--now needs --purge, and --id needs both and a value")
		}
		question := fmt.Sprintf("Drop the %s %s", kind, name)
		if purge {
			question += " and delete its files permanently (data files stay if gc.enabled is false)"
		}
		if force {
			question += ", even if another catalog still uses them"
		}
		if err := confirm(question + "?"); err != nil {
			return err
		}
		ctx := cmd.Context()
		before, errBefore := r.dropped(ctx, kind, name)
		endsDeadline := kind == client.KindTable && !now && errBefore == nil && hasErasureDeadline(ctx, r, name)
		if now {
			err = purgeNow(ctx, r, management.PurgeNow{Path: name, ID: id, Force: force})
		} else {
			err = r.Drop(ctx, kind, name, purge)
		}
		if err != nil {
			return err
		}
		var kept management.Dropped
		if errBefore == nil { // other catalogs have no such list
			kept = newlyDropped(ctx, r, kind, name, before)
		}
		if endsDeadline && kept.ID != "" {
			fmt.Fprintf(r.err, "the erasure deadline no longer applies; to delete the files now: floeberg table drop %s --purge --now --id %s\n", shellWord(name.String()), kept.ID)
		}
		return r.print(struct {
			Dropped client.Name `json:"dropped"`
			Hold    string      `json:"hold,omitempty"`
		}{name, kept.Hold}, func(w io.Writer) error {
			_, err := fmt.Fprintf(w, "dropped %s %s\n", kind, name)
			if kept.Hold != "" {
				fmt.Fprintln(r.err, "its purge is on hold: "+printable(kept.Hold))
			} else if kept.Purge == "waiting" && kept.Until.Equal(kept.DroppedAt) {
				fmt.Fprintln(r.err, "its purge waits until the object store can be listed")
			} else if kept.ID != "" {
				fmt.Fprintf(r.err, "until %s it comes back with: floeberg %s undrop %s\n", timeText(kept.Until), kind, shellWord(name.String()))
			}
			if !purge && kept.Purge == "waiting" {
				fmt.Fprintln(r.err, "then its files are deleted, because of the property floeberg.purge-on-drop")
			}
			return err
		})
	})
	return cmd
}

func hasErasureDeadline(ctx context.Context, r *remote, name client.Name) bool {
	found, _ := effectiveProperties(ctx, r.Client, name) // A damaged table can still be dropped.
	return found.Erasure != nil && found.Erasure.WithinSeconds > 0
}

func purgeNow(ctx context.Context, r *remote, req management.PurgeNow) error {
	path, err := r.WarehousePath(ctx, "/purge")
	if err != nil {
		return err
	}
	return r.Post(ctx, path, req, nil)
}

// renameWarnings describes the effect of a rename on grants, masks and filters. Older nodes and other catalogs have no grants.
func renameWarnings(ctx context.Context, r *remote, from, to client.Name, dropped bool) []string {
	var preview management.RenamePreview
	query := url.Values{"path": {pathParam(from)}, "to": {pathParam(to)}}
	if dropped {
		query.Set("dropped", "true")
	}
	path, err := r.WarehousePath(ctx, "/grants/rename")
	if err == nil {
		err = r.Get(ctx, path, query, &preview)
	}
	if err != nil {
		return nil
	}
	return preview.Warnings
}
