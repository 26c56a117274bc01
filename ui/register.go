package ui

import (
	"errors"
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// register adds an existing table to a namespace. It registers the table as an import, because another catalog may still use the table's
// files.
func (c *console) register(r *request) (templ.Component, error) {
	return r.editForm(1, registerForm, func(s *subject) (string, error) {
		table, file := s.child(strings.TrimSpace(r.PostFormValue("name"))), strings.TrimSpace(r.PostFormValue("location"))
		if titleOf(table) == "" || !strings.Contains(file, ".json") {
			return "", errors.New("Enter a table name and the location of its metadata file: a .metadata.json file, not the table's directory.") //nolint:staticcheck // shown as a sentence
		}
		if r.PostFormValue("confirmed") != r.PostFormValue("location") {
			query := url.Values{"name": {titleOf(table)}, "metadata_location": {file}, "find_later": {"true"}}
			preview, err := client.Call(r.Context(), r.api, management.OpPreviewRegister.Of(s.name).With(query))
			if err != nil {
				return "", err
			}
			s.warnings = registerWarnings(preview)
			if len(s.warnings) > 0 {
				return "", errUnconfirmed
			}
		}
		return table.link(tablePath, table.name) + "&done=register", r.api.ImportTable(r.Context(), table.name, file, "", nil)
	})
}

func registerWarnings(p *management.RegisterPreview) (warnings []string) {
	if p.LaterCommit != "" {
		warnings = append(warnings, "The table would lose commits, because it has a newer metadata file: "+p.LaterCommit)
	}
	if p.Unreadable != "" {
		warnings = append(warnings, "Queries may fail, because a file of the table can't be read: "+p.Unreadable)
	}
	if len(p.OutsideFolders) > 0 {
		warnings = append(warnings, "Some files are outside the table's location. Clients get no access to them until you add their directories with floeberg table folders.")
	}
	if p.Warning != "" {
		warnings = append(warnings, p.Warning)
	}
	return warnings
}
