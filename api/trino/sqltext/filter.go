package sqltext

import (
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Restrictions are the restrictions of one table.
type Restrictions struct {
	// Filters are the conditions that each row must satisfy.
	Filters []string

	set     restriction.Set
	bound   *restriction.Bound
	schemas [][]types.Field
}

// Translate converts a table's restrictions to Trino SQL. It returns restriction.ErrUnfit or ErrUntranslatable if they
// can't be applied, in which case the table must not be read.
func Translate(set restriction.Set, l *types.SchemaHistory) (*Restrictions, error) {
	bound, err := set.Bind(l)
	if err != nil {
		return nil, err
	}
	out := &Restrictions{set: set, bound: bound, schemas: l.Schemas()}
	for _, r := range set {
		predicate, err := r.FilterFor(l)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUntranslatable, err)
		}
		if predicate == nil {
			continue
		}
		resolved, err := predicate.Resolve(l)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUntranslatable, err)
		}
		filter, err := out.condition(resolved)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(out.Filters, filter) {
			out.Filters = append(out.Filters, filter)
		}
	}
	return out, nil
}

// forms maps each predicate to its SQL format string. The format's arguments are either the operands, or the column and the values. In SQL, a
// comparison with null is never true, even inside NOT. A translated filter may therefore hide more rows in Trino than the same filter hides in
// another engine, but never fewer.
var forms = map[string]string{
	"true": "true", "false": "false", "and": "(%s AND %s)", "or": "(%s OR %s)", "not": "(NOT %s)",
	"is-null": "(%s IS NULL)", "not-null": "(%s IS NOT NULL)", "is-nan": "is_nan(%s)", "not-nan": "(NOT is_nan(%s))",
	"eq": "(%s = %s)", "not-eq": "(%s <> %s)", "lt": "(%s < %s)", "lt-eq": "(%s <= %s)", "gt": "(%s > %s)", "gt-eq": "(%s >= %s)",
	"starts-with": "starts_with(%s, %s)", "not-starts-with": "(NOT starts_with(%s, %s))",
	"in": "(%s IN (%s))", "not-in": "(%s NOT IN (%s))",
}

// emptySets holds the SQL format strings for "in" and "not-in" with an empty set, because SQL has no empty IN list.
var emptySets = map[string]string{"in": "IF(%s IS NOT NULL, false)", "not-in": forms["not-null"]}

func (r *Restrictions) condition(c types.Condition) (string, error) {
	form, ok := forms[c.Op]
	if !ok {
		return "", fmt.Errorf("%w: the predicate %s", ErrUntranslatable, c.Op)
	}
	var arguments []any
	for _, operand := range c.Operands {
		sql, err := r.condition(operand)
		if err != nil {
			return "", err
		}
		arguments = append(arguments, sql)
	}
	if len(c.Path) == 0 {
		return fmt.Sprintf(form, arguments...), nil
	}
	column, err := r.reference(c.Path)
	if err != nil {
		return "", err
	}
	if len(c.Values) == 0 {
		if empty, isSet := emptySets[c.Op]; isSet {
			form = empty
		}
		return fmt.Sprintf(form, column), nil
	}
	values := make([]string, len(c.Values))
	for i, value := range c.Values {
		if values[i], err = literal(c.Path[len(c.Path)-1].Type, value); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf(form, column, strings.Join(values, ", ")), nil
}

// reference returns the SQL expression for the field at the end of path. Trino resolves names in the schema of the
// snapshot that it reads. So reference fails if the names resolve to a different field in any of the table's schemas.
func (r *Restrictions) reference(path []types.Field) (string, error) {
	for _, fields := range r.schemas {
		if meansOther(fields, path) {
			return "", fmt.Errorf("%w: another field has had the name of %s", ErrUntranslatable, path[len(path)-1].Name)
		}
	}
	sql := identifier(path[0].Name)
	if len(path) > 1 {
		sql = "IF(true, " + sql + ")" // If the table is also named a, Trino would resolve a plain a.b to its column b.
	}
	for _, f := range path[1:] {
		sql += "." + identifier(f.Name)
	}
	return sql, nil
}

// meansOther reports whether the names in path, looked up in fields, can resolve to a field with a different id than
// the last element of path. This happens if a name was reused, or if two names collide after case folding.
func meansOther(fields, path []types.Field) bool {
	name := types.FoldName(path[0].Name)
	return slices.ContainsFunc(fields, func(f types.Field) bool {
		switch {
		case types.FoldName(f.Name) != name:
			return false
		case len(path) == 1:
			return f.ID != path[0].ID
		}
		return meansOther(f.Type.Fields, path[1:])
	})
}
