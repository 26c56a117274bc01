package ui

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/a-h/templ"
)

// properties lists the properties of a namespace or a table, and sets or removes one. If the property may have changed since the form was
// shown, the handler refuses to change it.
func (c *console) properties(r *request) (templ.Component, error) {
	if r.editsDescription() {
		return r.editForm(1, descriptionForm, r.saveDescription)
	}
	return r.editForm(1, propertiesForm, func(s *subject) (string, error) {
		done, name, value := "remove", r.PostFormValue("name"), (*string)(nil)
		if r.PostFormValue("remove") == "" {
			done, value = "set", new(strings.TrimSpace(r.PostFormValue("value")))
			if _, exists := s.properties[name]; !exists {
				name = strings.TrimSpace(name)
			}
		}
		now, exists := s.properties[name]
		switch {
		case name == "" && value != nil:
			return "", errors.New("Nothing was changed. Enter the name of the property.") //nolint:staticcheck // shown as a sentence
		case exists && r.PostFormValue("seen") != s.propertyDigest(name) && r.PostFormValue("seen_all") != s.propertiesDigest():
			return "", fmt.Errorf("Nothing was changed. The property %s now has the value “%s”. To change it anyway, press the button again.", clipped(name), clipped(now)) //nolint:staticcheck // shown as a sentence
		case value != nil && *value == "" && !fitsField(now):
			return "", errors.New("Nothing was changed. Enter a new value, or press Remove.") //nolint:staticcheck // shown as a sentence
		}
		change := map[string]*string{name: value}
		if err := r.confirmRetention(s, change); err != nil {
			return "", err
		}
		if err := r.api.ChangeProperties(r.Context(), r.kind(), s.name, s.uuid, change); err != nil {
			return "", err
		}
		return r.afterEdit(s, "properties", done), nil
	})
}

// confirmRetention makes the user confirm a property change that sets a new row retention. Until the user has confirmed, confirmRetention shows the
// retention's effects as warnings in s, and returns errUnconfirmed.
func (r *request) confirmRetention(s *subject, change map[string]*string) error {
	if s.table == nil || r.PostFormValue("confirmed") == r.retentionDigest(s) {
		return nil
	}
	preview, err := r.slowAPI.PreviewRetention(r.Context(), s.name, change)
	if preview == nil {
		return err
	}
	if s.warnings = preview.Summary; preview.Retention.NeedsConfirmation {
		s.warnings = append(s.warnings, "after the first run, the table's page Maintain has a button for that confirmation")
	}
	return errUnconfirmed
}

// retentionDigest hashes the submitted property together with the table's current properties, so that a confirmation is valid only for
// that retention rule.
func (r *request) retentionDigest(s *subject) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r.PostFormValue("name"), r.PostFormValue("value"), s.properties)))
}

// propertyDigest hashes a property's name and current value. The form sends the hash back, so that a concurrent change of the property is detected.
func (s *subject) propertyDigest(name string) string {
	value, exists := s.properties[name]
	if !exists {
		return ""
	}
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q %q", name, value)))
}

// propertiesDigest is like propertyDigest for all properties. It applies if the user types the name of a property.
func (s *subject) propertiesDigest() string {
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q", s.properties)))
}

// fitsField reports whether a value survives unchanged in the form's input field. The field changes a value that is too long, has line breaks,
// or has surrounding spaces.
func fitsField(value string) bool {
	return clipped(value) == value && strings.TrimSpace(value) == value && !strings.ContainsAny(value, "\r\n")
}

// editedProperty returns the name and the value to fill into the form's fields. It also returns the propertyDigest of that property's current value.
func (r *request) editedProperty(s *subject) (name, value, seen string) {
	name = r.URL.Query().Get("edit")
	if value = s.properties[name]; !fitsField(value) {
		value = ""
	}
	if r.Method == http.MethodPost && r.PostFormValue("remove") == "" {
		name, value = r.PostFormValue("name"), r.PostFormValue("value")
	}
	return name, value, orElse(s.propertyDigest(name), s.propertyDigest(strings.TrimSpace(name)))
}

// propertyNames returns one page of the sorted property names, and the URL of the next page.
func (r *request) propertyNames(s *subject) (names []string, next string) {
	return fitting(r, "properties", sorted(s.properties), roomForRows, func(name *string) int {
		return 600 + len(r.URL.RawQuery) + 7*htmlSize(*name) + htmlSize(s.properties[*name])
	})
}
