// Package rule creates, drops and lists column masks and row filters. Package authorizer applies them.
package rule

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The types of rules.
const (
	Mask   = "mask"
	Filter = "filter"
)

// maxNamed is the maximum number of objects, keys or values that a report names. The report for a new rule uses maxAffected instead.
const maxNamed, maxAffected = 10, 100

// Rules manages the masks and filters of all warehouses for one caller.
type Rules struct {
	Grants *grant.Grants
	By     authz.Principal
	// May reports whether the caller has a permission.
	May func(authz.Action, authz.Resource) bool
	// Reaches is a fast precheck for May. It returns false only if the action is denied everywhere in the resource's
	// top-level namespace.
	Reaches func(authz.Action, authz.Resource) (bool, error)
	// Loads reports whether the principal of an API key is permitted to load a table or view.
	Loads func(authz.Principal, authz.Resource) bool
	// LoadableNames returns sorted ranges that contain each table or view of a namespace for which Loads can be true.
	LoadableNames func(p authz.Principal, in authz.Resource, kind authz.Kind) ([]state.NameRange, error)
	// TableMetadata returns a table's metadata document, in pieces to be concatenated. The document may lack old snapshots.
	TableMetadata func(authz.Resource) ([][]byte, error)
}

// Rule describes a stored mask or filter.
type Rule struct {
	Record      *state.Rule
	ID, Type    string
	On          grant.Place
	For, Except []grant.Holder
	// Coverage is nil for a dropped rule.
	Coverage *Coverage
}

// idOf returns a rule's id. Rules with the same effect have the same id. The rule's Values, For and Except must be sorted.
func idOf(r *state.Rule) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %q %q", types.FoldName(r.Column), r.Mask, r.Values, r.For, r.Except, r.Tenant))
	return hex.EncodeToString(sum[:8])
}

func typeOf(r *state.Rule) string {
	if r.GetMask() == "" {
		return Filter
	}
	return Mask
}

func (s *Rules) describe(v *state.View, on grant.Place, r *state.Rule) Rule {
	holders := func(stored []string) (out []grant.Holder) {
		for _, one := range stored {
			out = append(out, s.Grants.HolderOf(v, one, r.KeyNames[one]))
		}
		return out
	}
	return Rule{Record: r, ID: idOf(r), Type: typeOf(r), On: on, For: holders(r.For), Except: holders(r.Except)}
}

// Summary describes the rule in the terms of the CLI, such as "email with show-last-4 for everyone".
func (r *Rule) Summary(withValues bool) string {
	join := func(holders []grant.Holder) string {
		var texts []string
		for _, h := range holders {
			texts = append(texts, h.String())
		}
		return strings.Join(texts, ", ")
	}
	text := r.Record.Column
	if r.Type == Mask {
		text += " with " + r.Record.Mask
	} else if withValues {
		var values Sample
		for _, value := range r.Record.Values {
			values.add(fmt.Sprintf("%q", value), maxNamed)
		}
		text += " in " + values.String()
	}
	if text += " for " + join(r.For); len(r.For) == 0 {
		text += "everyone"
	}
	if len(r.Except) > 0 {
		text += " except " + join(r.Except)
	}
	if r.Record.Tenant != "" {
		text += " (groups of tenant " + r.Record.Tenant + ")"
	}
	if !r.Record.DeniesDefinerViews() {
		text += ", allows definer views"
	}
	return text
}

// List is a page of rules. All rules on one resource count as one entry of the page.
type List struct {
	Rules    []Rule
	Warnings []string
	Next     string // "" on the last page
	Index    uint64
}

