package ui

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/authn"
)

const (
	cookieName = "floeberg_key"
	// maxForm limits the forms of the console. Policies are the longest.
	maxForm     = 1 << 20
	maxCookie   = 3800
	homePath    = "/ui/"
	signInPath  = "/ui/sign-in"
	signOutPath = "/ui/sign-out"
	// loginTimeout limits the wait for a leader at the start and the end of a login. It is enough for an election.
	loginTimeout = 5 * time.Second
)

// keyOf returns the API key or token of a signed-in user, or "".
func keyOf(r *http.Request) string {
	key := ""
	for i := 0; ; i++ {
		cookie, err := r.Cookie(cookieOf(i))
		if err != nil {
			return key
		}
		key += cookie.Value
	}
}

// cookieOf returns the name of the cookie with a part of the key. Browsers accept 4096 bytes, and
// tokens of identity providers can be longer.
func cookieOf(part int) string {
	if part == 0 {
		return cookieName
	}
	return cookieName + strconv.Itoa(part)
}

// hasCertificate reports whether the browser has a certificate, which may identify the user.
func hasCertificate(r *http.Request) bool { return r.TLS != nil && len(r.TLS.PeerCertificates) > 0 }

// setKey keeps a key in the browser until it is closed. "" removes it.
func setKey(w http.ResponseWriter, r *http.Request, key string) {
	for i := 0; ; i++ {
		part := key[:min(len(key), maxCookie)]
		key = key[len(part):]
		cookie := newCookie(r, cookieOf(i), part, homePath)
		if part == "" {
			if _, err := r.Cookie(cookie.Name); err != nil && i > 0 {
				return
			}
			cookie.MaxAge = -1
		}
		http.SetCookie(w, cookie)
	}
}

// toSignIn sends the browser to the sign-in, and from there back to the page. Refused is true if
// the user's key is no longer valid. A form stays in the browser, to be sent again.
func (c *console) toSignIn(w http.ResponseWriter, r *http.Request, refused bool) {
	if r.Method == http.MethodPost {
		c.render(w, r, http.StatusUnauthorized, unsentFormPage(r.URL.RequestURI(), r.PostForm))
		return
	}
	query := url.Values{"next": {r.URL.RequestURI()}}
	if refused {
		query.Set("refused", "yes")
	}
	seeOther(w, r, signInPath+"?"+query.Encode())
}

// pageOf returns the page that a user wanted before signing in.
func pageOf(next string) string {
	// Browsers take a backslash for a slash, so /ui/../\host would lead to another site.
	page, _, _ := strings.Cut(next, "?")
	if strings.HasPrefix(page, homePath) && isClean(page) && !strings.ContainsAny(page, `\%`) && len(next) < 2048 {
		return next
	}
	return homePath
}

func (c *console) showSignIn(w http.ResponseWriter, r *http.Request) {
	next := pageOf(r.FormValue("next"))
	if !c.SignIn {
		seeOther(w, r, next)
		return
	}
	why := ""
	if r.FormValue("refused") != "" {
		why = "Your key or token is no longer valid. Sign in again."
	}
	c.render(w, r, http.StatusOK, signInPage(c.providerName(), next, why))
}

func (c *console) signIn(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxForm)
	key, next := strings.TrimSpace(r.PostFormValue("key")), pageOf(r.FormValue("next"))
	status, why := http.StatusUnauthorized, "Enter a key."
	if key != "" {
		var err error
		switch status, err = c.check(w, r, key); {
		case err == nil:
			setKey(w, r, key)
			seeOther(w, r, next)
			return
		case status == http.StatusUnauthorized:
			why = "This key is not valid. Check that you copied all of it."
		default:
			why = "The key could not be checked: " + messageOf(err)
		}
	}
	c.render(w, r, status, signInPage(c.providerName(), next, why))
}

// check checks a key by a request that every principal may make. It returns the status of the page
// that shows the error.
func (c *console) check(w http.ResponseWriter, r *http.Request, key string) (status int, err error) {
	// Operators must get in when the cluster has no leader.
	r.Header.Set(serve.ConsistencyHeader, "stale")
	api, err := c.client(w, r, key, readTimeout)
	if err == nil {
		ctx, cancel := context.WithTimeout(r.Context(), readTimeout)
		defer cancel()
		_, err = client.Call(ctx, api, management.OpWhoami)
	}
	return statusOf(err), err
}

// logOut revokes a key if it is a login token.
func (c *console) logOut(w http.ResponseWriter, r *http.Request, key string) error {
	if !authn.IsLoginToken(key) {
		return nil
	}
	api, err := c.client(w, r, key, readTimeout)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), loginTimeout)
	defer cancel()
	if err := api.Logout(ctx); statusOf(err) != http.StatusUnauthorized {
		return err
	}
	return nil // it has ended already
}

func (c *console) signOut(w http.ResponseWriter, r *http.Request) {
	setKey(w, r, "")
	forgetOpened(w, r)
	if viewedAs(r) != nil { // the next user begins as usual
		http.SetCookie(w, viewCookie(r, nil))
	}
	if err := c.logOut(w, r, keyOf(r)); err != nil {
		c.render(w, r, statusOf(err), signInPage(c.providerName(), homePath, "This browser is signed out, but its token stays valid until it expires: "+messageOf(err)))
		return
	}
	seeOther(w, r, signInPath)
}
