package management

import (
	"net/http"
)

// The operations on the logins of people.
var (
	OpShowLogin = declare[None, PendingLogin](Declaration{
		ID: "showLogin", Tag: "login", Method: http.MethodGet, Path: pathRoot + "/login/codes/{code}", Permission: "GetConfig",
		Summary: "Show a pending login",
		Returns: "The login.",
	})

	OpConfirmLogin = declare[None, None](Declaration{
		ID: "confirmLogin", Tag: "login", Method: http.MethodPost, Path: pathRoot + "/login/codes/{code}/confirm", Permission: "GetConfig", Change: "ConfirmLogin",
		Summary:     "Confirm a login as the caller",
		Description: "Needs a person's token from the identity provider.",
		Returns:     "The terminal can fetch its token.",
	})

	OpDenyLogin = declare[None, None](Declaration{
		ID: "denyLogin", Tag: "login", Method: http.MethodPost, Path: pathRoot + "/login/codes/{code}/deny", Permission: "GetConfig", Change: "DenyLogin",
		Summary: "Deny a login",
		Returns: "The terminal gets no token.",
	})

	OpCreateLoginToken = declare[None, LoginToken](Declaration{
		ID: "createLoginToken", Tag: "login", Method: http.MethodPost, Path: pathRoot + "/login/token", Permission: "GetConfig", Change: "CreateLoginToken",
		Summary:     "Create a login token for the caller",
		Description: "Needs a person's token from the identity provider.",
		Returns:     "The token. No other response has its secret.",
	})

	OpLogout = declare[None, None](Declaration{
		ID: "logout", Tag: "login", Method: http.MethodDelete, Path: pathRoot + "/login/token", Permission: "GetConfig", Change: "Logout",
		Summary: "Revoke the login token of this request",
		Returns: "The token is revoked.",
	})
)
