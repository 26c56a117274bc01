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

// InvokerView says whether Trino may have planned a query with an invoker view under some name. Inside a definer view, an
// invoker view runs as the owner of the outer one, so its writers could read anything as that user.
type InvokerView uint8

// The results of FindInvokerView.
const (
	NoInvokerView InvokerView = iota
	CurrentInvokerView
	// RecentInvokerView has lost the name within the last hour. Trino asks for permissions only after it has planned a query.
	RecentInvokerView
)

// longestPlanningMs is six times Trino's default limit for planning a query.
const longestPlanningMs = 60 * 60 * 1000

// FindInvokerView looks for an invoker view that would run as a user if that user's definer view read a name. It ignores one
// that the same user has since recreated as a definer view with the same query and columns, because both return the same rows.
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
