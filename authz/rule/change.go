package rule

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// These limits keep each resource's rule record small. To authorize access to a table, a node reads the whole record of each of the table's
// ancestors.
const (
	maxRules       = 200
	maxRecordBytes = 128 << 10
	maxHolders     = 50
	maxValues      = 1000
	maxColumnBytes = 1024
)

// Change is a request to create or to drop a rule.
type Change struct {
	Type string
	On   authz.Resource
	// ID selects an existing rule. Drop removes that rule, and Create updates it.
	ID           string
	Column, Mask string
	Values       []string
	// For and Except list holders in the form that users type, such as group:analysts.
	For, Except []string
	// AllowDefinerViews lets views that run as their creator read the data that the rule covers.
	AllowDefinerViews bool
	// AllowMissing accepts a name that no object has yet.
	AllowMissing bool
	// FutureColumn accepts a column that no table or view in the scope has or had.
	FutureColumn bool
}

// Result is the outcome of a change.
type Result struct {
	Rule Rule
	// Unchanged is true if the rule already existed and Create has left it as it was. Updated is true if the rule already existed
	// and Create has changed it.
	Unchanged, Updated bool
	Warnings           []string
	Index              uint64
}

func (q *Change) invalid(format string, args ...any) error {
	return ledger.Refuse(ledger.KindInvalid, "Invalid %s: %s", q.Type, fmt.Sprintf(format, args...))
}

func (q *Change) check(creates bool) error {
	switch {
	case creates && q.ID != "" && (q.Column+q.Mask != "" || len(q.Values)+len(q.For)+len(q.Except) > 0):
		return q.invalid("an id selects an existing one, so leave out the column, the values and the holders")
	case q.Column == "" && q.ID == "":
		return q.invalid("the column is missing")
	case len(q.Column) > maxColumnBytes, strings.ContainsFunc(q.Column, unicode.IsControl):
		return q.invalid("the column's name must have at most %d bytes, and no control characters", maxColumnBytes)
	case q.Type == Mask && len(q.Values) > 0, q.Type == Filter && q.Mask != "":
		return q.invalid(`"with" is for masks, and "in" is for filters`)
	case q.Mask != "" && !slices.Contains(restriction.ActionNames(), q.Mask):
		return q.invalid("%q is unknown; use one of %s", ledger.Brief(q.Mask), strings.Join(restriction.ActionNames(), ", "))
	case creates && q.ID == "" && q.Type == Filter && len(q.Values) == 0, len(q.Values) > maxValues:
		return q.invalid("list 1 to %d values of the visible rows", maxValues)
	case slices.ContainsFunc(q.Values, func(v string) bool { return strings.HasPrefix(v, " ") }):
		return q.invalid("a value begins with a space; write EU,UK without spaces")
	case len(q.For)+len(q.Except) > maxHolders:
		return q.invalid("it names more than %d holders; use groups", maxHolders)
	}
	return nil
}

func sortedSet(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }

// resolve returns the rule that a request describes. It fills in defaults for the fields that the request omits.
func (s *Rules) resolve(v *state.View, q *Change) (Rule, error) {
	r := &state.Rule{
		Column: q.Column, Values: sortedSet(q.Values), KeyNames: map[string]string{},
		CreatedMs: max(s.Grants.Ledger.NowMs(), v.TimeMs), AuthorId: s.By.ID, AuthorName: s.By.Name,
	}
	if q.Type == Mask {
		r.Mask = cmp.Or(q.Mask, string(restriction.ReplaceWithNull))
	}
	for i, text := range slices.Concat(q.For, q.Except) {
		h, err := s.Grants.FindHolder(v, s.By, text)
		if err != nil {
			return Rule{}, q.inHolder(i, text, err)
		}
		if h.KeyName != "" {
			r.KeyNames[h.Stored()] = h.KeyName
		}
		switch {
		case i < len(q.For):
			r.For = append(r.For, h.Stored())
			continue
		case slices.Contains(r.For, h.Stored()):
			return Rule{}, q.invalid("%s is both restricted and exempt; name it once", h)
		case h.Kind == grant.KindGroup: // tenants may have groups of the same name
			r.Tenant = s.By.Tenant
		}
		r.Except = append(r.Except, h.Stored())
	}
	r.For, r.Except = sortedSet(r.For), sortedSet(r.Except)
	on, err := grant.Locate(v, q.On)
	if err == nil && on.Exists && on.Kind != q.On.Kind { // the caller was authorized for a different kind of resource
		err = noSuchPlace(q.On)
	}
	return s.describe(v, on, r), err
}

