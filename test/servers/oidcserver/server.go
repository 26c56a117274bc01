// Package oidcserver runs the OpenID Connect provider that comes with zitadel/oidc, on a free
// loopback port. It makes a new signing key at each start.
package oidcserver

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/process"
)

// Version is the version of the server's module that test/tools/oidcserver.sh installs.
const Version = "v3.52.0"

// The configuration of the server.
const (
	// Client is the id of the OAuth client that requests tokens. It is also the audience of these tokens.
	Client = "web"
	// Subject is the user id in the tokens.
	Subject = "id1"
	// Username is the user's login name.
	Username = "test-user@localhost"
	// GroupsClaim is a claim that can serve as a list of groups; its value is Client.
	GroupsClaim = "custom_claim.client"

	password = "verysecure"
	redirect = "http://localhost:9999/auth/callback"
)

// Server is a running provider.
type Server struct {
	*process.Service
	// Issuer is the issuer URL.
	Issuer string
}

// Start runs a provider until the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	binary := process.Tool(t, "oidcserver.sh", "zitadel-oidc-"+Version, "server")
	s := &Server{}
	s.Service = process.Serve(t, "the OpenID Connect provider", func(port int) *exec.Cmd {
		s.Issuer = fmt.Sprintf("http://localhost:%d/", port)
		cmd := exec.Command(binary)
		cmd.Env = append(os.Environ(), fmt.Sprintf("PORT=%d", port))
		return cmd
	}, func(port int) (string, int) {
		return fmt.Sprintf("http://127.0.0.1:%d/.well-known/openid-configuration", port), http.StatusOK
	})
	return s
}

// Login signs the user in as a browser does, and returns the client's token.
func (s *Server) Login(t testing.TB) string {
	t.Helper()
	browser := &http.Client{
		Timeout:       20 * time.Second,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	// led sends a GET request, or a POST request if form is not nil. It returns the URL that the response redirects to.
	led := func(to string, form url.Values) *url.URL {
		t.Helper()
		method, body := http.MethodGet, io.Reader(nil)
		if form != nil {
			method, body = http.MethodPost, strings.NewReader(form.Encode())
		}
		req, err := http.NewRequestWithContext(t.Context(), method, to, body)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		resp, err := browser.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		said, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		next, err := resp.Location()
		if err != nil {
			t.Fatalf("the provider answered %s without a redirect: %s", resp.Status, said)
		}
		return next
	}
	ask := url.Values{
		"client_id": {Client}, "redirect_uri": {redirect}, "response_type": {"id_token"},
		"scope": {"openid profile email custom_scope"}, "nonce": {"nonce"}, "state": {"state"},
	}
	login := led(s.Issuer+"auth?"+ask.Encode(), nil)
	done := led(login.String(), url.Values{
		"id": {login.Query().Get("authRequestID")}, "username": {Username}, "password": {password},
	})
	back := led(done.String(), nil)
	response, err := url.ParseQuery(back.Fragment)
	if err != nil || !strings.HasPrefix(back.String(), redirect) || response.Get("id_token") == "" {
		t.Fatalf("no token from the provider: %s, %v", back, err)
	}
	return response.Get("id_token")
}
