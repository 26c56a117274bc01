package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

const (
	keyGroupsPath = keysPath + "/groups"
	keyGroupsDone = "The key has its new groups on all nodes."
)

// keyGroupsLink returns the address of the form for a key's groups. It has the groups that the user sees.
func keyGroupsLink(k *management.Key) string {
	return keyGroupsPath + "?" + url.Values{"id": {k.ID}, "had": k.Groups}.Encode()
}

// keyGroups changes the groups of a key. It sends only the differences, so that it undoes no change by somebody else.
func (c *console) keyGroups(r *request) (templ.Component, error) {
	id, had := r.FormValue("id"), r.Form["had"]
	if id == "" {
		return nil, errNoPage
	}
	if r.Method != http.MethodPost {
		return keyGroupsForm(r, id, strings.Join(had, ", "), ""), nil
	}
	wanted := r.groups()
	body := management.UpdateKey{AddGroups: without(wanted, had), RemoveGroups: without(had, wanted), Force: r.PostFormValue("force") != ""}
	if len(body.AddGroups)+len(body.RemoveGroups) == 0 {
		return nil, redirect(keysPath)
	}
	var updated management.UpdatedKey
	if err := r.api.Patch(r.Context(), keysAPI+"/"+client.Segment(id), body, &updated); err != nil {
		if statusOf(err) == http.StatusUnauthorized {
			return nil, err
		}
		return keyGroupsForm(r, id, r.PostFormValue("groups"), messageOf(err)), nil
	}
	next := keysPath
	if !r.may(authz.ActionListKeys) { // it was the user's own key
		next = homePath
	}
	return warningsPage(r, keyGroupsDone, updated.Warnings, next), nil
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}
