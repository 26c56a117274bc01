package app_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// issuer is a fake identity provider that serves HTTPS. The test chooses the claims of the tokens.
type issuer struct {
	*httptest.Server
	secret ed25519.PrivateKey
	more   map[string]any // additional claims for the tokens that it issues
	// userInfo is the UserInfo response; with a nil map that endpoint fails.
	userInfo atomic.Pointer[map[string]any]
}

// newIssuer starts an issuer with a certificate signed by the given CA.
func newIssuer(t *testing.T, by *testCA) *issuer {
	t.Helper()
	public, secret, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	files := t.TempDir()
	certFile, keyFile := filepath.Join(files, "cert"), filepath.Join(files, "key")
	by.issue(t, certFile, keyFile, "issuer")
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}
	i := &issuer{secret: secret}
	mux := http.NewServeMux()
	response := func(path string, body func() any) {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(body())
		})
	}
	response("/.well-known/openid-configuration", func() any {
		return map[string]any{
			"issuer": i.URL, "jwks_uri": i.URL + "/keys", "authorization_endpoint": i.URL + "/auth", "token_endpoint": i.URL + "/token", "userinfo_endpoint": i.URL + "/userinfo",
		}
	})
	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) { // the code is the ID token
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]any{"access_token": "opaque", "token_type": "Bearer", "id_token": r.FormValue("code")})
	})
	mux.HandleFunc("/userinfo", func(w http.ResponseWriter, r *http.Request) {
		info := *i.userInfo.Load()
		if info == nil || r.Header.Get("Authorization") != "Bearer opaque" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_ = json.NewEncoder(w).Encode(info)
	})
	response("/keys", func() any {
		return jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: public, KeyID: "k", Use: "sig", Algorithm: string(jose.EdDSA)}}}
	})
	i.Server = httptest.NewUnstartedServer(mux)
	i.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	i.StartTLS()
	t.Cleanup(i.Close)
	return i
}

// token returns a token for a subject with groups, valid for an hour.
func (i *issuer) token(t *testing.T, audience, subject string, groups ...string) string {
	t.Helper()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: i.secret, KeyID: "k"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	claims := map[string]any{"iss": i.URL, "aud": audience, "sub": subject, "name": subject, "exp": time.Now().Add(time.Hour).Unix()}
	if groups != nil {
		claims["groups"] = groups
	}
	text, err := jwt.Signed(signer).Claims(claims).Claims(i.more).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return text
}
