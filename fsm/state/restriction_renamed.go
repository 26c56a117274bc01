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
