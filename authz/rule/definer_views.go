package rule

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// toCreate returns the rule that a request describes. If the request has an id, toCreate returns the stored rule with that id. The
// request's setting for definer views is copied into the rule only after all members are upgraded, because older members would
// ignore the setting.
func (s *Rules) toCreate(v *state.View, q *Change) (Rule, error) {
	r, err := s.resolve(v, q)
	switch {
	case err != nil:
		return r, err
	case q.ID != "":
		rec, _, err := v.Rules(q.On.RuleScope())
		if err != nil {
			return r, ledger.Unreadable(err)
		}
		i := slices.IndexFunc(rec.Rules, func(one *state.Rule) bool { return idOf(one) == q.ID && typeOf(one) == q.Type })
		if i < 0 {
			return r, q.noSuchID()
		}
		r = s.describe(v, r.On, rec.Rules[i])
	case !r.On.Exists && !q.AllowMissing:
		return r, noSuchPlace(q.On)
	}
	switch {
	case v.CommandVersion < command.ClaimsVersion:
	case q.AllowDefinerViews:
		r.Record.DefinerViews = state.DefinerViews_DEFINER_VIEWS_ALLOWED
	default:
		r.Record.DefinerViews = state.DefinerViews_DEFINER_VIEWS_DENIED
	}
	return r, nil
}

// setDefinerViews stores in the rule whether definer views are allowed, unless the choice is unspecified. It reports whether the rule has
// changed.
func setDefinerViews(r *state.Rule, choice state.DefinerViews) bool {
	if choice == r.DefinerViews || choice == state.DefinerViews_DEFINER_VIEWS_UNSPECIFIED {
		return false
	}
	r.DefinerViews = choice
	return true
}

func (q *Change) noSuchID() error {
	return ledger.Refuse(ledger.KindNoSuchGrant, "%s has no %s with this id; floeberg %[2]s list shows the name that each is on", q.On, q.Type)
}
