package rule

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Rename is a recorded rename of a column. It extends the rules on the column From to the column To, for the name On.
type Rename struct {
	On       grant.Place
	From, To string
	// Extends lists the rules that the rename extends now.
	Extends []Rule
}

// RenameList is a page of recorded renames. All renames on one name count as one entry of the page.
type RenameList struct {
	Renames []Rename
	Next    string // "" on the last page
	Index   uint64
}

// ListRenames returns the recorded renames on and below the asked resources, which are the interpretations of one name.
func (s *Rules) ListRenames(ctx context.Context, read ledger.Read, asked []authz.Resource, page ledger.Page) (*RenameList, error) {
	v, err := s.Grants.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	out := &RenameList{Index: v.Index}
	all := state.RuleScope{Warehouse: asked[0].Warehouse}.Tree()
	out.Next, err = ledger.ScanPageIn(v, all, rangesAround(asked), page, func(key []byte, value state.Value) (func(), error) {
		scope, err := state.ParseRuleKey(key)
		if err != nil {
			return nil, err
		}
		name := authz.RuledOn(scope)
		if !slices.ContainsFunc(asked, func(r authz.Resource) bool { return r.Covers(name) }) {
			return nil, nil
		}
		renames, err := s.visibleRenames(v, name, value)
		if err != nil || len(renames) == 0 {
			return nil, err
		}
		return func() { out.Renames = append(out.Renames, renames...) }, nil
	})
	return out, err
}

// visibleRenames returns the renames in the stored record of a name, or nil if the caller may not see them.
func (s *Rules) visibleRenames(v *state.View, name authz.Resource, record state.Value) ([]Rename, error) {
	possible, err := s.Reaches(authz.ActionShowGrants, name)
	if err == nil && !possible {
		return nil, nil
	}
	rec := &state.Rules{}
	err = state.Decode(record, rec)
	if err != nil || len(rec.Renamed) == 0 {
		return nil, err
	}
	on, err := grant.Locate(v, name)
	if err != nil || !s.seesRenames(on.Resource) {
		return nil, err
	}
	return s.describeRenames(v, on, rec.Renamed)
}

// seesRenames reports whether the caller may see the recorded renames of a name. ShowGrants is not enough, because a rename reveals a table
// and its columns.
func (s *Rules) seesRenames(on authz.Resource) bool {
	if !s.May(authz.ActionShowGrants, on) {
		return false
	}
	return s.May(authz.ActionManageGrants, on) || s.May(on.Kind.LoadAction(), on)
}

// describeRenames returns each recorded rename of a name once, with the rules that it extends.
func (s *Rules) describeRenames(v *state.View, on grant.Place, renamed state.RenamedColumns) (renames []Rename, _ error) {
	rules, err := s.extensibleRules(v, on.RuleScope())
	if err != nil {
		return nil, err
	}
	for i, column := range renamed {
		if slices.ContainsFunc(renamed[:i], func(c *state.RenamedColumn) bool { return c.Is(column.From, column.To) }) {
			continue
		}
		rename := Rename{On: on, From: column.From, To: column.To}
		for _, r := range rules {
			if renamed.Extends(r.Record, column.From, column.To) {
				rename.Extends = append(rename.Extends, r)
			}
		}
		renames = append(renames, rename)
	}
	return renames, nil
}

// extensibleRules returns the rules to which the renames of a name apply: those on the name, above it, and on its temporary dbt names.
func (s *Rules) extensibleRules(v *state.View, name state.RuleScope) (rules []Rule, _ error) {
	scopes := name.Path()
	for _, suffix := range []string{state.DbtBuildSuffix, state.DbtBackupSuffix} {
		scopes = append(scopes, state.RuleScope{Warehouse: name.Warehouse, Namespace: name.Namespace, Entry: name.Entry + suffix})
	}
	for _, scope := range scopes {
		rec, _, err := v.Rules(scope)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if len(rec.Rules) == 0 {
			continue
		}
		on, err := grant.Locate(v, authz.RuledOn(scope))
		if err != nil {
			return nil, err
		}
		for _, r := range rec.Rules {
			rules = append(rules, s.describe(v, on, r))
		}
	}
	return rules, nil
}