// inHolder adds to the refusal of a holder which one it is. The index counts through For and then Except.
func (q *Change) inHolder(index int, text string, err error) error {
	list := "For"
	if index >= len(q.For) {
		list, index = "Except", index-len(q.For)
	}
	if ledger.KindOf(err) != ledger.KindInvalid {
		return err
	}
	return ledger.Refuse(ledger.KindInvalid, "%v (entry %d of %s: %q)", err, index+1, list, ledger.Brief(text))
}

func noSuchPlace(on authz.Resource) error {
	return ledger.Refuse(ledger.KindNoSuchNamespace, "No namespace, table or view has the name %s: create it first", ledger.Brief(nameOf(on)))
}

// Create adds a mask or filter to a resource. It never replaces a different rule, because that could reveal data. If the same rule
// already exists, Create makes at most two changes. It updates whether the rule allows definer views (views that run as their
// creator). If the rule is a mask without Nested, Create also extends the mask to nested fields.
func (s *Rules) Create(ctx context.Context, ch ledger.Change, q Change) (*Result, error) {
	// Compute the result before the commit. If this step ran after the commit and failed, Create would return an error for a successful change.
	out, wanted, err := s.report(ctx, &q)
	if err != nil {
		return nil, err
	}
	out.Index, err = s.edit(ctx, ch, q.On, func(_ *state.View, rec *state.Rules) error { return q.addTo(rec, wanted, out) })
	return out, err
}

// Preview returns the result that Create would have, and changes nothing.
func (s *Rules) Preview(ctx context.Context, q Change) (*Result, error) {
	out, _, err := s.report(ctx, &q)
	return out, err
}

// report computes the result that Create would have in the current state. It also returns the record of the requested rule.
func (s *Rules) report(ctx context.Context, q *Change) (*Result, *state.Rule, error) {
	if err := q.check(true); err != nil {
		return nil, nil, err
	}
	v, err := s.Grants.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, nil, err
	}
	defer v.Close()
	wanted, err := s.toCreate(v, q)
	if err != nil {
		return nil, nil, err
	}
	wanted.Record.Nested = q.Type == Mask
	rec, _, err := v.Rules(q.On.RuleScope())
	if err != nil {
		return nil, nil, ledger.Unreadable(err)
	}
	out, scan := &Result{Rule: wanted, Index: v.Index}, s.newCoverageScan(v, maxAffected)
	if err := q.addTo(rec, wanted.Record, out); err != nil {
		return nil, nil, err
	}
	out.Rule.Coverage = scan.cover(ctx, &wanted, q.On)
	scan.addDefinerViews(ctx, &out.Rule)
	if out.Warnings, err = scan.creationWarnings(ctx, &out.Rule); err != nil || scan.err != nil {
		return nil, nil, cmp.Or(err, scan.err)
	}
	isNew := !out.Unchanged && !out.Updated
	isMisspelt := out.Rule.Coverage.missesColumn() && out.Rule.Coverage.Uncovered.Count > 0
	if isNew && isMisspelt && !q.FutureColumn {
		return nil, nil, q.unknownColumn()
	}
	return out, wanted.Record, nil
}

func (q *Change) unknownColumn() error {
	return q.invalid("no table or view that you may see in %s has or had the column %q. Correct its spelling, or, if the column comes later, "+
		"add --future-column (in a file of apply: future-column = true)", nameOf(q.On), ledger.Brief(q.Column))
}

// addTo appends the wanted rule to rec, or updates the rule if rec already contains it. It sets out.Unchanged and
// out.Updated accordingly.
func (q *Change) addTo(rec *state.Rules, wanted *state.Rule, out *Result) error {
	out.Unchanged, out.Updated = false, false
	if i := slices.IndexFunc(rec.Rules, func(r *state.Rule) bool { return idOf(r) == out.Rule.ID }); i >= 0 {
		r := rec.Rules[i]
		becomesNested := wanted.Nested && !r.Nested
		out.Updated = r.DefinerViews != wanted.DefinerViews || becomesNested
		r.DefinerViews, r.Nested = wanted.DefinerViews, r.Nested || wanted.Nested
		out.Rule.Record, out.Unchanged = r, !out.Updated
		return nil
	}
	if q.ID != "" {
		return q.noSuchID()
	}
	out.Rule.Record, rec.Rules = wanted, append(rec.Rules, wanted)
	if len(rec.Rules) > maxRules || proto.Size(rec) > maxRecordBytes {
		return q.invalid("%s can have at most %d masks and filters, with %d KiB in all; drop some, or put them on names below it", q.On, maxRules, maxRecordBytes>>10)
	}
	return nil
}

