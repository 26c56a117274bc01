package rule

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxLoads and maxSteps limit the report of one request: the objects whose schemas it reads, and its decisions.
	maxLoads, maxSteps = 2000, 50_000
	// viewOwnerProperty names the user as whom Trino runs a view.
	viewOwnerProperty = "trino.run-as-owner"
)

// Coverage is the effect of a rule on the tables and views that the caller may load.
type Coverage struct {
	// Denied have the column, but the rule does not fit it. OwnerViews are the Uncovered views that run as their owner.
	Covered, Uncovered, Denied, OwnerViews Sample
	// Keys are the API keys that the rule restricts on an object that they may load.
	Keys Sample
	// Incomplete is true if some objects or keys were not checked.
	Incomplete bool
}

// Sample counts objects and names the first ones.
type Sample struct {
	Count int
	Names []string
}

func (s *Sample) add(name string) {
	if s.Count++; len(s.Names) < maxNamed {
		s.Names = append(s.Names, name)
	}
}

// String returns the names, and the number of the others.
func (s Sample) String() string {
	switch text := strings.Join(s.Names, ", "); {
	case s.Count == len(s.Names):
		return cmp.Or(text, "none")
	case text == "":
		return fmt.Sprintf("%d (an administrator sees the names)", s.Count)
	default:
		return fmt.Sprintf("%s and %d more", text, s.Count-len(s.Names))
	}
}

func kindOf(r authz.Resource) string { return strings.ToLower(string(r.Kind)) }

func nameOf(r authz.Resource) string { return strings.TrimPrefix(r.String(), kindOf(r)+" ") }

// survey computes the coverage of the rules in one response.
type survey struct {
	*Rules
	view    *state.View
	objects map[string]object
	keys    []*state.APIKey
	steps   int
	err     error
}

// object is a table or view. Its lineage is nil if it could not be read.
type object struct {
	lineage     *types.Lineage
	runsAsOwner bool
}

func (s *Rules) newSurvey(v *state.View) *survey {
	return &survey{Rules: s, view: v, objects: map[string]object{}}
}

// step reports whether the survey may go on.
func (s *survey) step(ctx context.Context) bool {
	s.steps, s.err = s.steps+1, cmp.Or(s.err, ctx.Err())
	return s.err == nil && s.steps <= maxSteps
}

// cover returns the coverage of a rule within parts of its scope.
func (s *survey) cover(ctx context.Context, r *Rule, within ...authz.Resource) *Coverage {
	c, rule := &Coverage{}, authz.Rule{Rule: r.Record, On: r.On.Resource}
	var restricted []authz.Resource
	visit := func(on authz.Resource) {
		if !s.May(on.Kind.LoadAction(), on) {
			return
		}
		o := s.load(on)
		if o.lineage == nil {
			c.Incomplete = true
			return
		}
		covered, err := rule.Covers(o.lineage)
		switch {
		case err != nil:
			_, cause, _ := strings.Cut(err.Error(), rule.String()+": ")
			c.Denied.add(fmt.Sprintf("%s (%s)", nameOf(on), cmp.Or(cause, err.Error())))
		case covered:
			c.Covered.add(nameOf(on))
		default:
			if c.Uncovered.add(nameOf(on)); o.runsAsOwner {
				c.OwnerViews.add(nameOf(on))
			}
			return
		}
		restricted = append(restricted, on)
	}
	for _, part := range within {
		s.walk(ctx, part, visit)
	}
	c.Keys = s.restrictedKeys(ctx, rule, restricted)
	c.Incomplete = c.Incomplete || s.steps > maxSteps
	return c
}

// walk visits the tables and views that have a name or are below it.
func (s *survey) walk(ctx context.Context, in authz.Resource, visit func(authz.Resource)) {
	each := func(all state.KeyRange, do func(name string)) {
		keys := all
		if in.Name != "" {
			keys = state.KeysIn(all, state.OneName(in.Name))
		}
		var failed error
		err := s.view.Scan(keys, func(key []byte, _ state.Value) bool {
			var name string
			if name, failed = state.NameIn(all, key); failed != nil || !s.step(ctx) {
				return false
			}
			do(name)
			return true
		})
		if err = cmp.Or(err, failed); err != nil {
			s.err = ledger.Unreadable(err)
		}
	}
	entry := func(kind authz.Kind) func(string) {
		return func(name string) {
			visit(authz.Resource{Kind: kind, Warehouse: in.Warehouse, Namespace: in.Namespace, Name: name})
		}
	}
	each(state.TablesOf(in.Warehouse, in.Namespace), entry(authz.KindTable))
	each(state.ViewsOf(in.Warehouse, in.Namespace), entry(authz.KindView))
	if in.Name == "" {
		each(state.ChildNamespaces(in.Warehouse, in.Namespace), func(name string) {
			s.walk(ctx, authz.Resource{Kind: authz.KindNamespace, Warehouse: in.Warehouse, Namespace: append(slices.Clip(in.Namespace), name)}, visit)
		})
	}
}

// load reads a table or view once. It returns no error, because a damaged object must not prevent a mask on the others.
func (s *survey) load(on authz.Resource) object {
	key := string(on.RuleScope().Key())
	o, loaded := s.objects[key]
	if loaded || len(s.objects) == maxLoads {
		return o
	}
	if on.Kind == authz.KindTable {
		o.lineage, _ = s.TableLineage(on)
	} else if rec, _, _, err := s.view.View(on.Warehouse, on.Namespace, on.Name); err == nil {
		if view, err := iceberg.ParseView(rec.GetMetadata()); err == nil {
			o.lineage, _ = view.Lineage()
			_, o.runsAsOwner = view.Property(viewOwnerProperty)
		}
	}
	s.objects[key] = o
	return o
}

// restrictedKeys counts the keys that a rule restricts on one of the objects. It names those that the caller may know.
func (s *survey) restrictedKeys(ctx context.Context, rule authz.Rule, objects []authz.Resource) (out Sample) {
	if s.keys == nil && s.err == nil {
		s.keys, s.err = identity.VisibleKeys(s.view, s.By)
		slices.SortFunc(s.keys, func(a, b *state.APIKey) int { return strings.Compare(a.GetName(), b.GetName()) })
	}
	nowMs, listsKeys, seen := max(s.Grants.Ledger.NowMs(), s.view.TimeMs), s.listsKeys(), map[string]bool{}
	for _, key := range s.keys {
		p := identity.PrincipalOf(key)
		if seen[p.ID] || !identity.IsValid(key, nowMs) || !rule.Reaches(&p) {
			continue
		}
		seen[p.ID] = true // a rotated key has two records
		switch i := slices.IndexFunc(objects, func(on authz.Resource) bool { return s.step(ctx) && s.Loads(p, on) }); {
		case i < 0:
		case listsKeys || p.ID == s.By.ID || s.showsGrantOf(p.ID, objects[i]):
			out.add(p.Name)
		default:
			out.Count++
		}
	}
	return out
}

// showsGrantOf reports whether the caller sees a key in the list of an object's grants.
func (s *survey) showsGrantOf(principal string, on authz.Resource) bool {
	reader := authz.GrantReader{View: s.view}
	return len(slices.Collect(reader.HeldOver(authz.HolderUser+principal, on))) > 0 && s.May(authz.ActionShowGrants, on)
}
