package ui

import (
	"fmt"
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
	lastAdminKey  = "No other key of the group admin is valid as long as this one. Create another admin key first"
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
		return keyGroupsForm(r, describeKey(r, id), strings.Join(had, ", "), "", false), nil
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
		if text := forcibleRefusal(err, body.AddGroups, body.RemoveGroups); text != "" && !body.Force {
			return keyGroupsForm(r, describeKey(r, id), "", text, true), nil
		}
		return keyGroupsForm(r, describeKey(r, id), "", messageOf(err), body.Force), nil
	}
	next := keysPath
	if !r.may(authz.ActionListKeys) { // the user has removed this permission from their own key
		next = homePath
	}
	return warningsPage(r, keyGroupsDone, updated.Warnings, next), nil
}

// forcibleRefusal returns the message for a refused change of groups that the user can force, and "" for other errors. Two changes can be forced:
// adding a group that looks like a misspelled built-in group, and removing the last key from the group admin.
func forcibleRefusal(err error, added, removed []string) string {
	const force = "tick “The groups are correct”."
	for _, group := range without(added, authz.BuiltInGroups) {
		if similar := identity.SimilarGroup(group); similar != "" && statusOf(err) == http.StatusBadRequest {
			return fmt.Sprintf("The group %q is not built in; did you mean %q? If not, %s", group, similar, force)
		}
	}
	if hasType(err, "KeyRefusedException") && slices.Contains(removed, authz.GroupAdmin) {
		return "Nothing was changed. " + lastAdminKey + ", or " + force
	}
	return ""
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}
