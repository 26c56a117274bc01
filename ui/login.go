package ui

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

const loginPath = management.LoginPage

// fromProvider reports whether the user signed in at the identity provider.
func (r *request) fromProvider() bool {
	return r.permissionsAt(r.here()).caller.Authentication == string(authz.AuthOIDC)
}

// login lets the user confirm or deny the code of "floeberg login".
func (c *console) login(r *request) (page templ.Component, err error) {
	const confirmed, denied redirect = loginPath + "?done=confirm", loginPath + "?done=deny"
	code := strings.TrimSpace(r.FormValue("code"))
	switch {
	case r.FormValue("done") == "confirm":
		return loginDonePage(r, "Login confirmed", "Return to your terminal."), nil
	case r.FormValue("done") == "deny":
		return loginDonePage(r, "Login denied", "The terminal gets no token."), nil
	case code == "":
		return loginCodeForm(r, ""), nil
	case r.Method != http.MethodPost:
		var pending *management.PendingLogin
		pending, err = client.Call(r.Context(), r.api, management.OpShowLogin.At(code))
		page = confirmLoginPage(r, pending)
	case r.PostFormValue("decision") == "confirm":
		_, err = client.Call(r.Context(), r.api, management.OpConfirmLogin.At(code))
		err = cmp.Or[error](err, confirmed)
	default:
		_, err = client.Call(r.Context(), r.api, management.OpDenyLogin.At(code))
		err = cmp.Or[error](err, denied)
	}
	switch statusOf(err) {
	case http.StatusNotFound:
		return loginCodeForm(r, messageOf(err)), nil
	case http.StatusForbidden:
		return needsProviderPage(r, "Log in a terminal", r.URL.RequestURI()), nil
	}
	return page, err
}
