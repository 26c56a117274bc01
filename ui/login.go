package ui

import (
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
	code := strings.TrimSpace(r.FormValue("code"))
	path := client.LoginCodesPath + "/" + client.Segment(code)
	switch {
	case code == "":
		return loginCodeForm(r, ""), nil
	case r.Method != http.MethodPost:
		pending := &management.PendingLogin{}
		page, err = confirmLoginPage(r, pending), r.api.Get(r.Context(), path, nil, pending)
	case r.PostFormValue("decision") == "confirm":
		page, err = loginDonePage(r, "Login confirmed", "Return to your terminal."), r.api.Post(r.Context(), path+"/confirm", nil, nil)
	default:
		page, err = loginDonePage(r, "Login denied", "The terminal gets no token."), r.api.Post(r.Context(), path+"/deny", nil, nil)
	}
	switch statusOf(err) {
	case http.StatusNotFound:
		return loginCodeForm(r, messageOf(err)), nil
	case http.StatusForbidden:
		return needsProviderPage(r, "Log in a terminal", r.URL.RequestURI()), nil
	}
	return page, err
}
