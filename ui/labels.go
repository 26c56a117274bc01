package ui

import (
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// labelRow is a label of a table, a view or one of its columns, or a property of a namespace.
type labelRow struct{ column, name, value string }

// labels lists the labels of a place, and sets or removes one.
func (c *console) labels(r *request) (templ.Component, error) {
	return r.editForm(1, labelsForm, func(s *subject) (string, error) {
		done, name, value := "remove", r.PostFormValue("name"), (*string)(nil)
		if r.PostFormValue("remove") == "" {
			text := strings.TrimSpace(r.PostFormValue("value"))
			done, name, value = "set", strings.TrimSpace(name), &text
		}
		return r.editLink(s.place, "labels") + "&done=" + done, r.changeLabel(s, r.PostFormValue("column"), name, value)
	})
}

func (s *subject) labelRows() (rows []labelRow) {
	add := func(column string, values map[string]string) {
		for _, name := range sorted(values) {
			rows = append(rows, labelRow{column, name, values[name]})
		}
	}
	add("", s.labels.Labels)
	for _, column := range sorted(s.labels.ColumnLabels) {
		add(column, s.labels.ColumnLabels[column])
	}
	return rows
}

// changeLabel sets a label, or removes it if the value is nil.
func (r *request) changeLabel(s *subject, column, name string, value *string) error {
	change := map[string]*string{name: value}
	switch {
	case r.kind() == client.KindNamespace && value == nil:
		return r.api.PostCatalog(r.Context(), map[string]any{"removals": []string{name}}, s.name, "properties")
	case r.kind() == client.KindNamespace:
		return r.api.PostCatalog(r.Context(), map[string]any{"updates": change}, s.name, "properties")
	case column == "":
		return r.api.ChangeLabels(r.Context(), r.kind(), s.name, management.ChangeLabels{Labels: change})
	}
	id, err := s.labels.FieldID(column)
	if err != nil {
		return err
	}
	return r.api.ChangeLabels(r.Context(), r.kind(), s.name, management.ChangeLabels{Fields: []management.ChangeFieldLabels{{FieldID: id, Labels: change}}})
}
