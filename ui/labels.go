package ui

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/management"
)

// labelRow is a label on a table, on a view, or on a column. For a label on a column, labelRow.field is the column's field id. Otherwise
// labelRow.field is "".
type labelRow struct{ field, column, name, value string }

// labels lists the labels of a place, and sets or removes one.
func (c *console) labels(r *request) (templ.Component, error) {
	return r.editForm(1, labelsForm, func(s *subject) (string, error) {
		done, name, value := "remove", r.PostFormValue("name"), (*string)(nil)
		if r.PostFormValue("remove") == "" {
			text := strings.TrimSpace(r.PostFormValue("value"))
			done, name, value = "set", strings.TrimSpace(name), &text
		}
		if err := r.changeLabel(s, name, value); err != nil {
			return "", err
		}
		return r.afterEdit(s, "labels", done), nil
	})
}

func (s *subject) labelRows() (rows []labelRow) {
	add := func(field, column string, values map[string]string) {
		for _, name := range sorted(values) {
			rows = append(rows, labelRow{field, column, name, values[name]})
		}
	}
	add("", "", s.labels.Labels)
	for _, f := range s.labels.Fields() {
		add(strconv.Itoa(f.ID), s.labels.ColumnName(f.ID), f.Labels)
	}
	return rows
}

// changeLabel sets a label, or removes it if the value is nil.
func (r *request) changeLabel(s *subject, name string, value *string) error {
	change := map[string]*string{name: value}
	if r.PostFormValue("field") == "" && r.PostFormValue("column") == "" {
		return r.api.ChangeLabels(r.Context(), r.kind(), s.name, management.ChangeLabels{Labels: change})
	}
	id, err := r.postedField(s)
	if err != nil {
		return err
	}
	return r.api.ChangeLabels(r.Context(), r.kind(), s.name, management.ChangeLabels{Fields: []management.ChangeFieldLabels{{FieldID: id, Labels: change}}})
}

// postedField returns the field id of the column that the submitted form refers to. Columns may have been renamed since the form was shown, so a
// name may now mean another column. If the user picked a listed column, the form therefore sends its id. If the user typed a name, the name is
// accepted only if the schema has not changed.
func (r *request) postedField(s *subject) (int32, error) {
	if field := r.PostFormValue("field"); field != "" {
		id, err := strconv.ParseInt(field, 10, 32)
		if err != nil {
			return 0, fmt.Errorf("there is no column with field id %s", field)
		}
		return int32(id), nil
	}
	if r.PostFormValue("schema") != strconv.Itoa(s.schemaID) {
		return 0, errors.New("Nothing was changed. The columns have changed since you opened the form. Check the column's name, and set the label again.") //nolint:staticcheck // shown as a sentence
	}
	return s.labels.FieldID(r.PostFormValue("column"))
}
