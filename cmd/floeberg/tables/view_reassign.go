package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// viewOwnerProperty names the user that Trino runs a view as.
const viewOwnerProperty = "trino.run-as-owner"

func viewReassignCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "reassign [NAMESPACE] --from USER --to USER",
		Short: "Make the views that Trino runs as one user run as another",
		Long: `Make the views that Trino runs as one user run as another, in a namespace and below it, or in
the whole warehouse. Their queries get the new user's permissions, so check them first.

  floeberg view reassign --from ann@example.com --to dbt --dry-run`,
		Args: cli.AtMostOneArg,
	}
	from := cmd.Flags().String("from", "", "current user, as Trino names it")
	to := cmd.Flags().String("to", "", "new user, as Trino names it")
	dryRun := cmd.Flags().Bool("dry-run", false, "only list the views")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) (err error) {
		if err := cli.RequireFlags(cmd, "from", "to"); err != nil {
			return err
		}
		for _, flag := range []string{"to", "from"} {
			if kind, _, hasKind := strings.Cut(cmd.Flag(flag).Value.String(), ":"); hasKind && slices.Contains([]string{"user", "group", "key", "trino"}, kind) {
				return cli.Usagef("--%s takes the name of a user in Trino, without %q", flag, kind+":")
			}
		}
		var namespace client.Name
		if len(args) > 0 {
			if namespace, err = cli.NameArg(args[0]); err != nil {
				return err
			}
		}
		views, err := viewsRunningAs(cmd.Context(), r, namespace, *from)
		if err != nil {
			return err
		}
		if len(views) == 0 {
			fmt.Fprintf(r.Err, "no view runs as %q; floeberg view show prints the user as %s\n", *from, viewOwnerProperty)
		}
		return reassignViews(cmd.Context(), r, views, *to, *dryRun)
	})
	return cmd
}

// viewsRunningAs returns the views that Trino runs as the given user. It searches the namespace and its descendants.
func viewsRunningAs(ctx context.Context, r *cli.Remote, namespace client.Name, user string) (views []*client.View, _ error) {
	names, err := entriesBelow(ctx, r, client.KindView, namespace)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		switch view, err := r.View(ctx, name); {
		case client.IsNotFound(err): // dropped since the listing
		case err != nil:
			return nil, err
		case view.Properties[viewOwnerProperty] == user:
			views = append(views, view)
		}
	}
	return views, nil
}

// reassignViews makes each view run as the given user, and prints the views that it has changed. If one view fails, it continues with the
// next.
func reassignViews(ctx context.Context, r *cli.Remote, views []*client.View, user string, dryRun bool) (failed error) {
	header, done, rows := "REASSIGNED VIEW", []EntryInfo{}, [][]string{}
	for _, view := range views {
		name := client.Name(append(slices.Clone(view.Namespace), view.Name))
		if dryRun {
			header = "VIEW TO REASSIGN"
		} else if err := reassignView(ctx, r, name, view, user); err != nil {
			failed = errors.Join(failed, fmt.Errorf("view %s: %w", name, err))
			continue
		}
		done, rows = append(done, EntryInfo{Namespace: view.Namespace, Name: view.Name}), append(rows, []string{name.String()})
	}
	return errors.Join(failed, r.Print(done, func(w io.Writer) error { return cli.WriteTable(w, []string{header}, rows) }))
}

// reassignView changes the user that a view runs as. Someone may have replaced the view's query since the view was loaded, and the new query
// must not run as the new user. The REST protocol can't make a commit conditional on a view's version. So the same commit also sets the view's
// current version back to the loaded version.
func reassignView(ctx context.Context, r *cli.Remote, name client.Name, view *client.View, user string) error {
	type object = map[string]any
	err := r.PostCatalog(ctx, object{
		"requirements": []object{{"type": "assert-view-uuid", "uuid": view.UUID}},
		"updates": []object{
			{"action": "set-current-view-version", "view-version-id": view.CurrentVersionID},
			{"action": "set-properties", "updates": object{viewOwnerProperty: user}},
		},
	}, view.Namespace, "views", view.Name)
	if err != nil {
		return err
	}
	after, err := r.View(ctx, name)
	if err == nil && !slices.EqualFunc(after.Versions, view.Versions, func(a, b client.ViewVersion) bool { return a.ID == b.ID }) {
		return errors.New("it was replaced while it was reassigned, and may have its earlier query again; check it with floeberg view show")
	}
	return err
}