// Drop removes the one rule that a request describes. The object that the rule is attached to need not exist any more.
func (s *Rules) Drop(ctx context.Context, ch ledger.Change, q Change) (*Result, error) {
	err := q.check(false)
	if err != nil {
		return nil, err
	}
	// This initial result is returned unchanged if the request is a retry of a completed drop.
	out := &Result{Rule: Rule{Record: &state.Rule{Column: q.Column, Mask: q.Mask}, ID: q.ID, Type: q.Type, On: grant.Place{Resource: q.On, Exists: true}}}
	out.Index, err = s.edit(ctx, ch, q.On, func(v *state.View, rec *state.Rules) error {
		wanted, err := s.resolve(v, &q)
		if err != nil {
			return err
		}
		found := q.selected(&wanted, rec.Rules)
		switch {
		case len(found) == 0:
			return ledger.Refuse(ledger.KindNoSuchGrant, "Nothing was dropped: %s has no such %s; floeberg %[2]s list shows the name that each is on", q.On, q.Type)
		case len(found) > 1:
			return ledger.Refuse(ledger.KindInvalid, "Nothing was dropped: %d %ss on %s match; choose one with --id from floeberg %[2]s list", len(found), q.Type, q.On)
		}
		rec.Rules = slices.DeleteFunc(rec.Rules, func(r *state.Rule) bool { return r == found[0] })
		out.Rule = s.describe(v, wanted.On, found[0])
		out.Warnings, err = s.othersOnColumn(v, &out.Rule)
		return err
	})
	return out, err
}

// selected returns the rules that the drop request q matches. If a rule is identical to the one that q would create, selected returns only
// that rule. Otherwise it returns all rules that match the non-empty fields of q.
func (q *Change) selected(wanted *Rule, rules []*state.Rule) (found []*state.Rule) {
	same := func(given, stored string) bool { return given == "" || given == stored }
	sameList := func(given, stored []string) bool { return len(given) == 0 || slices.Equal(given, stored) }
	for _, r := range rules {
		if q.ID == "" && idOf(r) == wanted.ID {
			return []*state.Rule{r}
		}
		if w := wanted.Record; typeOf(r) == q.Type && same(q.ID, idOf(r)) && same(types.FoldName(q.Column), types.FoldName(r.Column)) &&
			same(q.Mask, r.Mask) && sameList(w.Values, r.Values) && sameList(w.For, r.For) && sameList(w.Except, r.Except) {
			found = append(found, r)
		}
	}
	return found
}

// edit runs a transaction that reads a resource's rules, lets the change callback modify them, and writes them back.
// It returns the log index.
func (s *Rules) edit(ctx context.Context, ch ledger.Change, on authz.Resource, change func(*state.View, *state.Rules) error) (uint64, error) {
	scope := on.RuleScope()
	res, err := s.Grants.Ledger.Transact(ctx, ch.In(on.Warehouse).On(scope.Key()), func(_ context.Context, p *ledger.Plan) error {
		generation, err := p.RequireUnchanged(state.WarehouseKey(on.Warehouse))
		if err != nil {
			return err
		}
		if generation == 0 {
			return ledger.NoSuchWarehouse(ledger.Brief(on.Warehouse))
		}
		rec, revision, err := p.View.Rules(scope)
		if err != nil {
			return ledger.Unreadable(err)
		}
		p.Require(command.KeyUnchanged(scope.Key(), revision))
		before := proto.Clone(rec)
		if err := change(p.View, rec); err != nil {
			return err
		}
		switch {
		case proto.Equal(rec, before):
			p.Nothing = true
		case len(rec.Rules)+len(rec.Renamed) == 0:
			p.Write(command.DeleteKey(scope.Key()))
		default:
			if err := p.Put(state.RulesMarkKey(on.Warehouse), &state.Rules{}); err != nil {
				return err
			}
			return p.Put(scope.Key(), rec)
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return res.Index, nil
}

// MarkHeld sets the field Held of a grant.Reading if masks or filters are attached to that reading's resource. A Reading is one interpretation
// of a path, such as a namespace or a table.
func (s *Rules) MarkHeld(ctx context.Context, read ledger.Read, readings []grant.Reading) error {
	v, err := s.Grants.Ledger.View(ctx, read)
	if err != nil {
		return err
	}
	defer v.Close()
	for i := range readings {
		rec, _, err := v.Rules(readings[i].RuleScope())
		if err != nil {
			return ledger.Unreadable(err)
		}
		readings[i].Held = len(rec.Rules) > 0
	}
	return nil
}
