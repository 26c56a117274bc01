package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// undoOutput is the form of --output json.
type undoOutput struct {
	management.UndoPreview
	// Undone has the revisions of the undo's transactions.
	Undone []uint64 `json:"undone"`
}

func undoCommand() *cobra.Command {
	cmd, connect := remoteCommand("undo NAME --to MOMENT", "Bring a table, a view, or a namespace with all below it back to a moment",
		`It shows what it removes, and asks. Rows, schemas, partitioning, properties and names
go back, dropped tables return, and newer ones are dropped. Labels, policies and keys stay.
An undo is a new commit, and can itself be undone. It fails if an object changes after the
preview. To confirm the preview of an earlier --dry-run, pass its --unchanged-since.`)
	cmd.Args = oneArg("a table, a view or a namespace")
	var req management.UndoRequest
	flags := cmd.Flags()
	flags.SortFlags = false
	pastFlag(flags, &req.To, "to", "the moment")
	flags.StringVar(&req.By, "by", "", "only objects that this principal alone has changed, by its name or id")
	dryRun := flags.Bool("dry-run", false, "only show the preview")
	flags.Uint64Var(&req.UnchangedSince, "unchanged-since", 0, "fail if an object has changed after this revision (default that of the preview)")
	flags.BoolVar(&req.Partial, "partial", false, "leave out the objects that can't be brought back")
	confirm := yesFlag(cmd)
	cmd.RunE = connected(connect.withTimeout(registerTimeout), func(cmd *cobra.Command, r *remote, args []string) (err error) {
		if req.Path, err = nameArg(args[0]); err != nil {
			return err
		}
		if req.To == "" {
			return &usageError{errors.New("--to is required: a moment such as 10m")}
		}
		path, err := r.ownWarehousePath(cmd.Context(), "/undo")
		if err != nil {
			return err
		}
		out := undoOutput{Undone: []uint64{}}
		if err := r.Get(cmd.Context(), path, url.Values{"path": {pathParam(req.Path)}, "to": {req.To}, "by": {req.By}}, &out.UndoPreview); err != nil {
			return err
		}
		if r.format != outputJSON {
			if err := writePreview(r.out, &out.UndoPreview); err != nil {
				return err
			}
		}
		req.To = fmt.Sprint("r", out.To)
		if req.UnchangedSince == 0 {
			req.UnchangedSince = out.Revision
		}
		result := fmt.Sprintf("nothing was changed; to do it, run the command with --to %s --unchanged-since %d", req.To, out.Revision)
		switch possible, problems := countSteps(out.Steps); {
		case problems > 0 && (!req.Partial || possible == 0):
			result = fmt.Sprintf("nothing was changed: %d of %d objects can't be brought back; --partial leaves them out", problems, problems+possible)
			if !*dryRun {
				return errors.New(result)
			}
		case possible == 0:
			result = fmt.Sprintf("nothing to undo in %s since %s", client.Name(req.Path), req.To)
			if req.By != "" {
				result += fmt.Sprintf(" that %q alone has changed", req.By)
			}
		case !*dryRun:
			if err := confirm(fmt.Sprintf("Bring %d objects back to %s?", possible, req.To)); err != nil {
				return err
			}
			if out.Undone, err = r.undo(cmd.Context(), path, &req); err != nil {
				return err
			}
			result = fmt.Sprintf("undone; to take that back: floeberg undo %s --to r%d", shellWord(client.Name(req.Path).String()), out.Revision)
		}
		return r.print(out, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, result)
			return err
		})
	})
	return cmd
}

func countSteps(steps []management.UndoStep) (possible, problems int) {
	for _, s := range steps {
		if s.Problem != nil {
			problems++
		} else if s.Skipped == nil {
			possible++
		}
	}
	return possible, problems
}

// undo repeats the request until no steps are left, and returns the revisions of its transactions.
func (r *remote) undo(ctx context.Context, path string, req *management.UndoRequest) (revisions []uint64, err error) {
	revisions = []uint64{}
	for done := 0; ; {
		var result management.UndoResult
		if err := r.Post(ctx, path, req, &result); err != nil {
			if done > 0 {
				err = fmt.Errorf("%d objects were brought back, and then: %w", done, err)
			}
			return nil, err
		}
		if done += result.Done; result.Revision != 0 {
			revisions = append(revisions, result.Revision)
		}
		if result.Left == 0 {
			return revisions, nil
		}
		fmt.Fprintf(r.err, "the undo takes several transactions: %d objects are back, %d are left\n", done, result.Left)
	}
}

func writePreview(w io.Writer, p *management.UndoPreview) error {
	if len(p.Steps) == 0 {
		return nil
	}
	if err := writeChanges(w, p.Changes); err != nil {
		return err
	}
	if p.MoreChanges {
		fmt.Fprintln(w, "and later changes")
	}
	rows := rowsOf(p.Steps, func(s *management.UndoStep) []string {
		what := strings.Join(s.Actions, ", ")
		if slices.Contains(s.Actions, "rename") {
			what += " (today " + client.Name(s.Today).String() + ")"
		}
		switch {
		case s.Problem != nil:
			what = "impossible: " + *s.Problem
		case s.Skipped != nil:
			what = "skipped: " + *s.Skipped
		case len(s.Warnings) > 0:
			what += ". " + strings.Join(s.Warnings, ". ")
		}
		return []string{s.Kind + " " + client.Name(s.Path()).String(), what}
	})
	if err := writeSection(w, []string{"OBJECT", "UNDO"}, rows); err != nil {
		return err
	}
	_, err := fmt.Fprintln(w)
	return err
}
