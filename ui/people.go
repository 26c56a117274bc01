package ui

import (
	"context"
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
	peoplePath   = "/ui/people"
	personPath   = peoplePath + "/access"
	offboardPath = peoplePath + "/offboard"
	// shownOfPerson is the number of entries in each list about a person.
	shownOfPerson = 15
	// keysToken is the prefix of a page token that points into the keys. The list has all users first, and then the keys.
	keysToken = "keys:"
)

// builtInGroups describes the permissions that the default policies give to each built-in group.
var builtInGroups = map[string]string{
	authz.GroupAdmin: "may do everything", authz.GroupWriter: "reads and writes all data", authz.GroupReader: "reads all data",
	authz.GroupAuditor: "reads the audit log", authz.GroupTrustedEngine: "acts for its users",
}

var levelVerbs = map[string]string{string(authz.LevelRead): "reads", string(authz.LevelWrite): "writes", string(authz.LevelOwn): "owns"}

// listedPerson is an entry in the list of people: either a user or the principal of an API key.
type listedPerson struct {
	management.Person
	key *management.Key
}

var peopleColumns = sortable[listedPerson]{texts: map[string]func(*listedPerson) string{
	"Name":   func(p *listedPerson) string { return p.Name },
	"Groups": func(p *listedPerson) string { return strings.Join(p.Groups, ", ") + "\n" + p.Tenant },
}}

func personLink(path, id string) string { return path + "?" + url.Values{"id": {id}}.Encode() }

func (c *console) people(r *request) (templ.Component, error) {
	rows, next, err := peopleColumns.pageBy(r, "Name", 30, r.readPeople)
	return peoplePage(r, rows, next), err
}

// readPeople returns one page of a list that has all users, followed by the active keys.
func (r *request) readPeople(ctx context.Context, token string, size int) (rows []listedPerson, next string, _ error) {
	token, amongKeys := strings.CutPrefix(token, keysToken)
	if !amongKeys {
		users, err := client.Call(ctx, r.api, management.OpListPeople.With(pageQuery(token, size)))
		if err != nil {
			return nil, "", err
		}
		for _, p := range users.People {
			rows = append(rows, listedPerson{Person: p})
		}
		if token = users.NextPageToken; token != "" {
			return rows, token, nil
		}
	}
	keys, err := client.Call(ctx, r.api, management.OpListKeys.With(pageQuery(token, size)))
	if err != nil {
		return nil, "", err
	}
	for _, k := range keys.Keys {
		if k.Status == "active" {
			rows = append(rows, listedPerson{management.Person{ID: k.Principal, Name: k.Name, Groups: k.Groups, Tenant: valueOf(k.Tenant)}, &k})
		}
	}
	if keys.NextPageToken != "" {
		next = keysToken + keys.NextPageToken
	}
	return rows, next, nil
}

func (r *request) personAccess() (*management.PersonAccess, error) {
	if r.FormValue("id") == "" {
		return nil, errNoPage
	}
	return client.Call(r.Context(), r.api, management.OpShowPersonAccess.With(url.Values{"id": {r.FormValue("id")}}))
}

func (c *console) person(r *request) (templ.Component, error) {
	p, err := r.personAccess()
	return personPage(r, p), err
}

// mayOffboard reports whether to offer the offboarding of a person. Users can't offboard themselves, because the
// remaining steps would fail once their key is revoked.
func (r *request) mayOffboard(p *management.PersonAccess) bool {
	return !p.Partial && r.may(authz.ActionManageKeys) && p.Person.ID != r.permissionsAt(r.here()).caller.ID
}

func offboardingConsequences(p *management.PersonAccess) []string {
	own := slices.DeleteFunc(slices.Clone(p.Grants), func(g management.Grant) bool { return g.Holder.Kind == "group" })
	logins := "All logins end at once. Also disable the account at the identity provider, or the person can sign in again with the access of the groups."
	if len(p.Keys) > 0 {
		logins = "The API key is revoked, and so are its predecessors. Clients that use them fail."
	}
	return []string{
		"This is permanent. It revokes " + counted(len(own), "direct grant") + ". The grants of groups stay for their members.",
		logins,
		"Other API keys that were created by " + p.Person.Name + " keep working. Vended credentials work until they expire.",
	}
}

// offboard shows a confirmation page. On POST, it revokes the grants, logins and keys of a person.
func (c *console) offboard(r *request) (templ.Component, error) {
	p, err := r.personAccess()
	switch {
	case err != nil:
		return nil, err
	case !r.mayOffboard(p):
		return nil, redirect(personLink(personPath, p.Person.ID))
	case r.Method != http.MethodPost:
		return offboardPage(r, p, ""), nil
	}
	done, err := r.revokeEverything(p)
	if statusOf(err) == http.StatusUnauthorized {
		return nil, err
	}
	if err != nil {
		return offboardPage(r, p, "The offboarding is not complete; it is safe to repeat: "+messageOf(err)), nil
	}
	text := "Revoked " + counted(len(done.Grants), "grant")
	if len(p.Keys) > 0 {
		text += " and the API key"
	} else if done.TokensRevoked {
		text += " and all logins"
	}
	warnings := slices.DeleteFunc(done.Warnings, func(w string) bool { return w == management.KeyKeepsGroups })
	return warningsPage(r, text+" of "+p.Person.Name+".", warnings, peoplePath), nil
}

// revokeEverything revokes a person's keys, grants and logins. The keys come first, because the API may refuse to
// revoke one, such as the last admin key.
func (r *request) revokeEverything(p *management.PersonAccess) (*management.Revocation, error) {
	kind := "user:"
	for _, k := range p.Keys {
		kind = "key:"
		if works(&k) || k.Renewable {
			if _, err := client.SendOnce(r.Context(), r.api, r.stepKey(k.ID), management.OpRevokeKey.At(k.ID), management.None{}); err != nil {
				return nil, err
			}
		}
	}
	return client.Send(r.Context(), r.api, management.OpRevokeAll, management.RevokeAll{Holder: kind + p.Person.ID})
}
