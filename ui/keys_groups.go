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
	"github.com/floeberg/floeberg/authz/identity"
)

const (
	keyGroupsPath = keysPath + "/groups"
	keyGroupsDone = "The key has its new groups on all nodes."
)

// keyGroupsLink returns the address of the form for a key's groups. The URL carries the key's current groups, so that
// keyGroups can compute the user's changes.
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
		return keyGroupsForm(r, id, strings.Join(had, ", "), "", false), nil
	}
	wanted := r.groups()
	body := management.UpdateKey{AddGroups: without(wanted, had), RemoveGroups: without(had, wanted), Force: r.PostFormValue("force") != ""}
	if len(body.AddGroups)+len(body.RemoveGroups) == 0 {
		return nil, redirect(keysPath)
	}
	updated, err := client.Send(r.Context(), r.api, management.OpUpdateKey.At(id), body)
	if err != nil {
		if statusOf(err) == http.StatusUnauthorized {
			return nil, err
		}
		return keyGroupsForm(r, id, r.PostFormValue("groups"), messageOf(err), needsForce(err, body.AddGroups, body.RemoveGroups)), nil
	}
	next := keysPath
	if !r.may(authz.ActionListKeys) { // the user has removed this permission from their own key
		next = homePath
	}
	return warningsPage(r, keyGroupsDone, updated.Warnings, next), nil
}

// needsForce reports whether the form should offer to force a change of groups after the API has refused the change. Two changes can be forced:
// adding a group that looks like a misspelled built-in group, and removing the last key from the group admin.
func needsForce(err error, added, removed []string) bool {
	switch statusOf(err) {
	case http.StatusBadRequest:
		custom := without(added, authz.BuiltInGroups)
		return slices.ContainsFunc(custom, func(group string) bool { return identity.SimilarGroup(group) != "" })
	case http.StatusConflict:
		return slices.Contains(removed, authz.GroupAdmin)
	}
	return false
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}
