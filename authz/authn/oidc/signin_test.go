package oidc_test

import (
	"crypto/x509"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/authn/oidc"
)

func TestSignIn(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.document = map[string]any{"authorization_endpoint": p.URL + "/auth", "token_endpoint": p.URL + "/token", "scopes_supported": []string{"openid", "email", "other"}}
	var got url.Values
	p.instead = func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/token" {
			return false
		}
		_ = r.ParseForm()
		got = r.PostForm
		if id, secret, ok := r.BasicAuth(); ok {
			got.Set("basic", id+":"+secret)
		}
		w.Header().Set("Content-Type", "application/json")
		if r.PostFormValue("code") != "good" {
			w.WriteHeader(http.StatusBadRequest)
			_, _ = w.Write([]byte(`{"error":"invalid_grant"}`))
			return true
		}
		_, _ = w.Write([]byte(`{"access_token":"a","token_type":"bearer","id_token":"i.d.t"}`))
		return true
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(p.Certificate())
	s := &oidc.SignIn{Issuer: p.URL, ClientID: "console", Client: oidc.NewClient(trusted)}
	if want := strings.TrimPrefix(p.URL, "https://"); s.Name() != want {
		t.Errorf("the name is %s, want %s", s.Name(), want)
	}
	address, err := s.Begin(t.Context(), "https://lake.example/back", "st", "ver")
	if err != nil {
		t.Fatal(err)
	}
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	q := u.Query()
	if u.Path != "/auth" || q.Get("client_id") != "console" || q.Get("redirect_uri") != "https://lake.example/back" || q.Get("state") != "st" ||
		q.Get("scope") != "openid email" || q.Get("response_type") != "code" || q.Get("code_challenge_method") != "S256" || len(q.Get("code_challenge")) != 43 {
		t.Errorf("people sign in at %s", address)
	}
	for want, scopes := range map[string][]string{"openid": {"openid"}, "openid+roles+profile": {"roles", "profile"}} {
		s.Scopes = scopes
		if address, err := s.Begin(t.Context(), "https://lake.example/back", "st", "ver"); err != nil || !strings.Contains(address, "&scope="+want+"&") {
			t.Errorf("with the scopes %v, people sign in at %s, %v", scopes, address, err)
		}
	}
	token, err := s.Finish(t.Context(), "https://lake.example/back", "good", "ver")
	if err != nil || token.IDToken != "i.d.t" || got.Get("code_verifier") != "ver" || got.Get("client_id") != "console" || got.Has("basic") {
		t.Errorf("%v, %v after %v", token, err, got)
	}
	s.ClientSecret = "hush"
	if _, err := s.Finish(t.Context(), "https://lake.example/back", "good", "ver"); err != nil || got.Get("basic") != "console:hush" {
		t.Errorf("%v after %v", err, got)
	}
	if _, err := s.Finish(t.Context(), "https://lake.example/back", "bad", "ver"); err == nil || errors.Is(err, authn.ErrUnavailable) {
		t.Errorf("a wrong code: %v", err)
	}
	p.Close()
	for what, err := range map[string]error{
		"begin":  second(s.Begin(t.Context(), "https://lake.example/back", "st", "ver")),
		"finish": second(s.Finish(t.Context(), "https://lake.example/back", "good", "ver")),
	} {
		if !errors.Is(err, authn.ErrUnavailable) {
			t.Errorf("%s without the issuer: %v", what, err)
		}
	}
}

func second[T any](_ T, err error) error { return err }
