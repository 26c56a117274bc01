package search

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// description has the searchable parts of a namespace, a table or a view.
type description struct {
	name, location, uuid string
	schema               *types.Schema
	properties           map[string]string
}

// describe returns the searchable parts of the namespace, table or view that is stored under key.
func describe(v *state.View, key string, value state.Value) (*description, error) {
	hit, err := parseKey(key)
	if err != nil {
		return nil, err
	}
	switch hit.Kind {
	case Table:
		rec := &state.Table{}
		if err := state.Decode(value, rec); err != nil {
			return nil, err
		}
		t, err := metadata.ReadWithoutHistory(v, rec.GetId())
		if err != nil {
			return nil, err
		}
		return &description{hit.Name, t.Location(), t.UUID(), t.Schema(nil), t.Properties()}, nil
	case View:
		rec := &state.ViewEntry{}
		if err := state.Decode(value, rec); err != nil {
			return nil, err
		}
		view, err := iceberg.ParseView(rec.GetMetadata())
		if err != nil {
			return nil, err
		}
		return &description{hit.Name, view.Location(), view.UUID(), view.Schema(), view.Properties()}, nil
	}
	rec := &state.Namespace{}
	if err := state.Decode(value, rec); err != nil {
		return nil, err
	}
	return &description{name: hit.Name, location: rec.GetLocation(), properties: rec.GetProperties()}, nil
}

// Longer texts are cut. Some engines store whole schemas in a property.
const maxPairBytes, maxCommentBytes = 300, 1000

// texts returns the columns, comments, properties and labels.
func (d *description) texts(labels state.Value) ([]Match, error) {
	fields, err := d.schema.AllFields()
	if err != nil {
		return nil, err
	}
	rec := &state.Labels{}
	if labels.Revision > 0 {
		if err := state.Decode(labels, rec); err != nil {
			return nil, err
		}
	}
	var out []Match
	columns := map[int]string{} // of those with labels
	for _, f := range fields {
		out = append(out, Match{Place: InColumn, Text: f.Path})
		if f.Doc != nil && *f.Doc != "" {
			out = append(out, Match{InComment, f.Path, cut(*f.Doc, maxCommentBytes)})
		}
		if len(rec.GetFields()) > 0 {
			columns[f.ID] = f.Path
		}
	}
	out = append(out, pairs(InProperty, "", d.properties)...)
	out = append(out, pairs(InLabel, "", rec.GetObject())...)
	for _, id := range slices.Sorted(maps.Keys(rec.GetFields())) {
		out = append(out, pairs(InLabel, columns[int(id)], rec.GetFields()[id].GetLabels())...)
	}
	if len(rec.GetColumns()) > 0 {
		for _, f := range fields {
			out = append(out, pairs(InLabel, f.Path, rec.GetColumns()[types.FoldName(f.Path)].GetLabels())...)
		}
	}
	return out, nil
}

func pairs(in Place, column string, of map[string]string) (out []Match) {
	for _, key := range slices.Sorted(maps.Keys(of)) {
		if in == InProperty && (iceberg.IsStatistic(key) || strings.HasSuffix(key, "metadata_location")) {
			continue // All readers share the index, and a mask or filter hides these from some.
		}
		if in == InProperty && key == "comment" { // where engines store COMMENT
			out = append(out, Match{Place: InComment, Text: cut(of[key], maxCommentBytes)})
		} else {
			out = append(out, Match{in, column, cut(key+"="+of[key], maxPairBytes)})
		}
	}
	return out
}

// cut returns at most limit bytes of a text. A shortened result is a copy, so that the long text can be garbage collected.
func cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.Clone(strings.ToValidUTF8(text[:limit], ""))
}
