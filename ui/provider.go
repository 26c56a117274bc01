package ui

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/authn"
)

// Provider is an identity provider at which people sign in.
type Provider interface {
	// Name is the provider's name on the button.
	Name() string
	// Begin returns the URL of the provider's sign-in page. After the sign-in, the provider sends the browser to the URL in redirect, with the
	// state and an authorization code.
	Begin(ctx context.Context, redirect, state, verifier string) (address string, err error)
	// Finish exchanges an authorization code for a sign-in. The verifier must be the one that was passed to Begin.
	Finish(ctx context.Context, redirect, code, verifier string) (authn.SignIn, error)
}

const (
	providerPath  = signInPath + "/provider"
	returnPath    = signInPath + "/return"
	attemptCookie = "floeberg_sign_in"
	attemptTime   = 10 * time.Minute
)

// setAttempt stores a pending sign-in in a cookie, so that any node can finish it. The cookie is SameSite=Lax, because
// the browser returns from the provider's site. A nil attempt deletes the cookie.
func setAttempt(w http.ResponseWriter, r *http.Request, attempt url.Values) {
	cookie := newCookie(r, attemptCookie, attempt.Encode(), signInPath)
	cookie.MaxAge, cookie.SameSite = int(attemptTime.Seconds()), http.SameSiteLaxMode
	if attempt == nil {
		cookie.MaxAge = -1
	}
	http.SetCookie(w, cookie)
}

// beginAtProvider sends the browser to the provider.
func (c *console) beginAtProvider(w http.ResponseWriter, r *http.Request) {
	back := addressOf(r.Context()).String() + returnPath
	state, verifier := rand.Text(), rand.Text()+rand.Text()
	address, err := c.Provider.Begin(r.Context(), back, state, verifier)
	if err != nil {
		c.providerFailed(w, r, r.FormValue("next"), err)
		return
	}
	attempt := url.Values{"state": {state}, "verifier": {verifier}, "redirect": {back}, "next": {pageOf(r.FormValue("next"))}}
	if key := keyOf(r); authn.IsLoginToken(key) { // save the token: its SameSite=Strict cookie is not sent on return from the provider
		attempt.Set("replaces", key)
	}
	setAttempt(w, r, attempt)
	http.Redirect(w, r, address, http.StatusSeeOther)
}

// finishAtProvider handles the browser's return from the provider. It exchanges the authorization code for a login
// token, which becomes the user's key.
func (c *console) finishAtProvider(w http.ResponseWriter, r *http.Request) {
	attempt := url.Values{}
	if cookie, err := r.Cookie(attemptCookie); err == nil {
		attempt, _ = url.ParseQuery(cookie.Value) // a malformed cookie fails the check of the state
	}
	setAttempt(w, r, nil)
	next := pageOf(attempt.Get("next"))
	refuse := func(status int, why string) { c.render(w, r, status, signInPage(c.providerName(), next, why)) }
	switch state := attempt.Get("state"); {
	case state == "" || state != r.FormValue("state"):
		refuse(http.StatusBadRequest, "This browser did not start this sign-in, or started it more than ten minutes ago. Sign in again.")
		return
	case r.FormValue("error") != "":
		why := c.Provider.Name() + " refused the sign-in: " + r.FormValue("error") + " " + r.FormValue("error_description")
		if r.FormValue("error") == "invalid_scope" {
			why += " (an administrator can set the scopes with floeberg config set oidc-scopes=LIST)"
		}
		refuse(http.StatusForbidden, why)
		return
	}
	signIn, err := c.Provider.Finish(r.Context(), attempt.Get("redirect"), r.FormValue("code"), attempt.Get("verifier"))
	if err != nil {
		c.providerFailed(w, r, next, err)
		return
	}
	switch token, err := c.logIn(w, r, signIn); {
	case err == nil:
		_ = c.logOut(w, r, attempt.Get("replaces")) // best effort: the browser discards the old token, which expires anyway
		setKey(w, r, token)
		// The browser doesn't send a SameSite=Strict cookie in a redirect chain that began at the provider. So instead of redirecting, serve a
		// page with a Refresh header that loads the next page.
		w.Header().Set("Refresh", "0; url="+public(r.Context(), next))
		c.render(w, r, http.StatusOK, signedInPage(next))
	case statusOf(err) == http.StatusUnauthorized:
		refuse(http.StatusUnauthorized, c.Provider.Name()+" signed you in, but this cluster does not accept its token. An administrator finds the reason in the audit log.")
	default:
		refuse(statusOf(err), "Your sign-in could not be completed: "+messageOf(err))
	}
}

// logIn returns a login token for a sign-in. Creating the token needs a leader, but operators must be able to sign in without one. So if no login
// token can be created, logIn returns the provider's ID token instead. This fallback is not used if a part of the person's identity came from the
// UserInfo endpoint, because the ID token lacks that part.
func (c *console) logIn(w http.ResponseWriter, r *http.Request, signIn authn.SignIn) (string, error) {
	api, err := c.client(w, r, signIn.IDToken, readTimeout)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(authn.WithSignIn(r.Context(), signIn), loginTimeout)
	defer cancel()
	token, err := client.Call(ctx, api, management.OpCreateLoginToken)
	if err == nil {
		return token.Token, nil
	}
	if statusOf(err) == http.StatusUnauthorized || signIn.UserInfo != nil {
		return "", err
	}
	c.Logger.WarnContext(r.Context(), "console got no login token, so this sign-in ends with its ID token", "error", err)
	_, err = c.check(w, r, signIn.IDToken)
	return signIn.IDToken, err
}

// providerFailed shows why the provider can't sign anybody in. The log has the details, which can
// contain internal addresses.
func (c *console) providerFailed(w http.ResponseWriter, r *http.Request, next string, err error) {
	c.Logger.WarnContext(r.Context(), "sign-in at the identity provider failed", "provider", c.Provider.Name(), "error", err)
	status, why := http.StatusBadGateway, c.Provider.Name()+" did not confirm the sign-in. Sign in again. If that fails too, the node's log has the reason."
	if errors.Is(err, authn.ErrUnavailable) {
		status, why = http.StatusServiceUnavailable, c.Provider.Name()+" does not respond. Try again later, or sign in with an API key."
	}
	c.render(w, r, status, signInPage(c.providerName(), pageOf(next), why))
}

// providerName returns the name of the identity provider, or "".
func (c *console) providerName() string {
	if c.Provider == nil {
		return ""
	}
	return c.Provider.Name()
}