// List returns the rules on, above or below the resources in the parameter "asked". These resources are the interpretations of one name, such
// as a namespace and a table. ofType selects masks or filters, and "" selects both. To see a rule, the caller needs ShowGrants on the rule's
// resource. If a requested resource is below the rule's resource, the caller needs ShowGrants on the requested resource instead.
func (s *Rules) List(ctx context.Context, read ledger.Read, asked []authz.Resource, ofType string, page ledger.Page) (*List, error) {
	v, err := s.Grants.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	out := &List{Index: v.Index}
	var scanned [][]authz.Resource
	out.Next, err = ledger.ScanPageIn(v, state.RuleScope{Warehouse: asked[0].Warehouse}.Tree(), rangesAround(asked), page, func(key []byte, value state.Value) (func(), error) {
		scope, err := state.ParseRuleKey(key)
		if err != nil {
			return nil, err
		}
		name := authz.RuledOn(scope)
		if !slices.ContainsFunc(asked, func(r authz.Resource) bool { return r.Covers(name) || name.Covers(r) }) {
			return nil, nil
		}
		if possible, err := s.Reaches(authz.ActionShowGrants, name); err == nil && !possible {
			return nil, nil
		}
		on, err := grant.Locate(v, name)
		within := s.shownParts(on.Resource, asked)
		if err != nil || len(within) == 0 {
			return nil, err
		}
		rec := &state.Rules{}
		err = state.Decode(value, rec)
		wanted := slices.DeleteFunc(rec.Rules, func(r *state.Rule) bool { return ofType != "" && typeOf(r) != ofType })
		if err != nil || len(wanted) == 0 {
			return nil, err
		}
		return func() {
			for _, r := range wanted {
				out.Rules, scanned = append(out.Rules, s.describe(v, on, r)), append(scanned, within)
			}
		}, nil
	})
	if err != nil {
		return nil, err
	}
	scan := s.newCoverageScan(v, maxNamed)
	for i := range out.Rules {
		r := &out.Rules[i]
		if r.Coverage = scan.cover(ctx, r, scanned[i]...); r.Coverage.MissedFields.Count > 0 {
			out.Warnings = append(out.Warnings, missedFieldsWarning(r))
		}
	}
	return out, scan.err
}

// rangesAround returns the sorted key ranges that hold the rules of the given resources, their ancestors and their
// descendants.
func rangesAround(names []authz.Resource) (ranges []state.KeyRange) {
	for _, name := range names {
		ranges = append(ranges, name.RuleScope().Tree())
		for _, above := range name.RuleScope().Path() {
			ranges = append(ranges, ledger.OneKey(above.Key()))
		}
	}
	slices.SortFunc(ranges, func(a, b state.KeyRange) int { return slices.Compare(a.Start, b.Start) })
	return ranges
}

// shownParts intersects a rule's scope with each requested resource, and returns the intersections on which the caller
// has ShowGrants.
func (s *Rules) shownParts(scope authz.Resource, asked []authz.Resource) (parts []authz.Resource) {
	for _, part := range asked {
		if part.Covers(scope) {
			part = scope
		}
		if scope.Covers(part) && s.May(authz.ActionShowGrants, part) {
			parts = append(parts, part)
		}
	}
	return parts
}

// RenameWarnings returns a warning for each rule that no longer applies after a table or view is renamed. If the object was dropped, its
// columns are unknown. RenameWarnings then assumes that the object has the column of every rule.
func (s *Rules) RenameWarnings(ctx context.Context, read ledger.Read, from, to authz.Resource, dropped bool) (warnings []string, _ error) {
	v, err := s.Grants.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	before, _, err := authz.RulesOver(v, from)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	after, _, err := authz.RulesOver(v, to)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	scan := s.newCoverageScan(v, maxNamed)
	for _, r := range before {
		id, l := idOf(r.Rule), scan.load(from).schemaHistory
		unknown := dropped || l == nil
		needsNested := r.Nested && (unknown || len(l.NestedPaths(r.Column)) > 0)
		if slices.ContainsFunc(after, func(other authz.Rule) bool { return idOf(other.Rule) == id && (other.Nested || !needsNested) }) {
			continue
		}
		if unknown || needsNested || l.Had(r.Column) {
			warnings = append(warnings, fmt.Sprintf("the %s does not apply to the new name, so readers there see the hidden data; "+
				"an owner protects it with floeberg %s create", r, typeOf(r.Rule)))
		}
	}
	slices.Sort(warnings)
	return slices.Compact(warnings), nil
}
