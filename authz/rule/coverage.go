package rule

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxLoads limits the number of objects whose schemas one coverage report reads. maxSteps limits the report's
	// authorization decisions.
	maxLoads, maxSteps = 2000, 50_000
	// viewOwnerProperty is a view property. It names the view's owner, and Trino runs the view with that user's permissions.
	viewOwnerProperty = "trino.run-as-owner"
)

// Coverage is the effect of a rule on the tables and views that the caller may load.
type Coverage struct {
	// Covered objects have the rule's column, and Uncovered objects lack it. Denied objects have the column, but can't
	// be read because the rule can't be applied to it. OwnerViews are the Uncovered views that run as their owner.
	Covered, Uncovered, Denied, OwnerViews Sample
	// NestedFields are the nested fields that a mask covers. MissedFields are the nested fields that stay readable, because the
	// mask's record lacks Nested.
	NestedFields, MissedFields Sample
	// StoppedViews and BypassingViews list the definer views that read a restricted object. A definer view runs as its creator. If the rule
	// denies definer views, the views are in StoppedViews. Otherwise they are in BypassingViews. Only Create and Preview fill in these fields.
	StoppedViews, BypassingViews Sample
	// Revealing lists the objects that are partitioned, sorted or filtered by a masked column. Readers of these objects can infer the masked
	// values.
	Revealing Sample
	// Keys lists the API keys that the rule restricts. A key is included only if it may load one of the restricted objects.
	Keys Sample
	// Incomplete is true if some objects or keys were not checked.
	Incomplete bool

	// restricted are the Covered and Denied objects.
	restricted []authz.Resource
}

// missesColumn reports whether a complete scan has found no table or view with the rule's column.
func (c *Coverage) missesColumn() bool {
	return !c.Incomplete && c.Covered.Count+c.Denied.Count+c.MissedFields.Count == 0
}

// Sample counts objects and names the first ones.
type Sample struct {
	Count int
	Names []string
}

func (s *Sample) add(name string, limit int) {
	if s.Count++; len(s.Names) < limit {
		s.Names = append(s.Names, name)
	}
}

// String lists the sampled names, followed by the number of objects that are not named.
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

// coverageScan computes the coverage of the rules in one response.
type coverageScan struct {
	*Rules
	view    *state.View
	objects map[string]object
	keys    []*state.APIKey
	// named is the maximum number of names in a Sample of affected objects or keys.
	named int
	steps int
	err   error
}

// object is a table or view. Its schemaHistory is nil if it could not be read.
type object struct {
	schemaHistory *types.SchemaHistory
	layout        layout
	runsAsOwner   bool
}

func (s *Rules) newCoverageScan(v *state.View, named int) *coverageScan {
	return &coverageScan{Rules: s, view: v, named: named, objects: map[string]object{}}
}

// step counts one unit of work, and reports whether the scan may continue.
func (s *coverageScan) step(ctx context.Context) bool {
	s.steps, s.err = s.steps+1, cmp.Or(s.err, ctx.Err())
	return s.err == nil && s.steps <= maxSteps
}

// cover computes the coverage of a rule. It scans only the tables and views at or below the given resources.
func (s *coverageScan) cover(ctx context.Context, r *Rule, within ...authz.Resource) *Coverage {
	c, rule := &Coverage{}, authz.Rule{Rule: r.Record, On: r.On.Resource}
	visit := func(on authz.Resource) {
		if !s.May(on.Kind.LoadAction(), on) {
			return
		}
		o := s.load(on)
		renamed, err := s.view.RenamedColumns(on.RuleScope())
		if o.schemaHistory == nil || err != nil {
			c.Incomplete = true
			return
		}
		s.addNestedFields(c, r, on, o.schemaHistory)
		covered, err := rule.Covers(o.schemaHistory, renamed...)
		switch {
		case err != nil:
			if unfit, ok := errors.AsType[*restriction.UnfitError](err); ok {
				err = unfit.Cause
			}
			c.Denied.add(fmt.Sprintf("%s (%v)", nameOf(on), err), s.named)
		case covered:
			c.Covered.add(nameOf(on), s.named)
			if causes := s.revealingUses(r.Record, on, o); len(causes) > 0 {
				c.Revealing.add(fmt.Sprintf("%s (%s)", nameOf(on), strings.Join(causes, " and ")), s.named)
			}
		default:
			if c.Uncovered.add(nameOf(on), maxNamed); o.runsAsOwner {
				c.OwnerViews.add(nameOf(on), s.named)
			}
			return
		}
		c.restricted = append(c.restricted, on)
	}
	for _, part := range within {
		s.walk(ctx, part, true, visit)
	}
	c.Keys = s.restrictedKeys(ctx, rule, c.restricted)
	c.Incomplete = c.Incomplete || s.steps > maxSteps
	return c
}

