package rule

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// creationWarnings returns warnings about the likely errors and side effects of a new rule. It refuses a holder that can't exist.
func (s *coverageScan) creationWarnings(ctx context.Context, r *Rule) ([]string, error) {
	v := s.view
	warnings, err := s.othersOnColumn(v, r)
	if err != nil {
		return nil, err
	}
	noRows, err := s.noRowsWarnings(ctx, r)
	if err != nil {
		return nil, err
	}
	warnings = append(warnings, noRows...)
	warnIf := func(applies bool, format string, args ...any) {
		if applies {
			warnings = append(warnings, fmt.Sprintf(format, args...))
		}
	}
	for _, h := range slices.Concat(r.For, r.Except) {
		warning, err := s.Grants.CheckHolder(v, s.By, h, s.listsKeys())
		if err != nil {
			return nil, err
		}
		warnIf(warning != "", "%s", warning)
	}
	warnIf(slices.ContainsFunc(r.For, func(h grant.Holder) bool { return h.Kind == grant.KindUser }),
		"a rule for a user misses that person under another user name in Trino: it is safer to restrict everyone except those who need the data")
	c := r.Coverage
	warnIf(c.missesColumn() && r.On.Exists, "no table or view here that you may see has the column %q; check its spelling", r.Record.Column)
	warnIf(c.Denied.Count > 0, "restricted users can't read the tables and views that the %s does not fit", r.Type)
	warnIf(c.Revealing.Count > 0, "readers can infer a masked column that partitions, sorts or filters a table, from the order of rows or the filter's values: use another column for that")
	warnIf(!s.Grants.SharedTrino, "there is no shared Trino through which restricted users could read (--trino-access-control is off), "+
		"and PyIceberg and Spark are refused: set one up with floeberg trino config")
	warnIf(c.MissedFields.Count > 0, "%s", missedFieldsWarning(r))
	warnIf(c.StoppedViews.Count > 0, "views that run as their creator may not read the covered tables, so they fail for all other users: "+
		"recreate them with SECURITY INVOKER (dbt: view_security: invoker), or accept that they can reveal the data with --allow-definer-views")
	warnIf(c.OwnerViews.Count+c.BypassingViews.Count > 0 && c.StoppedViews.Count == 0, "a view that runs as its owner can show the hidden data under other column names: recreate it with SECURITY INVOKER (dbt: view_security: invoker)")
	warnIf(len(r.For)+len(r.Except) == 0,
		"the %s also restricts you, administrators and writers, whose jobs then fail on the covered tables: restrict everyone except the writers", r.Type)
	warnIf(r.Type == Filter, "Trino's table statistics include the hidden rows, so SHOW STATS can reveal their minimum and maximum values; "+
		"check that Trino's catalog file has iceberg.table-statistics-enabled=false, as floeberg trino config prints it")
	return warnings, nil
}

// missedFieldsWarning returns the warning for a mask that leaves nested fields readable. It includes the command that extends the mask.
func missedFieldsWarning(r *Rule) string {
	path := r.On.Namespace
	if r.On.Name != "" {
		path = append(slices.Clip(path), r.On.Name)
	}
	fix := fmt.Sprintf("floeberg mask create %s --warehouse %s --id %s", usertext.ShellWord(usertext.Dotted(path)), usertext.ShellWord(r.On.Warehouse), r.ID)
	return fmt.Sprintf("mask %s leaves nested fields named %s readable: cover them with %s", r.ID, r.Record.Column, fix)
}

func (s *Rules) listsKeys() bool {
	return s.May(authz.ActionListKeys, authz.Resource{Kind: authz.KindCluster})
}

// othersOnColumn returns up to maxNamed warnings about other rules that have the same type and column as r, and are on
// the same resource or above it.
func (s *Rules) othersOnColumn(v *state.View, r *Rule) (warnings []string, _ error) {
	all, _, err := authz.RulesOver(v, r.On.Resource)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	for _, one := range all {
		if typeOf(one.Rule) != r.Type || types.FoldName(one.Column) != types.FoldName(r.Record.Column) || len(warnings) == maxNamed {
			continue
		}
		if other := s.describe(v, r.On, one.Rule); other.ID != r.ID || !r.On.Covers(one.On) {
			warnings = append(warnings, fmt.Sprintf("%s %s on %s still applies: %s", r.Type, other.ID, nameOf(one.On), other.Summary(true)))
		}
	}
	return warnings, nil
}
