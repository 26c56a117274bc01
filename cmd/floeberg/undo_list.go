package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const (
	maxOffers = 10
	// maxOfferedChanges bounds the changes that are read, and maxOfferLines those that are printed for one command.
	maxOfferedChanges, maxOfferLines = 2000, 6
	// jobSpan is the longest pause between the steps of a swap or of a recursive drop in a namespace.
	jobSpan = 10 * time.Minute
)

// undoOffer has changes that belong together, the newest first, and the command that goes back to before them.
type undoOffer struct {
	Changes []management.Change `json:"changes"`
	Before  uint64              `json:"before"`
	Command string              `json:"command"`
}

// listUndoOffers prints the last changes at and below a name.
func (r *remote) listUndoOffers(cmd *cobra.Command, name client.Name) (err error) {
	// A script that has lost its moment must not succeed.
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && f.Name != "dry-run" {
			err = &usageError{fmt.Errorf("--%s needs --to or --before; to list the last changes, run: %s", f.Name, commandOn(cmd, "undo", name))}
		}
	})
	if err != nil {
		return err
	}
	offers, err := r.undoOffers(cmd.Context(), name)
	if err != nil {
		return err
	}
	for i := range offers {
		offers[i].Command = fmt.Sprintf("%s --before r%d", commandOn(cmd, "undo", name), offers[i].Before)
	}
	return r.print(offers, func(w io.Writer) error { return writeOffers(w, name, offers) })
}

func (r *remote) undoOffers(ctx context.Context, name client.Name) (offers []undoOffer, err error) {
	path, err := r.ownWarehousePath(ctx, "")
	if err != nil {
		return nil, err
	}
	var changes []management.Change
	query, seen := url.Values{"path": {pathParam(name)}, "page_size": {"200"}}, 0
	for page, err := range client.Pages(ctx, r.Client, path+"/changes", query, func(p *management.ChangeList) string { return p.NextPageToken }) {
		if err != nil {
			return nil, err
		}
		seen += len(page.Changes)
		changes = append(changes, slices.DeleteFunc(page.Changes, func(c management.Change) bool {
			return c.Maintenance || c.Operation == "label" || !isWithin(c.Path, name) && !isWithin(c.From, name)
		})...)
		if offers = offersOf(changes, name); len(offers) > maxOffers || len(changes) >= maxOfferedChanges {
			break
		}
	}
	if seen == 0 {
		// A preview refuses a name that nothing has.
		err = r.Get(ctx, path+"/undo", url.Values{"path": {pathParam(name)}, "to": {"0s"}}, &management.UndoPreview{})
		if client.IsNotFound(err) {
			err = errors.New("no table, view or namespace that you may see has the name " + name.String() + ", or had it within the history")
		}
	}
	return offers[:min(len(offers), maxOffers)], err
}

func isWithin(path, top []string) bool {
	return len(path) >= len(top) && slices.Equal(path[:len(top)], top)
}

// offersOf splits changes, the newest first, so that no command ends in the middle of a swap.
func offersOf(changes []management.Change, name client.Name) []undoOffer {
	offers := []undoOffer{}
	for first := 0; first < len(changes); {
		end := first + 1
		for i := first; i < end; i++ {
			end = max(end, i+1+earlierSteps(&changes[i], changes[i+1:], name))
		}
		offers = append(offers, undoOffer{Changes: changes[first:end], Before: changes[end-1].Revision})
		first = end
	}
	return offers
}

// earlierSteps returns how many of the older changes must be undone together with a change.
func earlierSteps(c *management.Change, older []management.Change, name client.Name) (n int) {
	previous := func(matches func(o *management.Change) bool) (*management.Change, int) {
		for i := range older {
			if o := &older[i]; matches(o) && (slices.Equal(c.Path, name) || c.Time.Sub(o.Time) <= jobSpan) {
				return o, i + 1
			}
		}
		return &management.Change{}, 0
	}
	switch isNamespace := c.Kind == string(client.KindNamespace); {
	case slices.Contains([]string{"create", "register", "rename", "undrop"}, c.Operation):
		// Just before this change, the name had no object.
		o, i := previous(func(o *management.Change) bool {
			return (o.Kind == string(client.KindNamespace)) == isNamespace && (slices.Equal(o.Path, c.Path) || slices.Equal(o.From, c.Path))
		})
		if o.Operation == "drop" || slices.Equal(o.From, c.Path) {
			n = i
		}
	case c.Operation == "drop" && isNamespace:
		for n < len(older) && older[n].Operation == "drop" && isWithin(older[n].Path, c.Path) && c.Time.Sub(older[n].Time) <= jobSpan {
			n++
		}
	case c.Operation == "drop":
		// A swap ends with the drop of the table that it has renamed.
		if o, i := previous(func(o *management.Change) bool { return text(o.UUID) == text(c.UUID) }); isWithin(o.From, name) && !slices.Equal(c.Path, name) {
			n = i
		}
	}
	for n < len(older) && older[n].Revision == c.Revision {
		n++
	}
	return n
}

func writeOffers(w io.Writer, name client.Name, offers []undoOffer) error {
	if len(offers) == 0 {
		_, err := fmt.Fprintf(w, "the history has no change of %s to undo\n", printable(name.String()))
		return err
	}
	var out strings.Builder
	fmt.Fprintf(&out, "The last changes of %s, the newest first. Each command undoes all changes above it, after a preview.\n", printable(name.String()))
	for _, offer := range offers {
		out.WriteString("\n")
		for i := range offer.Changes {
			if last := len(offer.Changes) - 1; i < maxOfferLines-1 || i == last {
				fmt.Fprintln(&out, printable(offerLine(&offer.Changes[i])))
			} else if i == last-1 {
				fmt.Fprintf(&out, "(%d more)\n", last-maxOfferLines+1)
			}
		}
		fmt.Fprintf(&out, "  %s\n", printable(offer.Command))
	}
	_, err := io.WriteString(w, out.String())
	return err
}

func offerLine(c *management.Change) string {
	line := fmt.Sprintf("%s  r%d  %s  %s %s", timeText(c.Time), c.Revision, c.By, c.Operation, client.Name(c.Path))
	if c.Summary != "" {
		line += ": " + c.Summary
	}
	if c.Rows != nil {
		line += " (rows: " + c.Rows.String() + ")"
	}
	return line
}
