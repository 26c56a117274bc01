package ui

import (
	"context"
	"encoding/csv"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

const (
	keysPath   = "/ui/keys"
	newKeyPath = "/ui/keys/new"
	// keyFormLifetime is how long the form for a new key remains valid. It must be shorter than the time for which the
	// API remembers an Idempotency-Key.
	keyFormLifetime = 25 * time.Minute
	maxKeyDays      = 36500
)

var keyColumns = sortable[management.Key]{
	texts: map[string]func(*management.Key) string{
		"Name":   func(k *management.Key) string { return k.Name + "\n" + k.ID },
		"Groups": func(k *management.Key) string { return strings.Join(k.Groups, ", ") + "\n" + valueOf(k.Tenant) },
		"Status": func(k *management.Key) string { return k.Status },
	},
	numbers: map[string]func(*management.Key) int64{
		"Created":   func(k *management.Key) int64 { return timeOrder(&k.CreatedAt) },
		"Last used": func(k *management.Key) int64 { return timeOrder(k.LastUsedAt) },
	},
}

func (c *console) keys(r *request) (_ templ.Component, err error) {
	list := &management.KeyList{}
	list.Keys, list.NextPageToken, err = keyColumns.pageBy(r, "Name", 40, func(ctx context.Context, token string, size int) ([]management.Key, string, error) {
		query := pageQuery(token, size)
		if creator := r.FormValue("created_by"); creator != "" {
			query.Set("created_by", creator)
		}
		page, err := client.Call(ctx, r.api, management.OpListKeys.With(query))
		if err != nil {
			return nil, "", err
		}
		list.Warnings = page.Warnings
		return page.Keys, page.NextPageToken, nil
	})
	return keysPage(r, list), err
}

// mayChangeKey reports whether the user may update, rotate and revoke a key. Only admins may change a key in these two cases:
//   - The key has a group that the user doesn't belong to.
//   - The key has no groups, and belongs to another principal.
func (r *request) mayChangeKey(k *management.Key) bool {
	me := r.permissionsAt(r.here()).caller
	foreign := len(without(k.Groups, me.Groups)) > 0 || len(k.Groups) == 0 && k.Principal != me.ID
	return r.may(authz.ActionManageKeys) && (!foreign || slices.Contains(me.Groups, authz.GroupAdmin))
}

// works reports whether the nodes accept a key. A rotated key is accepted until its overlap period ends.
func works(k *management.Key) bool { return k.Status == "active" || k.Status == "rotated" }

var keyTones = map[string]string{"active": "good", "rotated": "warn", "revoked": "bad"}

// newKey shows the form for a new key. On POST, it creates the key and shows it.
func (c *console) newKey(r *request) (templ.Component, error) {
	if r.Method == http.MethodGet {
		return newKeyForm(r, "", false), nil
	}
	if shownAt := time.Unix(submissionOf(r.Context()).id.Time().UnixTime()); time.Since(shownAt) > keyFormLifetime {
		const expired = "This form has expired. If you have sent it before, the key may be in the list already. Otherwise send it again."
		return newKeyForm(r, expired, false), nil
	}
	body := management.CreateKey{Name: r.PostFormValue("name"), Groups: r.groups(), Force: r.PostFormValue("force") != ""}
	if tenant := r.PostFormValue("tenant"); tenant != "" {
		body.Tenant = &tenant
	}
	if text := r.PostFormValue("days"); text != "" {
		days, _ := strconv.ParseInt(text, 10, 64) // After an error, the result is out of range too.
		if days < 1 || days > maxKeyDays {
			text := "Days of validity must be a whole number from 1 to " + grouped(maxKeyDays) + ", or empty for a key that never ends."
			return newKeyForm(r, text, body.Force), nil
		}
		body.ExpiresInSeconds = new(days * 24 * 60 * 60)
	}
	made, err := client.Send(r.Context(), r.api, management.OpCreateKey, body)
	if err == nil {
		return newKeyPage(r, made), nil
	}
	if isRepeatedSecret(err) {
		return keyExistsPage(r, "key "+body.Name), nil
	}
	if text := forcibleRefusal(err, body.Groups, nil); text != "" && !body.Force {
		return newKeyForm(r, text, true), nil
	}
	text, err := refused(err)
	return newKeyForm(r, text, body.Force), err
}

// isRepeatedSecret reports whether the API has refused to repeat a request that has created a key or a token. Only the first response has the
// secret. So the console shows the secret without a redirect, and browsers don't cache that page.
func isRepeatedSecret(err error) bool { return hasType(err, "AlreadyExistsException") }

// keyText names a key by its name, and by its id because several keys can have one name.
func keyText(k *management.Key) string { return "“" + k.Name + "” (" + k.ID + ")" }

// describeKey names the key that has an id. If the key is not found, the text has only the id.
func describeKey(r *request, id string) string {
	for page, err := range client.List(r.Context(), r.api, management.OpListKeys) {
		if err != nil {
			break
		}
		if i := slices.IndexFunc(page.Keys, func(k management.Key) bool { return k.ID == id }); i >= 0 {
			return "the key " + keyText(&page.Keys[i])
		}
	}
	return "the key " + id
}

// groups returns the comma-separated names in the form field "groups". If a name contains commas, as an LDAP name does, it must be in double
// quotes.
func (r *request) groups() (names []string) {
	list := csv.NewReader(strings.NewReader(strings.TrimSpace(r.PostFormValue("groups"))))
	list.TrimLeadingSpace, list.LazyQuotes = true, true
	fields, _ := list.Read() // with lazy quotes, only an empty text is an error
	for _, name := range fields {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

var rotateKey = &change{
	page: keysPath, name: "rotate", button: "Rotate", ask: "Replace %s by a new key?", describe: describeKey,
	consequences: []string{
		"The new key is shown once. It has the same name, groups and principal, so grants and policies continue to apply.",
		"The old key stays valid for a day at most. Clients that still use it then fail.",
		"If somebody else may know the old key, revoke it instead.",
	},
	send: func(r *request, id string) (templ.Component, error) {
		made, err := client.Send(r.Context(), r.api, management.OpRotateKey.At(id), management.RotateKey{})
		if isRepeatedSecret(err) {
			return keyExistsPage(r, "replacement for "+describeKey(r, id)), nil
		}
		return newKeyPage(r, made), err
	},
}

var revokeKey = &change{
	page: keysPath, name: "revoke", button: "Revoke", ask: "Revoke %s?", done: "The key was revoked.", dangerous: true, describe: describeKey,
	consequences: []string{
		"This is permanent. All nodes refuse the key and the older keys that it has replaced, so clients that use them fail.",
		"Vended credentials that its clients already have work until they expire, at most an hour later.",
	},
	send: func(r *request, id string) (templ.Component, error) {
		_, err := client.Call(r.Context(), r.api, management.OpRevokeKey.At(id))
		if hasType(err, "KeyRefusedException") {
			return nil, inputError("Nothing was revoked. " + lastAdminKey + ".")
		}
		return nil, err
	},
}
