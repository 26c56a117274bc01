//go:build engines

package conformance_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// renamedSuffix is added to the name of a column by each rename.
const renamedSuffix = "2"

type textColumn struct {
	ID       int    `json:"id"`
	Name     string `json:"name"`
	Type     string `json:"type"`
	Required bool   `json:"required"`
}

func (c textColumn) firstName() string { return strings.TrimRight(c.Name, renamedSuffix) }

// observation is a table or view as the analyst sees it.
type observation struct {
	uuid    string
	columns []textColumn
	// hidden has the names of the columns that are masked or denied.
	hidden map[string]bool
}

// columnID identifies a column, even after the column or its table is renamed.
type columnID struct{ uuid, firstName string }

// checkAccess reads all tables and views, and checks three rules:
//   - The guest may load only the names that the admin has shared; see checkMark.
//   - A column that was hidden from the analyst must stay hidden, even if its table is renamed or another table takes over the name.
//   - A temporary table or view that dbt creates for a model must hide the same columns as the model.
func (w *writerRound) checkAccess() {
	w.listEntries()
	for _, name := range slices.Sorted(maps.Keys(w.model.entries)) { // A dbt model sorts before its temporary names.
		model := state.DbtModel(name)
		now, before := w.observe(name), w.byName[name]
		w.checkMark(name, now.uuid)
		if model != "" {
			before = w.byName[model]
		}
		for _, column := range now.columns {
			id := columnID{now.uuid, column.firstName()}
			wasHidden := before.hidden[column.Name] || w.hidden[id]
			if wasHidden && !now.hidden[column.Name] {
				w.fatalf("the analyst reads %s of %s; hidden by the name: %t, in the table: %t", column.Name, name, before.hidden[column.Name], w.hidden[id])
			}
			w.hidden[id] = wasHidden
			if model == "" { // Under a temporary name, one hidden column may cause all columns to be hidden.
				w.hidden[id] = now.hidden[column.Name]
			}
		}
		w.byName[name] = now
	}
}

func (w *writerRound) listEntries() {
	w.model.entries = map[string]string{}
	for _, namespace := range w.namespaces() {
		for _, kind := range []string{"tables", "views"} {
			var list struct{ Identifiers []struct{ Name string } }
			w.ask(grantsAdmin, 0, true, "GET", pathOfNamespace(namespace)+"/"+kind, nil, &list)
			for _, id := range list.Identifiers {
				w.model.entries[namespace+"."+id.Name] = kind
			}
		}
	}
}

func (w *writerRound) observe(name string) observation {
	o := observation{hidden: map[string]bool{}}
	o.uuid, o.columns = w.describe(name)
	masks, allowed := w.masksOf(name)
	for _, column := range o.columns {
		o.hidden[column.Name] = !allowed || slices.Contains(masks, fieldMask{column.ID})
	}
	switch {
	case !allowed:
		w.counts["denied"]++
	case len(masks) > 0:
		w.counts["masked"]++
	default:
		w.counts["clear"]++
	}
	return o
}

// describe returns the UUID and the current columns of a table or view.
func (w *writerRound) describe(name string) (string, []textColumn) {
	var loaded struct {
		Metadata struct {
			TableUUID string `json:"table-uuid"`
			ViewUUID  string `json:"view-uuid"`
			SchemaID  int    `json:"current-schema-id"`
			VersionID int    `json:"current-version-id"`
			Versions  []struct {
				ID       int `json:"version-id"`
				SchemaID int `json:"schema-id"`
			}
			Schemas []struct {
				ID     int `json:"schema-id"`
				Fields []textColumn
			}
		}
	}
	w.ask(grantsAdmin, 0, true, "GET", w.pathOfEntry(name), nil, &loaded)
	m := loaded.Metadata
	for _, version := range m.Versions {
		if version.ID == m.VersionID {
			m.SchemaID = version.SchemaID
		}
	}
	for _, schema := range m.Schemas {
		if schema.ID == m.SchemaID {
			return m.TableUUID + m.ViewUUID, schema.Fields
		}
	}
	w.fatalf("%s has no current schema", name)
	return "", nil
}

type fieldMask struct {
	ID int `json:"field-id"`
}

type readRestrictions struct {
	Masks []fieldMask `json:"required-column-projections"`
}

// masksOf returns the analyst's masks. Loading a view returns no masks, so a view's masks are taken from "policy explain".
func (w *writerRound) masksOf(name string) (masks []fieldMask, allowed bool) {
	load := client.Request{Method: "GET", Path: w.pathOfEntry(name), Header: http.Header{serve.CapabilitiesHeader: {"read-restrictions"}}}
	res := w.send(w.analyst, load)
	if res.Status != http.StatusOK {
		return nil, false
	}
	if w.kindOf(name) == "table" {
		var table struct {
			Restrictions readRestrictions `json:"read-restrictions"`
		}
		if err := res.Decode(&table); err != nil {
			w.fatalf("loading %s: %v", name, err)
		}
		return table.Restrictions.Masks, true
	}
	var explained struct {
		Restrictions readRestrictions `json:"read_restrictions"`
		Problem      string           `json:"restriction_problem"`
	}
	parent, last := splitName(name)
	w.ask(grantsAdmin, 0, true, "POST", "/management/v1/policies/explain", client.Object{
		"principal": client.Object{"id": "trino:ann", "groups": analystGroups}, "action": "LoadView",
		"resource": client.Object{"type": "View", "warehouse": "default", "namespace": levelsOf(parent), "name": last},
	}, &explained)
	return explained.Restrictions.Masks, explained.Problem == ""
}
