package policy

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Limits of the work for the warnings of one text.
const (
	// maxIDs is the maximum number of different ids that are looked up.
	maxIDs = 20_000
	// maxComparisons is the maximum number of names that are read to suggest corrections for mistyped ids.
	maxComparisons = 300_000
)

// Viewer is the principal that receives the warnings. If the viewer may not see an entity, the warnings treat that entity as missing, and so
// don't reveal that it exists.
type Viewer struct {
	Principal authz.Principal
	// May reports whether the principal has a permission.
	May func(authz.Action, authz.Resource) bool
}

// Warnings lists the likely mistakes in a valid policy text: ids that match nothing, and policies that have less effect than they
// appear to. Such a text is accepted, because policies are often written before the objects that they name exist.
type Warnings struct {
	// List has at most maxProblems entries, in the order of the policies.
	List []Problem
	// Unchecked is the number of ids that were not checked, because the viewer lacks the permission or because a work limit was reached.
	Unchecked int
}

// lookup checks whether the entity ids in one policy text exist. It reads a single view of the state.
type lookup struct {
	Viewer
	view  *state.View
	opts  Options
	scope string
	// comparisons is the remaining budget of name comparisons. It starts at maxComparisons.
	comparisons int
	// keys is the index of the API keys. It is nil until the first call of keyIndex.
	keys *keyIndex
	// err is the first error of reading the state.
	err error
}

// finding is the result of looking up an id.
type finding struct {
	// unchecked is true if the viewer may not know whether the id matches.
	unchecked bool
	// problem is the warning about the id; "" if the id matches.
	problem string
	// meant has the entities that the author probably meant.
	meant []string
}

func (p *Policies) newLookup(v *state.View, by Viewer, scope string) *lookup {
	return &lookup{Viewer: by, view: v, opts: p.opts, scope: scope, comparisons: maxComparisons}
}

func (p *Policies) warnings(ctx context.Context, v *state.View, by Viewer, set *cedar.Set, text string) (out Warnings, err error) {
	l := p.newLookup(v, by, set.Scope())
	known := map[[2]string]finding{}
	for m := range set.Mentions(text) {
		id := [2]string{m.Type, m.ID}
		f, ok := known[id]
		switch {
		case ctx.Err() != nil:
			return out, ctx.Err()
		case m.NeverEqual:
			f = finding{problem: `never equals the principal, which is a user: write "principal in" to match members`}
		case ok:
		case len(known) == maxIDs || len(out.List) == maxProblems:
			f.unchecked = true
		case m.Resource.Kind != "":
			f = l.resource(m.Resource)
			known[id] = f
		default:
			f = l.principal(m.Type, m.ID)
			known[id] = f
		}
		switch {
		case l.err != nil:
			return out, ledger.Unreadable(l.err)
		case f.unchecked || f.problem != "" && len(out.List) == maxProblems:
			out.Unchecked++
		case f.problem != "":
			message := m.String() + " " + f.problem
			if len(f.meant) > 0 {
				message += "; did you mean " + strings.Join(f.meant, " or ") + "?"
			}
			out.List = append(out.List, problemOf(m.Problem(message)))
		}
	}
	more, err := l.reachWarnings(ctx, set, text, maxProblems-len(out.List))
	if l.err != nil {
		return out, ledger.Unreadable(l.err)
	}
	out.List = append(out.List, more...)
	slices.SortStableFunc(out.List, func(a, b Problem) int { return cmp.Compare(a.Line, b.Line) })
	return out, err
}