// addNestedFields records in c the object's nested fields that have the same name as the masked column.
func (s *coverageScan) addNestedFields(c *Coverage, r *Rule, on authz.Resource, l *types.SchemaHistory) {
	if r.Type != Mask {
		return
	}
	for _, path := range l.NestedPaths(r.Record.Column) {
		text := path + " in " + nameOf(on)
		if !r.Record.Nested {
			c.MissedFields.add(text, s.named)
			continue
		}
		if ids := l.IDs(path); len(ids) > 0 {
			if outer := l.Maskable(ids[0])[0]; outer != ids[0] {
				text += " (hides all of " + l.PathOf(outer) + ")"
			}
		}
		c.NestedFields.add(text, s.named)
	}
}

// walk calls visit for each view at or below a resource, and also for each table if withTables is set.
func (s *coverageScan) walk(ctx context.Context, in authz.Resource, withTables bool, visit func(authz.Resource)) {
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
	if withTables {
		each(state.TablesOf(in.Warehouse, in.Namespace), entry(authz.KindTable))
	}
	each(state.ViewsOf(in.Warehouse, in.Namespace), entry(authz.KindView))
	if in.Name == "" {
		each(state.ChildNamespaces(in.Warehouse, in.Namespace), func(name string) {
			s.walk(ctx, authz.Resource{Kind: authz.KindNamespace, Warehouse: in.Warehouse, Namespace: append(slices.Clip(in.Namespace), name)}, withTables, visit)
		})
	}
}

// load reads a table or view, and caches the result. It returns no error, because one damaged object must not prevent masking
// the other objects.
func (s *coverageScan) load(on authz.Resource) object {
	key := string(on.RuleScope().Key())
	o, loaded := s.objects[key]
	if loaded || len(s.objects) == maxLoads {
		return o
	}
	if on.Kind == authz.KindTable {
		if pieces, err := s.TableMetadata(on); err == nil && json.Unmarshal(slices.Concat(pieces...), &o.layout) == nil {
			o.schemaHistory, _ = iceberg.ReadSchemaHistory(pieces...)
		}
	} else if view := s.parseView(on); view != nil {
		o.schemaHistory, _ = view.SchemaHistory()
		o.runsAsOwner = runsAsOwner(view)
	}
	s.objects[key] = o
	return o
}

// validKeys returns the valid API keys that the caller may see, sorted by name. It returns only one key for each principal.
func (s *coverageScan) validKeys() []*state.APIKey {
	if s.keys == nil && s.err == nil {
		s.keys, s.err = identity.VisibleKeys(s.view, s.By)
		nowMs, seen := max(s.Grants.Ledger.NowMs(), s.view.TimeMs), map[string]bool{}
		s.keys = slices.DeleteFunc(s.keys, func(key *state.APIKey) bool {
			if !identity.IsValid(key, nowMs) || seen[key.PrincipalID()] { // a rotated key has two records
				return true
			}
			seen[key.PrincipalID()] = true
			return false
		})
		slices.SortFunc(s.keys, func(a, b *state.APIKey) int { return strings.Compare(a.GetName(), b.GetName()) })
	}
	return s.keys
}

// restrictedKeys returns the API keys that the rule restricts, among the keys that may load at least one of the objects. An
// object's owner sees the names of these keys even without the permission to list keys, because the owner needs the names to exempt
// keys with --except.
func (s *coverageScan) restrictedKeys(ctx context.Context, rule authz.Rule, objects []authz.Resource) (out Sample) {
	listsKeys, groups := s.listsKeys(), groupSiblings(objects)
	for _, key := range s.validKeys() {
		p := identity.PrincipalOf(key)
		if !rule.Reaches(&p) {
			continue
		}
		switch on, found := s.firstLoadable(ctx, p, groups); {
		case !found:
		case listsKeys || p.ID == s.By.ID || s.May(authz.ActionShowGrants, on):
			out.add(p.Name, s.named)
		default:
			out.Count++
		}
	}
	return out
}

// groupSiblings splits objects into runs that have the same namespace and kind.
func groupSiblings(objects []authz.Resource) (groups [][]authz.Resource) {
	start := 0
	for i, on := range objects {
		if end := i + 1; end == len(objects) || objects[end].Kind != on.Kind || !slices.Equal(objects[end].Namespace, on.Namespace) {
			groups, start = append(groups, objects[start:end]), end
		}
	}
	return groups
}

// firstLoadable returns the first object that a principal may load. Most keys may load nothing in most namespaces, so it rules out the
// names of a group with one step, and decides only about the other names.
func (s *coverageScan) firstLoadable(ctx context.Context, p authz.Principal, groups [][]authz.Resource) (_ authz.Resource, found bool) {
	for _, group := range groups {
		ranges := []state.NameRange{{}} // all names
		if len(group) > 1 && s.step(ctx) {
			if narrower, err := s.LoadableNames(p, group[0].Parent(), group[0].Kind); err == nil {
				ranges = narrower
			}
		}
		for _, on := range group {
			i := sort.Search(len(ranges), func(i int) bool { return ranges[i].To == "" || on.Name < ranges[i].To })
			if i < len(ranges) && ranges[i].From <= on.Name && s.step(ctx) && s.Loads(p, on) {
				return on, true
			}
		}
	}
	return authz.Resource{}, false
}
