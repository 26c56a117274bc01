package ui

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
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
	viewAsPath   = "/ui/view-as"
	viewAsCookie = "floeberg_view_as"
	// signInField is the field of the cookie that binds it to one sign-in.
	signInField = "sign-in"
)

var errMayNotViewAs = &client.Error{Status: http.StatusForbidden, Message: "To view the catalog as somebody else, you need the permission ShowPolicies."}

// viewAsKey marks the context of an API call that has its own value for wire.ViewAsHeader.
type viewAsKey struct{}

// viewedAs returns the principal that the user has chosen for "view as", in the format of wire.ViewAsHeader. It returns nil if "view as" is off,
// or if it was chosen during another sign-in.
func viewedAs(r *http.Request) url.Values {
	cookie, err := r.Cookie(viewAsCookie)
	if err != nil {
		return nil
	}
	principal, err := url.ParseQuery(cookie.Value)
	if err != nil || principal.Get(signInField) != signInDigest(r) {
		return nil
	}
	principal.Del(signInField)
	return principal
}

// signInDigest identifies the key, token or certificate with which the browser is signed in.
func signInDigest(r *http.Request) string {
	credentials := []byte(keyOf(r))
	if hasCertificate(r) {
		credentials = append(credentials, r.TLS.PeerCertificates[0].Raw...)
	}
	sum := sha256.Sum256(credentials)
	return hex.EncodeToString(sum[:8])
}

// viewCookie returns the cookie that starts "view as" for a principal. If the principal is nil, the cookie ends "view as".
func viewCookie(r *http.Request, principal url.Values) *http.Cookie {
	cookie := newCookie(r, viewAsCookie, "", homePath)
	if principal == nil {
		cookie.MaxAge = -1
	} else {
		cookie.Value = principal.Encode() + "&" + signInField + "=" + signInDigest(r)
	}
	return cookie
}

// viewedName describes a principal of "view as" in words.
func viewedName(principal url.Values) string {
	name, groups := orElse(principal.Get("name"), principal.Get("id")), strings.Join(principal["group"], ", ")
	switch {
	case groups == "":
		return name
	case name == "":
		return "a member of " + groups
	}
	return name + " in " + groups
}

var viewableKeys = sortable[management.Key]{texts: map[string]func(*management.Key) string{"Key": func(k *management.Key) string { return k.Name }}}

// principals shows the choices for "view as".
func (c *console) principals(r *request) (templ.Component, error) {
	if table := r.here(); len(table.name) > 0 { // older links used this page to show a table's readers
		return nil, redirect(accessLink(table, client.KindTable))
	}
	return r.choosePrincipal("")
}

// choosePrincipal returns the page with the form and the working API keys. The argument is why the form was refused, or "".
func (r *request) choosePrincipal(refusal string) (templ.Component, error) {
	if !r.may(authz.ActionShowPolicies) {
		return nil, errMayNotViewAs
	}
	if !r.may(authz.ActionListKeys) {
		return principalsPage(r, nil, "", refusal), nil
	}
	keys, next, err := viewableKeys.pageBy(r, "Key", pageSize, func(ctx context.Context, token string, size int) ([]management.Key, string, error) {
		list, err := client.Call(ctx, r.api, management.OpListKeys.With(pageQuery(token, size)))
		if err != nil {
			return nil, "", err
		}
		return slices.DeleteFunc(list.Keys, func(k management.Key) bool { return !works(&k) }), list.NextPageToken, nil
	})
	return principalsPage(r, keys, next, refusal), err
}

// viewAs starts showing the catalog as another principal, or stops it if the form has no field "id". It stores the chosen principal in a
// cookie. The cookie grants no permissions, because the API also checks the permissions of the user's own key.
func (c *console) viewAs(r *request) (templ.Component, error) {
	if !r.PostForm.Has("id") {
		r.header.Add("Set-Cookie", viewCookie(r.Request, nil).String())
		return nil, redirect(catalogPath)
	}
	principal := url.Values{}
	for _, name := range []string{"id", "name", "type"} {
		if value := strings.TrimSpace(r.PostFormValue(name)); value != "" {
			principal.Set(name, value)
		}
	}
	for _, group := range r.groups() {
		principal.Add("group", group)
	}
	if viewedName(principal) == "" {
		return r.choosePrincipal("Enter a name, or at least one group.")
	}
	ctx, cancel := r.localContext()
	defer cancel()
	_, err := client.Call(context.WithValue(ctx, viewAsKey{}, principal.Encode()), r.api, management.OpWhoami)
	if statusOf(err) == http.StatusUnauthorized {
		return nil, err
	}
	if err != nil {
		return r.choosePrincipal(messageOf(err))
	}
	r.header.Add("Set-Cookie", viewCookie(r.Request, principal).String())
	return nil, redirect(catalogPath)
}
