package scan

import (
	"cmp"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// bindFilters binds the client's filter and the policy's row filter to the schema, and combines them with AND.
func (s *Scan) bindFilters(r *Request, masked map[int]bool) error {
	s.filter = always
	if r.Filter != nil {
		f, err := s.bindInAll(r)
		if err != nil {
			return err
		}
		for _, c := range comparisons(nil, f) {
			// The reader will compare the masked value, which is unknown here. Skipping files by the original value would reveal
			// that value to the client.
			if masked[c.FieldID] && !s.leaveToClient(c, c.FieldID) {
				return unsupported("the filter has a masked column by which the table is partitioned")
			}
		}
		if s.filter = f; s.java && slices.ContainsFunc(comparisons(nil, f), findsNaN) {
			s.filter, s.byStatistics = rewrite(f, orNaN), rewrite(f, asLibrary)
		}
	}
	if r.RowFilter != nil {
		f, err := s.schemas[0].RowFilter(r.RowFilter, s.table.Schema(nil), s.table.Schemas())
		if err != nil {
			return err
		}
		for _, c := range comparisons(nil, f) {
			// The client applies the residual filter to values that are already masked, so the residual must omit comparisons with
			// masked columns. Readers apply the policy's whole filter separately, before they mask.
			if masked[c.FieldID] {
				c.JSON = nil
			}
		}
		s.filter = &types.Filter{Op: types.OpAnd, Operands: []*types.Filter{s.filter, f}}
	}
	for _, c := range comparisons(nil, s.filter) {
		if c.Type.IsFloat() && !s.java {
			for i, v := range c.Values {
				c.Values[i] = v.WithoutSignOfZero()
			}
		}
	}
	return nil
}

// bindInAll binds the client's filter in each schema that the client may be using.
// If a comparison differs between those schemas, it is not used to skip files. Schemas in which the filter is invalid are removed from s.schemas.
func (s *Scan) bindInAll(r *Request) (*types.Filter, error) {
	groups, err := s.groupSchemas(r)
	if err != nil {
		return nil, err
	}
	var first *types.Filter
	var unfit error
	s.schemas = nil
	for _, group := range groups {
		f, err := group[0].Filter(r.Filter, r.CaseSensitive)
		if err != nil {
			unfit = err
			continue
		}
		first, s.schemas = cmp.Or(first, f), append(s.schemas, group...)
		all := comparisons(nil, first)
		for i, c := range comparisons(nil, f) {
			if !same(all[i], c) && !s.leaveToClient(all[i], all[i].FieldID, c.FieldID) {
				return nil, unsupported("the comparison %.200s means different things in the schemas %d and %d, and the request does not tell which one the client uses", c.JSON, s.schemas[0].ID(), group[0].ID())
			}
		}
	}
	if first == nil {
		return nil, unfit
	}
	return first, nil
}

// same reports whether two bindings of a comparison match the same rows. If a date column was promoted to a timestamp, equal numbers
// have different units, so the bindings differ.
func same(a, b *types.Filter) bool {
	return a.FieldID == b.FieldID && a.Op == b.Op && slices.Equal(a.Values, b.Values) &&
		(len(a.Values) == 0 || (a.Column.Kind == types.KindDate) == (b.Column.Kind == types.KindDate))
}

// leaveToClient marks the comparison c as unknown, so that it rules out no file. The argument columns lists the ids of the columns
// that c may refer to. It reports whether the client is sure to filter the rows itself.
func (s *Scan) leaveToClient(c *types.Filter, columns ...int) bool {
	c.Op = types.OpUnknown
	return !s.java || !slices.ContainsFunc(columns, s.partitionsBy)
}

// comparisons appends the comparisons of a filter.
func comparisons(dst []*types.Filter, f *types.Filter) []*types.Filter {
	if f.Type != nil {
		return append(dst, f)
	}
	for _, operand := range f.Operands {
		dst = comparisons(dst, operand)
	}
	return dst
}