// findRename returns the recorded rename of from to to. If the name has no such record, the result extends no rule.
func (s *Rules) findRename(v *state.View, name authz.Resource, from, to string) (*Rename, error) {
	on, err := grant.Locate(v, name)
	if err != nil {
		return nil, err
	}
	rec, _, err := v.Rules(name.RuleScope())
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	renames, err := s.describeRenames(v, on, rec.Renamed)
	if err != nil {
		return nil, err
	}
	wanted := &state.RenamedColumn{From: from, To: to}
	for _, rename := range renames {
		if wanted.Is(rename.From, rename.To) {
			return &rename, nil
		}
	}
	return &Rename{On: on, From: from, To: to}, nil
}

// PrepareRenameDrop returns the recorded rename of from to to, and warnings about its drop. Before DropRename, the caller must be authorized to
// drop each rule that the rename extends.
//
// A missing record is no error here, because the request may be the retry of a completed drop.
func (s *Rules) PrepareRenameDrop(ctx context.Context, name authz.Resource, from, to string) (_ *Rename, warnings []string, _ error) {
	v, err := s.Grants.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, nil, err
	}
	defer v.Close()
	rename, err := s.findRename(v, name, from, to)
	if err != nil {
		return nil, nil, err
	}
	if len(rename.Extends) > 0 && s.schemasHaveRename(v, rename) {
		warnings = append(warnings, fmt.Sprintf("column %s stays restricted, because the schemas of %s still have its old name %s; "+
			"after the next rebuild, look for the rename in the list again", rename.To, rename.On.Resource, rename.From))
	}
	return rename, warnings, nil
}

// schemasHaveRename reports whether the table or view that has the name now has renamed the same column.
func (s *Rules) schemasHaveRename(v *state.View, rename *Rename) bool {
	on := rename.On
	if !on.Exists || !s.May(on.Kind.LoadAction(), on.Resource) {
		return false
	}
	schemas := s.newCoverageScan(v, maxNamed).load(on.Resource).schemaHistory
	if schemas == nil {
		return false
	}
	return slices.ContainsFunc(schemas.IDs(rename.From), func(field int) bool { return slices.Contains(schemas.IDs(rename.To), field) })
}

// DropRename removes a rename that PrepareRenameDrop has returned, and returns the log index.
func (s *Rules) DropRename(ctx context.Context, ch ledger.Change, authorized *Rename) (uint64, error) {
	name := authorized.On.Resource
	isDropped := func(c *state.RenamedColumn) bool { return c.Is(authorized.From, authorized.To) }
	return s.edit(ctx, ch, name, func(v *state.View, rec *state.Rules) error {
		if !slices.ContainsFunc(rec.Renamed, isDropped) {
			return ledger.Refuse(ledger.KindNoSuchGrant, "Nothing was dropped: %s has no recorded rename of column %q to %q; "+
				"floeberg mask list and floeberg filter list show them", name, ledger.Brief(authorized.From), ledger.Brief(authorized.To))
		}
		current, err := s.findRename(v, name, authorized.From, authorized.To)
		if err != nil {
			return err
		}
		if !slices.EqualFunc(current.Extends, authorized.Extends, isSameRule) {
			return ledger.Refuse(ledger.KindInvalid, "Nothing was dropped: the masks or filters of %s have changed meanwhile; repeat the command", name)
		}
		rec.Renamed = slices.DeleteFunc(rec.Renamed, isDropped)
		return nil
	})
}

func isSameRule(a, b Rule) bool {
	return a.ID == b.ID && slices.Equal(a.On.RuleScope().Key(), b.On.RuleScope().Key())
}
