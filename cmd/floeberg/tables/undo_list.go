package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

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
	// checkOffersTimeout limits the previews of all offers together, so that a slow store does not hold the list back.
	checkOffersTimeout = 5 * time.Second
)

// undoOffer is a group of changes that can be undone, with the command line that undoes them.
type undoOffer struct {
	management.UndoOffer
	// Command is "" if no object can be brought back.
	Command string `json:"command"`
	// Problem names an object that the undo can't bring back, and the reason.
	Problem string `json:"problem,omitempty"`

	// shown has the changes to print: one for each dbt build, in place of its steps.
	shown []management.Change
}

// check previews the undo. It removes the command if the undo is impossible, and adds the flags that the undo needs. The command stays
// if the preview fails for a reason that may pass.
func (o *undoOffer) check(ctx context.Context, r *cli.Remote, name client.Name) {
	preview, err := previewUndo(ctx, r, management.UndoRequest{Path: name, To: fmt.Sprint("r", o.Before-1)})
	refusal, isRefusal := errors.AsType[*client.Error](err)
	switch {
	case client.IsNotFound(err):
		o.Command, o.Problem = "", name.String()+" did not exist before this change, and does not exist now"
	case isRefusal && refusal.Status == http.StatusGone:
		o.Command, o.Problem = "", refusal.Message
	case err != nil, preview.Whole():
	case preview.PossibleSteps() == 0:
		o.Command, o.Problem = "", firstProblem(preview)
	default:
		o.Command, o.Problem = o.Command+" --partial", firstProblem(preview)
	}
}

// firstProblem describes the first object that an undo leaves out, and counts the others.
func firstProblem(p *management.UndoPreview) string {
	leftOut := slices.DeleteFunc(slices.Clone(p.Steps), func(s management.UndoStep) bool { return !s.LeftOut() })
	if len(leftOut) == 0 {
		return "objects that others have dropped (this needs the permission LoadDropped) or moved out of your sight are not considered"
	}
	// A step that brings an object back comes first, because its problem is often the cause of the others.
	first := leftOut[max(0, slices.IndexFunc(leftOut, func(s management.UndoStep) bool { return s.Today == nil }))]
	text := fmt.Sprintf("%s %s: %s", first.Kind, client.Name(first.Path()), *cmp.Or(first.Problem, first.Skipped))
	if len(leftOut) > 1 {
		text += fmt.Sprintf(" (and %d more)", len(leftOut)-1)
	}
	return text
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
	offers, err := undoOffers(cmd.Context(), r, name)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), checkOffersTimeout)
	defer cancel()
	for i := range offers {
		offers[i].Command = fmt.Sprintf("%s --before r%d", cli.CommandOn(cmd, "undo", name), offers[i].Before)
		offers[i].check(ctx, r, name)
	}
	return r.Print(offers, func(w io.Writer) error { return writeOffers(w, name, offers) })
}

func undoOffers(ctx context.Context, r *cli.Remote, name client.Name) (offers []undoOffer, err error) {
	var changes []management.Change
	query := url.Values{"path": {cli.PathParam(name)}, "page_size": {"200"}}
	for page, err := range client.List(ctx, r.Client, management.OpListChanges.With(query)) {
		if err != nil {
			return nil, err
		}
		changes = append(changes, page.Changes...)
		offers = foldBuilds(management.UndoOffers(changes, name))
		if len(offers) > maxOffers || len(changes) >= maxOfferedChanges {
			break
		}
	}
	if len(changes) == 0 {
		// The list of changes is also empty for an unknown name. To detect that case, request a preview, which fails with "not found" if the name
		// is unknown.
		_, err = previewUndo(ctx, r, management.UndoRequest{Path: name, To: "0s"})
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
	fmt.Fprintf(&out, "The last changes of %s, the newest first.\n", cli.Printable(name.String()))
	out.WriteString("Each command shows a preview, and then undoes the change above it and all later ones.\n")
	for _, offer := range offers {
		out.WriteString("\n")
		for i := range offer.shown {
			if last := len(offer.shown) - 1; i < maxOfferLines-1 || i == last {
				fmt.Fprintln(&out, cli.Printable(offerLine(&offer.shown[i])))
			} else if i == last-1 {
				fmt.Fprintf(&out, "(%d more)\n", last-maxOfferLines+1)
			}
		}
		switch {
		case offer.Command == "":
			fmt.Fprintf(&out, "  can't be undone: %s\n", cli.Printable(offer.Problem))
		case offer.Problem != "":
			fmt.Fprintf(&out, "  can be undone only in part: %s\n  %s\n", cli.Printable(offer.Problem), cli.Printable(offer.Command))
		default:
			fmt.Fprintf(&out, "  %s\n", cli.Printable(offer.Command))
		}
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
