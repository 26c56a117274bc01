package scan

import (
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Engines with Iceberg's Java library differ from other clients:
//
//   - They don't filter rows by a comparison that selects whole partitions, so an extra file in a plan
//     adds wrong rows to the result. A plan for them must have exactly the partitions that the library
//     would select. The library orders -0.0 below 0.0.
//   - They order NaN above all numbers. The library follows that order for partition values, but not for
//     statistics. So a plan includes a file with a matching NaN if the library itself would find the file.
//     It also includes each matching NaN partition, because the library's own DELETE removes such a partition.
//   - They change rows by rewriting the whole file. Up to version 1.12, the library omits from the new file the data
//     that the residual filter excludes, which loses rows. So a plan for them has no residual filters.
//   - They ask for the snapshot's schema in every scan, but use it only for time travel. In other scans,
//     their column names come from the table's current schema at the time when they loaded the table.
//   - They can't parse the partition value of a column that the current schema lacks.

// findsNaN reports whether NaN matches the comparison c in an engine that orders NaN above all numbers.
func findsNaN(c *types.Filter) bool {
	return c.Type.IsFloat() && (c.Op == types.OpGreater || c.Op == types.OpGreaterOrEqual)
}

// orNaN extends a comparison to match NaN too, if NaN would satisfy it as the greatest number. For example, x > 1 becomes "x > 1 or x is NaN".
func orNaN(c *types.Filter) *types.Filter {
	if !findsNaN(c) {
		return c
	}
	nan := &types.Filter{Op: types.OpIsNaN, FieldID: c.FieldID, Column: c.Column, Type: c.Type}
	return &types.Filter{Op: types.OpOr, Operands: []*types.Filter{c, nan}}
}

// asLibrary imitates Iceberg's Java library, which does not check all comparisons against statistics. If the library might not check c,
// asLibrary returns the constant true. Otherwise it returns c.
func asLibrary(c *types.Filter) *types.Filter {
	const maxValues = 200
	if c.Transform != nil || c.Op == types.OpNotIn || len(c.Values) > maxValues {
		return always
	}
	return c
}

// rewrite returns a copy of f in which each comparison is replaced by the result of change.
func rewrite(f *types.Filter, change func(*types.Filter) *types.Filter) *types.Filter {
	if f.Type != nil {
		return change(f)
	}
	out := &types.Filter{Op: f.Op}
	for _, operand := range f.Operands {
		out.Operands = append(out.Operands, rewrite(operand, change))
	}
	return out
}

// withNames returns the schemas that contain the columns named in a request. It ignores names that no schema has, such as the names
// of metadata columns.
func withNames(schemas []*types.Schema, r *Request) ([]*types.Schema, error) {
	if len(schemas) == 1 {
		return schemas, nil
	}
	filtered, err := filterColumns(r)
	if err != nil {
		return nil, err
	}
	// Check the filter's names first: for a DELETE, Spark selects columns by the snapshot's names, but filters by the current names.
	for i, name := range slices.Concat(filtered, r.Select) {
		// The Java library takes the selected names from its own schema, so their letter case is exact.
		caseSensitive := r.CaseSensitive || i >= len(filtered)
		var having []*types.Schema
		for _, schema := range schemas {
			if ids, err := schema.FieldIDs([]string{name}, caseSensitive); err != nil || len(ids) > 0 {
				having = append(having, schema)
			}
		}
		if having != nil {
			schemas = having
		}
	}
	return schemas, nil
}

func filterColumns(r *Request) ([]string, error) {
	if r.Filter == nil {
		return nil, nil
	}
	return types.FilterColumns(r.Filter)
}

// groupSchemas groups the schemas of the scan. Within a group, the filter's names resolve to the same field ids and types.
func (s *Scan) groupSchemas(r *Request) ([][]*types.Schema, error) {
	if len(s.schemas) == 1 {
		return [][]*types.Schema{s.schemas}, nil
	}
	names, err := filterColumns(r)
	if err != nil {
		return nil, err
	}
	var groups [][]*types.Schema
	index := map[string]int{}
	for _, schema := range s.schemas {
		var key []byte
		for _, name := range names {
			ids, err := schema.FieldIDs([]string{name}, r.CaseSensitive)
			if err != nil {
				return nil, err
			}
			for _, id := range ids {
				t, _, err := s.table.FieldType(schema, id)
				if err != nil {
					return nil, err
				}
				key = fmt.Appendf(key, "%q %d %s,", name, id, t)
			}
		}
		i, ok := index[string(key)]
		if !ok {
			i = len(groups)
			index[string(key)], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], schema)
	}
	return groups, nil
}

// checkDropped refuses a Java client's scan that reads a dropped column, if that column is the source of an identity partition. The
// plan has null for the partition value, and the client would use that null as the column's value. Only the first request of a scan
// is checked.
func (s *Scan) checkDropped(r *Request) error {
	if !s.java || len(r.SchemaIDs) > 0 {
		return nil
	}
	for _, p := range s.table.PartitionSpecs() {
		for _, f := range s.specs[p.ID].fields {
			if !f.untyped || f.transform == nil || !f.transform.Identity() {
				continue
			}
			for _, schema := range s.schemas {
				selected, err := schema.FieldIDs(r.Select, true)
				if err != nil {
					return err
				}
				if _, has, _ := s.table.FieldType(schema, f.source); has && (len(r.Select) == 0 || slices.Contains(selected, f.source)) {
					return unsupported("the scan reads the dropped column of partition field %s, whose values Iceberg's Java library can't take from a plan", f.name)
				}
			}
		}
	}
	return nil
}
