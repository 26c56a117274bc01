package ui

import (
	"slices"

	"github.com/floeberg/floeberg/api/client"
)

// fieldChange is a difference of a field between two schemas.
type fieldChange struct {
	column, verb string
	// before and after are empty if the verb alone describes the change.
	before, after string
}

// schemaChanges returns the differences between two schemas. A field keeps its id for life, so a
// column that is dropped and added again is not the same one.
func schemaChanges(before, after []client.Field) (changes []fieldChange) {
	was, is := fieldsByID(before), fieldsByID(after)
	for i := range after {
		f := &after[i]
		old := was[f.ID]
		if old == nil {
			changes = append(changes, fieldChange{f.FullName(), "added", "", f.Type + ", " + nullability(f)})
			continue
		}
		for _, c := range []fieldChange{
			{verb: "renamed", before: old.Name, after: f.Name},
			{verb: "type changed", before: old.Type, after: f.Type},
			{verb: "nulls changed", before: nullability(old), after: nullability(f)},
			{verb: "comment changed", before: old.Doc, after: f.Doc},
			{verb: "default changed", before: old.Default, after: f.Default},
			{verb: "identifier changed", before: yesNo(old.Identifier), after: yesNo(f.Identifier)},
		} {
			if c.column = f.FullName(); c.before != c.after {
				changes = append(changes, c)
			}
		}
	}
	for i := range before {
		if f := &before[i]; is[f.ID] == nil {
			changes = append(changes, fieldChange{f.FullName(), "dropped", f.Type + ", " + nullability(f), ""})
		}
	}
	oldOrder, newOrder := keptChildren(before, is), keptChildren(after, was)
	if !slices.Equal(oldOrder[0], newOrder[0]) {
		changes = append(changes, fieldChange{column: "all columns", verb: "order changed"})
	}
	for i := range after {
		if f := &after[i]; f.ID != 0 && !slices.Equal(oldOrder[f.ID], newOrder[f.ID]) {
			changes = append(changes, fieldChange{column: f.FullName(), verb: "order changed"})
		}
	}
	return changes
}

func fieldsByID(fields []client.Field) map[int]*client.Field {
	byID := make(map[int]*client.Field, len(fields))
	for i := range fields {
		byID[fields[i].ID] = &fields[i]
	}
	return byID
}

// keptChildren returns the ids of the fields that also exist in the other schema, grouped by the id of their parent field.
func keptChildren(fields []client.Field, other map[int]*client.Field) map[int][]int {
	children := map[int][]int{}
	for i := range fields {
		if f := &fields[i]; other[f.ID] != nil {
			children[f.ParentID] = append(children[f.ParentID], f.ID)
		}
	}
	return children
}

func nullability(f *client.Field) string {
	if f.Required {
		return "required"
	}
	return "optional"
}

// schemaStep describes the changes from one schema to the next. It may list only some of them.
type schemaStep struct {
	// key identifies the step in a URL. It is the id of the schema, or wentBack.
	key, id int
	// before is the id of the previous schema, or -1 for the oldest schema.
	before int
	fields string
	// changes has at most changesPerStep entries, unless the page shows only this schema. The field total counts all changes.
	changes []fieldChange
	total   int
}

const changesPerStep = 10

// wentBack is the key of an extra schemaStep, which leads from the newest schema back to the current one. The step exists only if the current
// schema is not the newest. This can happen because engines reuse an earlier schema if a change results in the same columns.
const wentBack = -2

// schemaSteps returns one page of a table's schema history, the newest schema first. It also returns the URL of the next page, or "". If the
// URL has the parameter "schema", the result has only that schema, with all its changes.
func schemaSteps(r *request, schemas *client.Schemas, current int) (steps []schemaStep, next string) {
	ids := schemas.IDs()
	if len(ids) > 0 && ids[len(ids)-1] != current {
		ids = append(ids, wentBack)
	}
	slices.Reverse(ids)
	size := func(c *fieldChange) int { return 200 + htmlSize(c.column, c.before, c.after) }
	stepOf := func(key int) schemaStep {
		id := key
		if key == wentBack {
			id = current
		}
		fields := schemas.Fields(id)
		step := schemaStep{key: key, id: id, before: -1, fields: fieldCount(fields)}
		if older := slices.Index(ids, key) + 1; older < len(ids) {
			step.before = ids[older]
			step.changes = schemaChanges(schemas.Fields(step.before), fields)
		}
		step.total = len(step.changes)
		return step
	}
	if id := shownSchema(r, -1); slices.Contains(ids, id) {
		step := stepOf(id)
		step.changes, next = fitting(r, "schemas", step.changes, roomForRows, size)
		return []schemaStep{step}, next
	}
	_, next = fitting(r, "schemas", ids, roomForRows, func(id *int) int {
		step, bytes := stepOf(*id), 800+2*len(r.URL.RawQuery)
		step.changes = step.changes[:min(step.total, changesPerStep)]
		for i := range step.changes {
			if bytes += size(&step.changes[i]); bytes > roomForRows/2 {
				step.changes = step.changes[:i+1]
				break
			}
		}
		steps = append(steps, step)
		return bytes
	})
	if next != "" && len(steps) > 1 { // the last one did not fit
		steps = steps[:len(steps)-1]
	}
	return steps, next
}
