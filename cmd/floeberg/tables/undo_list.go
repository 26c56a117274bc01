package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

const (
	maxOffers = 10
	// maxOfferedChanges limits how many changes are read from the history. maxOfferLines limits how many are printed
	// for each suggested command.
	maxOfferedChanges, maxOfferLines = 10_000, 6
)

// undoOffer is a group of changes that can be undone, with the command line that undoes them.
type undoOffer struct {
	management.UndoOffer
	Command string `json:"command"`
}

// listUndoOffers prints the last changes of the named object, with the commands that undo them. For a namespace, it includes the changes of
// the namespace's contents.
func listUndoOffers(cmd *cobra.Command, r *cli.Remote, name client.Name) (err error) {
	// Reject flags that only make sense for a real undo, so that a script fails if it omits the point in time by accident.
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && f.Name != "dry-run" {
			err = cli.Usagef("--%s needs --to or --before; to list the last changes, run: %s", f.Name, cli.CommandOn(cmd, "undo", name))
		}
	})
	if err != nil {
		return err
	}
	found, err := undoOffers(cmd.Context(), r, name)
	if err != nil {
		return err
	}
	offers := make([]undoOffer, len(found))
	for i, offer := range found {
		offers[i] = undoOffer{offer, fmt.Sprintf("%s --before r%d", cli.CommandOn(cmd, "undo", name), offer.Before)}
	}
	return r.Print(offers, func(w io.Writer) error { return writeOffers(w, name, offers) })
}

func undoOffers(ctx context.Context, r *cli.Remote, name client.Name) (offers []management.UndoOffer, err error) {
	var changes []management.Change
	query := url.Values{"path": {cli.PathParam(name)}, "page_size": {"200"}}
	for page, err := range client.List(ctx, r.Client, management.OpListChanges.With(query)) {
		if err != nil {
			return nil, err
		}
		changes = append(changes, page.Changes...)
		if offers = management.UndoOffers(changes, name); len(offers) > maxOffers || len(changes) >= maxOfferedChanges {
			break
		}
	}
	if len(changes) == 0 {
		// The list of changes is also empty for an unknown name. To detect that case, request a preview, which fails with "not found" if the name
		// is unknown.
		_, err = client.Call(ctx, r.Client, management.OpPreviewUndo.With(url.Values{"path": {cli.PathParam(name)}, "to": {"0s"}}))
		if client.IsNotFound(err) {
			err = errors.New("no table, view or namespace that you may see has the name " + name.String() + ", or had it within the history")
		}
	}
	return offers[:min(len(offers), maxOffers)], err
}

func writeOffers(w io.Writer, name client.Name, offers []undoOffer) error {
	if len(offers) == 0 {
		_, err := fmt.Fprintf(w, "the history has no change of %s to undo\n", cli.Printable(name.String()))
		return err
	}
	var out strings.Builder
	fmt.Fprintf(&out, "The last changes of %s, the newest first. Each command shows a preview, and goes back to before the change above it.\n", cli.Printable(name.String()))
	for _, offer := range offers {
		out.WriteString("\n")
		for i := range offer.Changes {
			if last := len(offer.Changes) - 1; i < maxOfferLines-1 || i == last {
				fmt.Fprintln(&out, cli.Printable(offerLine(&offer.Changes[i])))
			} else if i == last-1 {
				fmt.Fprintf(&out, "(%d more)\n", last-maxOfferLines+1)
			}
		}
		fmt.Fprintf(&out, "  %s\n", cli.Printable(offer.Command))
	}
	if len(offers) == maxOffers {
		out.WriteString("\nThere may be older changes: floeberg table history lists those of a table, with their revisions.\n")
	}
	_, err := io.WriteString(w, out.String())
	return err
}

func offerLine(c *management.Change) string {
	line := fmt.Sprintf("%s  r%d  %s  %s %s", cli.TimeText(c.Time), c.Revision, c.By, c.Operation, client.Name(c.Path))
	if c.Summary != "" {
		line += ": " + c.Summary
	}
	if c.Rows != nil {
		line += " (rows: " + c.Rows.String() + ")"
	}
	return line
}
