package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/wording"
)

const recursiveDropHelp = `Drop an empty namespace. --recursive first drops its tables, views and nested namespaces, one by
one. It needs --warehouse, shows their numbers and asks. It prints the command that takes the
drop back; after --purge, that works only within the warehouse's purge delay.

  floeberg namespace drop pr42_raw --recursive --purge --warehouse dev`

// recursiveDrop is the result of a recursive drop, also of one that has failed halfway, in the form of --output json.
type recursiveDrop struct {
	// Dropped is null unless the namespace itself is gone.
	Dropped    client.Name `json:"dropped"`
	Tables     int         `json:"tables"`
	Views      int         `json:"views"`
	Namespaces int         `json:"namespaces"`
	Undrop     string      `json:"undrop,omitempty"`
}

func countsText(tables, views, namespaces int) string {
	return wording.Counted(tables, "table") + ", " + wording.Counted(views, "view") + " and " + wording.Counted(namespaces, "namespace")
}

// dropRecursively drops the namespace top with everything below it.
func dropRecursively(cmd *cobra.Command, r *cli.Remote, top client.Name, purge bool, confirm func(string) error) error {
	ctx, warehouse := cmd.Context(), cmd.Flag("warehouse").Value.String()
	if warehouse == "" {
		return cli.Usagef("--recursive needs --warehouse, so that it can't empty a namespace of the default warehouse by mistake")
	}
	all, err := readTree(ctx, r.Client, top)
	if err != nil {
		return err
	}
	before, err := droppedBelow(ctx, r, top)
	if err != nil {
		return err
	}
	counts := countsText(len(all.tables), len(all.views), len(all.namespaces))
	fmt.Fprintln(r.Err, cli.Printable(fmt.Sprintf("this drops %s at and below %s in warehouse %s", counts, top, warehouse)))
	prompt := "Drop them?"
	if purge {
		prompt = "Drop them, and delete the tables' files? " + purgeDelayText(ctx, r)
	}
	if err := confirm(prompt); err != nil {
		return err
	}
	var done recursiveDrop
	if err = done.drop(ctx, r, all, purge); err == nil {
		done.Dropped = top
	} else {
		err = fmt.Errorf("%w; to drop the rest, remove the cause and repeat the command", err)
	}
	notes := done.findUndrop(cmd, r, top, before)
	defer fmt.Fprint(r.Err, notes)
	return errors.Join(err, r.Print(done, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, "dropped "+countsText(done.Tables, done.Views, done.Namespaces))
		return err
	}))
}

// purgeDelayText says for how long a purge can be taken back.
func purgeDelayText(ctx context.Context, r *cli.Remote) string {
	const limit = "An undrop works only within the warehouse's purge delay"
	switch wh, err := client.Call(ctx, r.Client, management.OpShowWarehouse); {
	case err != nil: // The caller may lack the permission.
		return limit + "."
	case wh.PurgeDelaySeconds == 0:
		return "The warehouse has no purge delay, so no table can be undropped."
	default:
		return limit + " of " + timetext.FormatDuration(time.Duration(wh.PurgeDelaySeconds)*time.Second) + "."
	}
}

// drop drops the objects of a tree, and counts them. It stops at the first error.
func (d *recursiveDrop) drop(ctx context.Context, r *cli.Remote, all tree, purge bool) error {
	dropAll := func(kind client.Kind, names []client.Name, count *int) error {
		dropped, err := cli.ReadEach(ctx, names, func(ctx context.Context, name client.Name) (bool, error) {
			err := r.Drop(ctx, kind, name, purge && kind == client.KindTable)
			if err != nil && !client.IsNotFound(err) {
				return false, fmt.Errorf("dropping %s %s: %w", kind, name, err)
			}
			return err == nil, nil
		})
		*count += len(slices.DeleteFunc(dropped, func(dropped bool) bool { return !dropped }))
		return err
	}
	if err := dropAll(client.KindTable, all.tables, &d.Tables); err != nil {
		return err
	}
	if err := dropAll(client.KindView, all.views, &d.Views); err != nil {
		return err
	}
	for _, name := range slices.Backward(all.namespaces) {
		if err := dropAll(client.KindNamespace, []client.Name{name}, &d.Namespaces); err != nil {
			return err
		}
	}
	return nil
}

// findUndrop sets d.Undrop, and returns the lines that say what can come back. It takes the times from the list of dropped objects,
// because the cluster's clock can differ from this machine's.
func (d *recursiveDrop) findUndrop(cmd *cobra.Command, r *cli.Remote, top client.Name, before map[string]management.Dropped) (notes string) {
	// The user also needs the command after Ctrl-C.
	after, err := droppedBelow(context.WithoutCancel(cmd.Context()), r, top)
	if err != nil {
		return "to see what can come back: " + cli.CommandOn(cmd, "namespace undrop", top) + " --recursive --dry-run\n"
	}
	var since, until []time.Time
	lost, back := d.Tables, "the drop"
	for id, dropped := range after {
		if _, isOld := before[id]; isOld {
			continue
		}
		since, until = append(since, dropped.DroppedAt), append(until, dropped.Until)
		if dropped.Kind == string(client.KindTable) {
			lost--
		}
	}
	if lost > 0 {
		notes, back = wording.Counted(lost, "purged table")+" can't come back\n", "the rest"
	}
	if len(since) == 0 {
		return notes
	}
	d.Undrop = cli.CommandOn(cmd, "namespace undrop", top) + " --recursive --since " + slices.MinFunc(since, time.Time.Compare).UTC().Format(time.RFC3339Nano)
	return fmt.Sprintf("%suntil %s this takes %s back: %s\n", notes, cli.TimeText(slices.MinFunc(until, time.Time.Compare)), back, d.Undrop)
}

// droppedBelow returns the dropped objects at and below a name, by id.
func droppedBelow(ctx context.Context, r *cli.Remote, top client.Name) (map[string]management.Dropped, error) {
	byID := map[string]management.Dropped{}
	for _, kind := range []client.Kind{client.KindNamespace, client.KindTable, client.KindView} {
		list, err := r.Dropped(ctx, kind, top)
		if err != nil {
			return nil, err
		}
		for _, d := range list {
			byID[d.ID] = d
		}
	}
	return byID, nil
}
