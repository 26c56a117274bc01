package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// statementGap is the longest pause between two drops of one statement, such as DROP SCHEMA … CASCADE.
const statementGap = 2 * time.Second

// recursion has the options of a recursive undrop.
type recursion struct {
	// The field since is the time of the oldest drop to undo. If the field is zero, all drops are undone, except for old drops with a purge. A
	// drop counts as old if it precedes the last series of drops (see lastStatement).
	since   time.Time
	dryRun  bool
	confirm func(prompt string) error
}

// lastStatement returns the start time of the last series of drops that one principal made without a pause.
func lastStatement(drops []management.Dropped) (began time.Time) {
	newest := slices.SortedFunc(slices.Values(drops), func(a, b management.Dropped) int { return b.DroppedAt.Compare(a.DroppedAt) })
	for i, d := range newest {
		if i > 0 && (d.By != newest[0].By || began.Sub(d.DroppedAt) > statementGap) {
			break
		}
		began = d.DroppedAt
	}
	return began
}

// choose splits the dropped objects below a namespace into two lists: those to undrop, and those to leave dropped. Both lists
// have parents first. Only the last drop of each name is considered. By default, an object stays dropped if it was purged before
// the last series of drops (see lastStatement). Such an earlier purge was intentional, and an undrop would cancel it.
func (r recursion) choose(top client.Name, drops []management.Dropped) (back, stay []management.Dropped) {
	began, seen := lastStatement(drops), map[string]bool{}
	for _, d := range slices.SortedStableFunc(slices.Values(drops), func(a, b management.Dropped) int {
		return cmp.Or(len(a.Path)-len(b.Path), b.DroppedAt.Compare(a.DroppedAt))
	}) {
		name := fmt.Sprint(d.Kind == string(client.KindNamespace), cli.PathParam(d.Path))
		switch {
		case seen[name] || len(d.Path) == len(top):
		case d.DroppedAt.Before(r.since), r.since.IsZero() && d.Purge != "none" && d.DroppedAt.Before(began):
			stay = append(stay, d)
		default:
			back = append(back, d)
		}
		seen[name] = true
	}
	return back, stay
}

// The method all undrops a namespace if the namespace is missing. It then undrops the dropped objects below the namespace. If the node refuses
// to undrop one object, the method continues with the next object.
func (u *undropping) all(ctx context.Context, top management.Undrop, r recursion) error {
	if top.As == nil {
		top.As = top.Path
	}
	var drops []management.Dropped
	for _, kind := range []client.Kind{client.KindNamespace, client.KindTable, client.KindView} {
		list, err := u.Dropped(ctx, kind, top.Path)
		if err != nil {
			return err
		}
		drops = append(drops, list...)
	}
	_, missing := u.Namespace(ctx, top.As)
	// Ignore a sibling table or view that has the same name as the namespace.
	drops = slices.DeleteFunc(drops, func(d management.Dropped) bool { return len(d.Path) == len(top.Path) && d.Kind != top.Kind })
	known := slices.ContainsFunc(drops, func(d management.Dropped) bool { return len(d.Path) == len(top.Path) })
	if missing != nil && !known {
		if r.dryRun {
			return missing
		}
		return u.one(ctx, top) // let the node report the error
	}
	back, stay := r.choose(top.Path, drops)
	if missing != nil {
		fmt.Fprintf(u.Err, "namespace %s comes back\n", cli.Printable(client.Name(top.Path).String()))
	}
	u.preview(back, stay)
	if r.dryRun {
		return nil
	}
	if len(back) > 0 {
		if err := r.confirm("Bring them back?"); err != nil {
			return err
		}
	}
	if missing != nil {
		if err := u.one(ctx, top); err != nil {
			return err
		}
	}
	return u.each(ctx, top, back)
}

func (u *undropping) preview(back, stay []management.Dropped) {
	line := func(d management.Dropped, outcome, ofPurge string) {
		if d.Purge != "none" {
			outcome += ofPurge
		}
		fmt.Fprintln(u.Err, cli.Printable(fmt.Sprintf("%s %s, dropped %s by %s, %s", d.Kind, client.Name(d.Path), cli.TimeText(d.DroppedAt), d.By, outcome)))
	}
	for _, d := range back {
		line(d, "comes back", "; its purge is called off")
	}
	for _, d := range stay {
		line(d, "is left out", "; its purge is due "+cli.TimeText(d.Until))
	}
	if len(stay) > 0 {
		fmt.Fprintln(u.Err, "to bring back earlier drops too, name the time of the first one with --since")
	}
}

func (u *undropping) each(ctx context.Context, top management.Undrop, below []management.Dropped) error {
	refused := 0
	for _, d := range below {
		err := u.one(ctx, management.Undrop{Kind: d.Kind, Path: d.Path, ID: d.ID, As: slices.Concat(top.As, d.Path[len(top.Path):])})
		if refusal := (*client.Error)(nil); errors.As(err, &refusal) && refusal.Status < 500 {
			fmt.Fprintf(u.Err, "%s %s stays dropped: %s\n", d.Kind, cli.Printable(client.Name(d.Path).String()), cli.Printable(refusal.Message))
			refused++
		} else if err != nil {
			return err
		}
	}
	if refused > 0 {
		return fmt.Errorf("%d of %d objects in %s stay dropped", refused, len(below), client.Name(top.Path))
	}
	return nil
}
