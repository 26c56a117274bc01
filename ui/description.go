package ui

import (
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

// descriptionProperty is the property that engines use for the description of a namespace, table or view.
const descriptionProperty = "comment"

// editsDescription reports whether the page for properties is the form for the description. A view has only this form.
func (r *request) editsDescription() bool {
	return r.URL.Query().Has("description") || r.kind() == client.KindView
}

func (r *request) saveDescription(s *subject) (next string, err error) {
	edited, err := r.edited(descriptionProperty, "Description", s.properties[descriptionProperty])
	if err != nil || !edited {
		return r.pageLink(s.place), err
	}
	change := map[string]*string{descriptionProperty: nil}
	if text := strings.TrimSpace(unixLines(r.PostFormValue(descriptionProperty))); text != "" {
		change[descriptionProperty] = &text
	}
	return r.pageLink(s.place) + "&done=description", r.api.ChangeProperties(r.Context(), r.kind(), s.name, s.uuid, change)
}
