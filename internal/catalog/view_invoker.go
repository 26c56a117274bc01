package catalog

import (
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// InvokerView says whether a name belongs, or recently belonged, to an invoker view: a Trino view with SECURITY INVOKER. If a view
// with SECURITY DEFINER (a definer view) reads an invoker view, Trino runs both as the definer view's owner. So anyone who can write
// the invoker view could read anything as that owner.
type InvokerView uint8

// The results of FindInvokerView.
const (
	NoInvokerView InvokerView = iota
	CurrentInvokerView
	// RecentInvokerView means that the name belonged to an invoker view within the last hour. Trino asks for permissions only after it
	// has planned a query, so a query may still use that view.
	RecentInvokerView
)

// longestPlanningMs is how long Trino is assumed to plan a query at most. It is six times Trino's default limit for planning a query.
const longestPlanningMs = 60 * 60 * 1000

// FindInvokerView reports whether id names an invoker view now, or named one recently. An invoker view would run as the given user if
// one of the user's definer views read it. FindInvokerView ignores a past invoker view that the user has since recreated as a definer
// view with the same query and columns, because both views return the same rows.
func FindInvokerView(ctx context.Context, v *state.View, warehouse string, id Identifier, user string) (InvokerView, error) {
	since, err := v.RevisionAt(v.TimeMs - min(longestPlanningMs, v.TimeMs))
	if err != nil {
		return NoInvokerView, ledger.Unreadable(err)
	}
	earlier, err := v.ReplacedAfter(state.ViewKey(warehouse, id.Namespace, id.Name), since)
	if err != nil {
		return NoInvokerView, ledger.Unreadable(err)
	}
	newestFirst := []*state.View{v}
	for _, revision := range slices.Backward(earlier) {
		newestFirst = append(newestFirst, v.At(max(revision, since)))
	}
	var successor *iceberg.View // the next view of this name that runs as the user
	for _, then := range newestFirst {
		if err := ctx.Err(); err != nil {
			return NoInvokerView, err
		}
		rec, _, isView, err := then.View(warehouse, id.Namespace, id.Name)
		switch {
		case errors.As(err, new(*state.ForgottenError)), err == nil && !isView:
			continue
		case err != nil:
			return NoInvokerView, ledger.Unreadable(err)
		}
		view, err := iceberg.ParseView(rec.GetMetadata())
		if err != nil {
			return NoInvokerView, ledger.Unreadable(err)
		}
		switch owner, isDefiner := view.Property(ViewOwnerProperty); {
		case isDefiner && owner == user:
			successor = view
		case isDefiner:
		case then == v:
			return CurrentInvokerView, nil
		case successor == nil || !sameDefinition(view, successor):
			return RecentInvokerView, nil
		}
	}
	return NoInvokerView, nil
}

// sameDefinition reports whether two views have the same query and the same names of columns. It is false for a damaged schema.
func sameDefinition(a, b *iceberg.View) bool {
	fieldsOfA, errA := a.Schema().AllFields()
	fieldsOfB, errB := b.Schema().AllFields()
	sameName := func(x, y types.NamedField) bool { return x.Path == y.Path }
	return errA == nil && errB == nil && a.HasQueryOf(b) && slices.EqualFunc(fieldsOfA, fieldsOfB, sameName)
}
