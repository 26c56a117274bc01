package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// droppedFlag adds --dropped to a command that lists objects.
func droppedFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("dropped", false, "list the dropped ones that can be undropped, at any depth")
}

func listDropped(ctx context.Context, r *remote, kind client.Kind, below client.Name) error {
	list, err := r.dropped(ctx, kind, below)
	if err != nil {
		return err
	}
	slices.SortStableFunc(list, func(a, b management.Dropped) int {
		return cmp.Or(slices.Compare(a.Path, b.Path), b.DroppedAt.Compare(a.DroppedAt))
	})
	rows := rowsOf(list, func(d *management.Dropped) []string {
		until := timeText(d.Until) + map[string]string{"waiting": ", then purged", "held": ", purge on hold"}[d.Purge]
		if d.WaitsForBackups {
			until += " once no backup needs it"
		}
		return []string{client.Name(d.Path).String(), timeText(d.DroppedAt), d.By.String(), until, d.ID}
	})
	return r.print(list, func(w io.Writer) error {
		return writeTable(w, []string{strings.ToUpper(string(kind)), "DROPPED", "BY", "KEPT UNTIL", "ID"}, rows)
	})
}

// objectArg parses the name of a namespace, a table or a view.
func objectArg(kind client.Kind, text string) (client.Name, error) {
	if kind == client.KindNamespace {
		return nameArg(text)
	}
	return entryArg(text)
}

// undropCommand returns the command that brings a namespace, a table or a view back.
func undropCommand(connect connect, kind client.Kind, use string) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: fmt.Sprintf("Bring the newest dropped %s of a name back", kind), Args: oneArg("a " + string(kind))}
	req := management.Undrop{Kind: string(kind)}
	as := cmd.Flags().String("as", "", "give it this name")
	cmd.Flags().StringVar(&req.ID, "id", "", "undrop the one with this id, from list --dropped, or with this UUID")
	var recursive bool
	var below recursion
	since := new(time.Time)
	switch kind {
	case client.KindTable:
		cmd.Flags().BoolVar(&req.Force, "force", false, "also if its files are missing, or its directory has a newer metadata file")
	case client.KindNamespace:
		cmd.Flags().BoolVarP(&recursive, "recursive", "r", false, "also bring back the namespaces, tables and views below it")
		since = momentFlag(cmd.Flags(), "since", "with --recursive: only the drops since this time or age, such as 10m, with or without a purge")
		cmd.Flags().BoolVar(&below.dryRun, "dry-run", false, "with --recursive: only list what would come back")
		below.confirm = askAtTerminal(cmd)
		cmd.Long = `Bring the newest dropped namespace of a name back. --recursive first lists what comes back, and
asks at a terminal. A table that waits for its purge comes back only if it was dropped
together with the namespace, or with --since.`
	}
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) (err error) {
		if req.Path, err = objectArg(kind, args[0]); err != nil {
			return err
		}
		if *as != "" {
			if req.As, err = objectArg(kind, *as); err != nil {
				return err
			}
		}
		if !recursive && (!since.IsZero() || below.dryRun) {
			return usagef("--since and --dry-run need --recursive")
		}
		below.since = *since
		u := undropping{remote: r, back: []undropped{}}
		if recursive {
			err = u.all(cmd.Context(), req, below)
		} else {
			err = u.one(cmd.Context(), req)
		}
		if err != nil && len(u.back) == 0 {
			return err
		}
		return errors.Join(err, r.print(u.back, func(w io.Writer) error {
			return writeRows(w, rowsOf(u.back, func(b *undropped) []string { return []string{b.Kind + " " + b.Path.String() + " is back"} }))
		}))
	})
	return cmd
}

// undropped is an object that has come back, in the form of --output json.
type undropped struct {
	Kind string      `json:"kind"`
	Path client.Name `json:"path"`
}

type undropping struct {
	*remote
	back []undropped
}

func (u *undropping) one(ctx context.Context, req management.Undrop) error {
	path, err := u.WarehousePath(ctx, "/undrop")
	if err == nil {
		err = u.Post(ctx, path, req, nil)
	}
	if err == nil && req.As != nil && req.Kind != string(client.KindNamespace) {
		u.warn(renameWarnings(ctx, u.remote, req.Path, req.As, true))
	}
	if req.As == nil {
		req.As = req.Path
	}
	if err == nil {
		u.back = append(u.back, undropped{req.Kind, req.As})
	}
	return err
}

// newlyDropped returns the dropped object of a name that an earlier list lacks, or an empty one.
func newlyDropped(ctx context.Context, r *remote, kind client.Kind, name client.Name, before []management.Dropped) management.Dropped {
	after, _ := r.dropped(ctx, kind, name) // the drop was made in any case
	for _, d := range after {
		if slices.Equal(d.Path, name) && !slices.ContainsFunc(before, func(old management.Dropped) bool { return old.ID == d.ID }) {
			return d
		}
	}
	return management.Dropped{}
}
