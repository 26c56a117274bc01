package ui

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/authz"
)

// edit describes a button that opens a form for changing a place. The form's URL path is the path of the place's page, followed by "/" and
// edit.name.
type edit struct {
	name, button string
	action       authz.Action
}

// edits returns the forms that the user may use on the page's place.
func (r *request) edits(at place) (allowed []edit) {
	kind := kinds[r.kind()]
	all := []edit{{"rename", "Rename", kind.rename}, {"labels", "Edit labels", kind.label}}
	properties := edit{"properties", "Edit properties", kind.update}
	switch r.kind() {
	case client.KindNamespace:
		all = []edit{{"new", "New namespace", authz.ActionCreateNamespace}, {"register", "Register table", authz.ActionRegisterTable}, properties}
	case client.KindTable:
		all = append(all, properties)
		if r.clone == nil {
			all = append(all, edit{"maintain", "Maintain", authz.ActionMaintainTable})
		}
	}
	if all = append(all, edit{"drop", "Drop", kind.drop}); len(at.name) == 0 {
		all = all[:1]
	}
	for _, e := range all {
		if r.mayChange(e.action, at) {
			allowed = append(allowed, e)
		}
	}
	return allowed
}

// mayUse reports whether the user may perform an action at a place, like mayAt. For a rename, the user must also be allowed to create an
// object of the same kind in the place's namespace.
func (r *request) mayUse(action authz.Action, at place) bool {
	kind := kinds[r.kind()]
	return r.mayAt(action, at) && (action != kind.rename || r.mayAt(kind.create, at.parent()))
}

// mayChange is like mayUse, but returns false while the user views the catalog as another principal. In that mode, the API refuses all changes.
func (r *request) mayChange(action authz.Action, at place) bool {
	return viewedAs(r.Request) == nil && r.mayUse(action, at)
}

func (r *request) editLink(at place, name string) string {
	return at.link(kinds[r.kind()].path+"/"+name, at.name)
}

// pageLink returns the address of the page that a form belongs to.
func (r *request) pageLink(at place) string { return at.link(kinds[r.kind()].path, at.name) }

// editsDone maps each value of the URL parameter "done" to a success message.
var editsDone = map[string]string{
	"new": "The namespace was created.", "rename": "The name was changed.", "undrop": "It was restored.", "register": "The table was registered.",
	"drop-namespace": "The namespace was dropped.", "drop-view": "The view was dropped.",
	"drop-table":     "The table was dropped. Its files stay, unless purge on drop applies to it.",
	"purge":          "The table was dropped. A task deletes its files, after the warehouse's purge delay.",
	"purge-metadata": "The table was dropped. A task deletes its metadata files. Its data files stay, because of its property gc.enabled.",
	"set":            "The change was saved.", "remove": "The entry was removed.", "description": "The description was saved.",
	"grant": "The grant applies on all nodes.", "granted-before": "Nothing was changed: the holder already has this grant.", "revoke": "The grant was revoked.",
	"hidden-table":     "The change was saved. You can no longer open the table.",
	"hidden-view":      "The change was saved. You can no longer open the view.",
	"hidden-namespace": "The change was saved. You can no longer open the namespace.",
}

// subject is the current state of the place that a form edits.
type subject struct {
	place
	// uuid distinguishes the object from an earlier table or view with the same name. The form sends it back.
	uuid       string
	properties map[string]string
	labels     client.Labels
	schemaID   int
	table      *client.Table // nil unless the subject is a table
	// refusal is why the API has refused the form, or "".
	refusal string
	// warnings are consequences that the user has not confirmed yet.
	warnings []string
}

// subject loads the warehouse, namespace, table or view that a form edits. For a namespace, the argument is the minimum number of levels in
// the name. If the argument is 0, subject also accepts a warehouse, and returns only the place without loading anything. For a table or view,
// the argument is ignored.
func (r *request) subject(levels int) (s *subject, err error) {
	if s = new(subject); r.kind() != client.KindNamespace {
		levels = 2
	}
	if s.place, err = r.place(levels); err != nil || levels == 0 {
		return s, err
	}
	switch r.kind() {
	case client.KindTable:
		s.table, err = r.loadTable(s.place)
		if err == nil {
			s.uuid, s.labels, s.schemaID, s.properties = s.table.UUID, s.table.Labels, s.table.SchemaID, s.table.Properties
		}
	case client.KindView:
		var view *client.View
		if view, err = r.api.View(r.Context(), s.name); err == nil {
			s.uuid, s.labels, s.schemaID, s.properties = view.UUID, view.Labels, view.SchemaID, view.Properties
		}
	default:
		s.properties, err = r.api.Namespace(r.Context(), s.name)
	}
	return s, err
}

// uuidField is the form field with the subject's UUID. editForm checks this UUID, but the table could be replaced right after the check. So the
// console also sends the UUID with each API request, and the API refuses the change if the UUID differs.
const uuidField = "uuid"

// errUnconfirmed makes editForm show the form again, with warnings that the user must confirm.
var errUnconfirmed = errors.New("the warnings are not confirmed")

