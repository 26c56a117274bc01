package state

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
)

// RenamedColumns lists column renames, oldest first. It covers only columns that have a mask or filter. The renames happened in earlier tables
// that had the same name as the current table.
type RenamedColumns []*RenamedColumn

// RenamedColumns returns the column renames that are recorded for a table's name. For a temporary dbt name, it returns the model's renames.
func (v *View) RenamedColumns(table RuleScope) (RenamedColumns, error) {
	table.Entry = LastingName(table.Entry)
	rec, _, err := v.Rules(table)
	return rec.GetRenamed(), err
}

// Is reports whether c is the rename of the column from to the column to, in any letter case.
func (c *RenamedColumn) Is(from, to string) bool {
	return strings.EqualFold(c.GetFrom(), from) && strings.EqualFold(c.GetTo(), to)
}

// Extends reports whether the rename of from to to extends a rule. The rule may name that column itself, or cover it through earlier renames.
func (renamed RenamedColumns) Extends(rule *Rule, from, to string) bool {
	namesColumn := func(r *Rule) bool { return strings.EqualFold(r.Column, from) }
	for i, column := range slices.Backward(renamed) {
		if column.Is(from, to) {
			return slices.ContainsFunc(renamed[:i].Extend(rule), namesColumn)
		}
	}
	return false
}

// Extend returns the given rules, plus copies for renamed columns. Each rule is followed by one copy for each new name of its column.
func (renamed RenamedColumns) Extend(rules ...*Rule) []*Rule {
	if len(renamed) == 0 {
		return rules
	}
	var out []*Rule
	for _, rule := range rules {
		copies := []*Rule{rule}
		covers := func(column string) bool {
			return slices.ContainsFunc(copies, func(r *Rule) bool { return strings.EqualFold(r.Column, column) })
		}
		for _, column := range renamed {
			if covers(column.From) && !covers(column.To) {
				later := proto.CloneOf(rule)
				later.Column = column.To
				copies = append(copies, later)
			}
		}
		out = append(out, copies...)
	}
	return out
}
