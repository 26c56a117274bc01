package rule

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

var kindBypassed = health.Register(health.Kind{
	Code: "view-bypasses-restriction", Severity: health.Critical,
	Summary: "A view may reveal data that a mask or filter hides",
	Runbook: "trino.md#views",
})

// OpenViews finds the definer views (views that run as their creator) that bypass a mask or filter, although nobody has explicitly
// allowed this. Such a bypass is possible if the restriction comes from an older release or from a policy.
type OpenViews struct {
	Ledger *ledger.Ledger
	// TableSchemaHistory returns the schemas of a table.
	TableSchemaHistory func(context.Context, authz.Resource) (*types.SchemaHistory, error)
}

// Problems is a health.Check that reports each restriction that definer views bypass without an explicit opt-in. It
// reads all views.
func (o *OpenViews) Problems(ctx context.Context) ([]health.Problem, error) {
	s := &openSearch{ctx: ctx, schemaHistoryOf: o.TableSchemaHistory, found: map[bypassed][]string{}}
	err := s.run(o.Ledger)
	return kindBypassed.Problems(s.lines()...), err
}

// bypassed holds the name of a restriction that definer views bypass, and the advice on how to fix that.
type bypassed struct{ name, fix string }

type openSearch struct {
	ctx             context.Context
	schemaHistoryOf func(context.Context, authz.Resource) (*types.SchemaHistory, error)
	view            *state.View
	found           map[bypassed][]string
}

func (s *openSearch) run(l *ledger.Ledger) (err error) {
	if s.view, err = l.Local(); err != nil {
		return err
	}
	defer s.view.Close()
	for wh, failed := range state.All[state.Warehouse](s.view, state.SpaceRange(state.SpaceWarehouse)) {
		if failed != nil {
			return failed
		}
		// Continue after an error, so that the views in the other warehouses are still reported.
		failed = s.inWarehouse(wh.Record.Name)
		err = cmp.Or(err, failed)
	}
	return err
}

func (s *openSearch) inWarehouse(warehouse string) error {
	namedBy, err := s.definerViews(warehouse)
	if len(namedBy) == 0 {
		return err
	}
	sets, failed := policy.InForce(s.view, warehouse)
	if failed != nil {
		return failed
	}
	scan := func(kind authz.Kind, keys state.KeyRange, parse func([]byte) (string, []string, string, error)) error {
		return s.view.Scan(keys, func(key []byte, _ state.Value) bool {
			_, namespace, name, failed := parse(key)
			on := authz.Resource{Kind: kind, Warehouse: warehouse, Namespace: namespace, Name: name}
			if views := namedBy[types.FoldName(nameOf(on))]; failed == nil && len(views) > 0 {
				failed = s.check(on, sets, views)
			}
			err = cmp.Or(err, failed)
			return true
		})
	}
	errTables := scan(authz.KindTable, state.TablesIn(warehouse), state.TableName)
	errViews := scan(authz.KindView, state.ViewsIn(warehouse), state.ViewName)
	return cmp.Or(errTables, errViews, err)
}

// definerViews scans the queries of the definer views in one warehouse. It returns a map from each name in those queries to the views that
// mention the name. It ignores a view's references to itself.
func (s *openSearch) definerViews(warehouse string) (namedBy map[string][]string, _ error) {
	namedBy = map[string][]string{}
	for e, err := range state.All[state.ViewEntry](s.view, state.ViewsIn(warehouse)) {
		if err != nil {
			return namedBy, err
		}
		_, namespace, name, errName := state.ViewName(e.Key)
		view, errView := iceberg.ParseView(e.Record.Metadata)
		if err := cmp.Or(errName, errView); err != nil {
			return namedBy, err
		}
		if !runsAsOwner(view) {
			continue
		}
		own := nameOf(authz.Resource{Kind: authz.KindView, Namespace: namespace, Name: name})
		for _, named := range view.NamesInQuery() {
			if named != types.FoldName(own) {
				namedBy[named] = append(namedBy[named], own)
			}
		}
	}
	return namedBy, nil
}

// check examines the restrictions on one table or view. If definer views bypass a restriction without an explicit opt-in, check
// records the restriction in s.found. The argument views lists the definer views whose queries name the table or view.
func (s *openSearch) check(on authz.Resource, sets cedar.Sets, views []string) error {
	rules, _, errRules := authz.RulesOver(s.view, on)
	_, errLabels := on.ReadLabels(s.view)
	if err := cmp.Or(errRules, errLabels); err != nil {
		return err
	}
	open, closed := map[*restriction.Restriction]bypassed{}, restriction.Set{}
	for _, r := range rules {
		switch r.DefinerViews {
		case state.DefinerViews_DEFINER_VIEWS_UNSPECIFIED:
			open[r.Restriction()] = bypassed{r.String(), s.closingCommand(r)}
		case state.DefinerViews_DEFINER_VIEWS_DENIED:
			closed = append(closed, r.Restriction())
		case state.DefinerViews_DEFINER_VIEWS_ALLOWED:
		}
	}
	for _, r := range sets.RestrictionsByName(on) {
		applied := *r.Restriction
		applied.IfPresent = applied.IfPresent || on.Kind == authz.KindView
		open[&applied] = bypassed{"mask or filter of policy " + r.Ref.String(),
			"deny such views by repeating the restriction with floeberg mask create or floeberg filter create"}
	}
	if len(open) == 0 {
		return nil
	}
	schemas, err := s.schemaHistory(on)
	if err != nil {
		return err
	}
	if denying, _ := closed.Split(schemas); len(denying) > 0 {
		return nil
	}
	applying, _ := restriction.Set(slices.Collect(maps.Keys(open))).Split(schemas)
	for _, r := range applying {
		b := open[r]
		b.name += " in warehouse " + on.Warehouse
		s.found[b] = append(s.found[b], views...)
	}
	return nil
}

func (s *openSearch) schemaHistory(on authz.Resource) (*types.SchemaHistory, error) {
	if on.Kind == authz.KindTable {
		return s.schemaHistoryOf(s.ctx, on)
	}
	rec, _, _, err := s.view.View(on.Warehouse, on.Namespace, on.Name)
	if err != nil {
		return nil, err
	}
	return iceberg.ReadViewSchemaHistory(rec.GetMetadata())
}

func (s *openSearch) closingCommand(r authz.Rule) string {
	path, when := r.On.Namespace, ""
	if r.On.Name != "" {
		path = append(slices.Clip(path), r.On.Name)
	}
	if s.view.CommandVersion < command.ClaimsVersion {
		when = ", once the upgrade is final,"
	}
	return fmt.Sprintf("deny such views%s with floeberg %s create %s --warehouse %s --id %s (or accept them: add --allow-definer-views)",
		when, typeOf(r.Rule), usertext.ShellWord(usertext.Dotted(path)), usertext.ShellWord(r.On.Warehouse), idOf(cmp.Or(r.Original, r.Rule)))
}

func (s *openSearch) lines() (lines []string) {
	for b, views := range s.found {
		views = sortedSet(views)
		named := Sample{Count: len(views), Names: views[:min(len(views), maxNamed)]}
		lines = append(lines, fmt.Sprintf("views that run as their creator can reveal what the %s hides: %s. Recreate them with SECURITY INVOKER, and %s", b.name, named, b.fix))
	}
	if slices.Sort(lines); len(lines) > maxNamed {
		lines = append(lines[:maxNamed], fmt.Sprintf("views that run as their creator pass by %d more masks and filters", len(lines)-maxNamed))
	}
	return lines
}