// editForm handles a form that edits a subject. For a GET, it shows the form. For a POST, it calls the callback "send", and redirects to the
// URL that this callback returns. If the API refuses the change, editForm shows the form again with the reason.
func (r *request) editForm(levels int, form func(*request, *subject) templ.Component, send func(*subject) (next string, err error)) (templ.Component, error) {
	s, err := r.subject(levels)
	switch {
	case err != nil || r.Method != http.MethodPost:
		return form(r, s), err
	case r.PostFormValue(uuidField) != s.uuid:
		return replacedPage(r, s), nil
	}
	next, err := send(s)
	switch {
	case err == nil:
		return nil, redirect(next)
	case statusOf(err) == http.StatusUnauthorized:
		return nil, err
	case !errors.Is(err, errUnconfirmed):
		s.refusal = messageOf(err)
	}
	return form(r, s), nil
}

// afterEdit returns the URL to redirect to after an edit. This is normally the form's URL. If the edit has removed the user's access to the subject,
// it is the URL of the parent place.
func (r *request) afterEdit(s *subject, form, done string) string {
	// The edit can change which policies apply. Check the user's access by loading the subject again, because the permissions from whoami may be
	// stale.
	if _, err := r.subject(1); statusOf(err) == http.StatusForbidden || statusOf(err) == http.StatusNotFound {
		return r.linkAbove(s.place) + "&done=hidden-" + string(r.kind())
	}
	return r.editLink(s.place, form) + "&done=" + done
}

func (c *console) newNamespace(r *request) (templ.Component, error) {
	return r.editForm(0, newNamespaceForm, func(s *subject) (string, error) {
		made, properties := s.child(strings.TrimSpace(r.PostFormValue("name"))), map[string]string{}
		if comment := strings.TrimSpace(r.PostFormValue("comment")); comment != "" {
			properties["comment"] = comment
		}
		return r.pageLink(made) + "&done=new", r.api.PostCatalog(r.Context(), map[string]any{"namespace": made.name, "properties": properties}, nil)
	})
}

func (c *console) rename(r *request) (templ.Component, error) {
	return r.editForm(2, renameForm, func(s *subject) (string, error) {
		namespace, err := client.ParseName(strings.TrimSpace(r.PostFormValue("namespace")))
		if err != nil {
			return "", fmt.Errorf("Invalid namespace: %w", err) //nolint:staticcheck // shown as a sentence
		}
		to := place{s.warehouse, namespace}.child(strings.TrimSpace(r.PostFormValue("name")))
		if slices.Equal(to.name, s.name) {
			return "", inputError("Nothing was renamed. Enter another name or another namespace.")
		}
		if s.warnings, err = r.renameWarnings(s.place, to); err != nil {
			return "", err
		}
		if strings.Contains(titleOf(to), ".") && titleOf(to) != titleOf(s.place) {
			s.warnings = append(s.warnings, "The dot becomes part of the name, so queries must write "+to.name.String()+
				". To move the "+string(r.kind())+", change Namespace instead.")
		}
		if len(s.warnings) > 0 && r.PostFormValue("confirmed") != r.renameDigest(s) {
			return "", errUnconfirmed
		}
		s.warnings = nil
		return r.pageLink(to) + "&done=rename", r.api.Rename(r.Context(), r.kind(), s.name, to.name)
	})
}

// renameDigest hashes the new name and its warnings, so that a confirmation is valid only for that name and those warnings.
func (r *request) renameDigest(s *subject) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r.PostFormValue("namespace"), r.PostFormValue("name"), s.warnings)))
}

func (c *console) drop(r *request) (templ.Component, error) {
	return r.editForm(1, dropForm, func(s *subject) (string, error) {
		if r.kind() != client.KindNamespace && strings.TrimSpace(r.PostFormValue("confirm")) != typedName(s.place) {
			return "", fmt.Errorf("Nothing was dropped. Type “%s” to confirm.", typedName(s.place)) //nolint:staticcheck // shown as a sentence
		}
		done, purge := "drop-"+string(r.kind()), s.table != nil && r.PostFormValue("purge") != ""
		switch keepsData := purge && purgeKeepsData(r, s); {
		case purge && keepsData != (r.PostFormValue("keeps_data") != ""):
			return "", errors.New("Nothing was dropped. The property gc.enabled has changed since you opened the form. Check which files would be deleted.") //nolint:staticcheck // shown as a sentence
		case keepsData:
			done = "purge-metadata"
		case purge:
			done = "purge"
		}
		return r.linkAbove(s.place) + "&done=" + done, r.api.Drop(r.Context(), r.kind(), s.name, purge)
	})
}

// purgeKeepsData reports whether a purge of a table deletes only its metadata files.
func purgeKeepsData(r *request, s *subject) bool {
	gc, given := s.table.Properties["gc.enabled"]
	found, _ := effectiveProperties(r, s.place) // On error, an inherited gc.enabled is missed, so the form warns that data is deleted too.
	for _, p := range found.Properties {
		if p.Name == "gc.enabled" {
			gc, given = p.Value, true
		}
	}
	return given && !strings.EqualFold(gc, "true") && r.clone == nil
}

// linkAbove returns the URL of the namespace that contains a place. If the user may not open that namespace, linkAbove returns the URL of the
// warehouse.
func (r *request) linkAbove(at place) string {
	if !r.mayOpen(at.parent()) {
		return at.link(catalogPath, nil)
	}
	return at.link(catalogPath, at.parent().name)
}

// typedName returns the name of a place without the characters that a user can't type.
func typedName(at place) string {
	return strings.Join(strings.Fields(strings.Map(func(c rune) rune {
		if isControl(c) {
			return -1
		}
		return c
	}, titleOf(at))), " ")
}
