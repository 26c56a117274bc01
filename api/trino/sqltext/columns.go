package sqltext

import (
	"errors"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// ErrOtherTable is returned when no schema of the table has the columns that Trino asks about.
var ErrOtherTable = errors.New("no schema of the table has these columns")

// Column is the name and the type of a top-level column, as Trino reports them.
type Column struct{ Name, Type string }

// isHidden reports whether a name could belong to one of Trino's hidden columns, such as $path.
func isHidden(name string) bool { return strings.HasPrefix(name, "$") }

// Masks returns the SQL that replaces each column, or "" if the column is not masked. The columns may come from any of the
// table's schemas, because a query can read an old snapshot.
func (r *Restrictions) Masks(columns []Column) ([]string, error) {
	out := make([]string, len(columns))
	if len(r.bound.Masked()) == 0 && !r.set.DependsOnColumns() {
		return out, nil
	}
	schemas := r.schemasWith(slices.DeleteFunc(slices.Clone(columns), func(c Column) bool { return isHidden(c.Name) }))
	if len(schemas) == 0 {
		return nil, ErrOtherTable
	}
	if len(r.bound.Masked()) == 0 {
		return out, nil
	}
	for i, c := range columns {
		if isHidden(c.Name) {
			out[i] = null // $path and $partition show the values of partitions.
			continue
		}
		for _, s := range schemas {
			for _, f := range s[types.FoldName(c.Name)] {
				switch mask := r.mask(f, identifier(f.Name)); {
				case out[i] == "":
					out[i] = mask
				case mask != "" && mask != out[i]:
					out[i] = null
				}
			}
		}
	}
	return out, nil
}

// schema maps the case-folded names of a schema's top-level columns to the columns.
type schema map[string][]types.Field

// schemasWith returns the schemas that fit the columns best: by their names, then their order, then their types.
func (r *Restrictions) schemasWith(columns []Column) (best []schema) {
	most := 0
	for _, fields := range r.schemas {
		s := schema{}
		for _, f := range fields {
			s[types.FoldName(f.Name)] = append(s[types.FoldName(f.Name)], f)
		}
		fit := 0
		switch {
		case slices.ContainsFunc(columns, func(c Column) bool { return s[types.FoldName(c.Name)] == nil }):
			continue
		case !slices.EqualFunc(fields, columns, func(f types.Field, c Column) bool { return types.FoldName(f.Name) == types.FoldName(c.Name) }):
		case !slices.EqualFunc(fields, columns, func(f types.Field, c Column) bool { return plainType(typeName(f.Type)) == plainType(c.Type) }):
			fit = 1
		default:
			fit = 2
		}
		if fit > most {
			best, most = nil, fit
		}
		if fit == most {
			best = append(best, s)
		}
	}
	return best
}

// plainType removes the parts of a type's name that differ between versions of Trino.
func plainType(name string) string { return types.FoldName(typeNoise.Replace(name)) }

var typeNoise = strings.NewReplacer(`"`, "", " ", "")

var typeNames = map[types.Kind]string{
	types.KindInt: "integer", types.KindLong: "bigint", types.KindFloat: "real", types.KindString: "varchar",
	types.KindFixed: "varbinary", types.KindBinary: "varbinary", types.KindTime: "time(6)",
	types.KindTimestamp: "timestamp(6)", types.KindTimestamptz: "timestamp(6) with time zone",
	types.KindTimestampNs: "timestamp(9)", types.KindTimestamptzNs: "timestamp(9) with time zone",
	types.KindStruct: "row", types.KindList: "array", types.KindMap: "map",
}

// typeName returns the name that Trino shows for a type. The result is not valid SQL, because field names are not quoted.
func typeName(t *types.Type) string {
	name, ok := typeNames[t.Kind]
	if !ok {
		return t.String()
	}
	if len(t.Fields) == 0 {
		return name
	}
	parts := make([]string, len(t.Fields))
	for i, f := range t.Fields {
		if parts[i] = typeName(f.Type); t.Kind == types.KindStruct {
			parts[i] = f.Name + " " + parts[i]
		}
	}
	return name + "(" + strings.Join(parts, ", ") + ")"
}
