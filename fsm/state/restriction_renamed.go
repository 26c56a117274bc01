package state

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
)

// RenamedColumns are the restricted columns that the earlier tables of a name have renamed, the oldest first.
type RenamedColumns []*RenamedColumn

// RenamedColumns returns those of a table's name. dbt's temporary names have those of their model.
func (v *View) RenamedColumns(table RuleScope) (RenamedColumns, error) {
	table.Entry = LastingName(table.Entry)
	rec, _, err := v.Rules(table)
	return rec.GetRenamed(), err
}

// Extend returns the rules, each followed by a copy for each later name of its column.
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
