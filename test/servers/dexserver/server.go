// Package dexserver runs Dex, an OpenID Connect provider, on a free loopback port. Dex keeps its state in memory. It issues tokens that
// contain the user's groups, and rotates its signing key while it runs.
package dexserver

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// Version is the version of Dex's module (Dex 2.45.1) that test/tools/dex.sh installs.
const Version = "v0.0.0-20260303133905-11d2eeb52b42"

// The configuration of the server.
const (
	// Audience is the id of the OAuth client that requests tokens. It is also the audience of these tokens.
	Audience = "lake"
	// Console is the id of an OAuth client that accepts any redirect URL on this machine. ConsoleSecret is its secret.
	Console       = "console"
	ConsoleSecret = "console-secret"
	// Person is the test user's login name, and Password is that user's password. Group is the group in the user's tokens.
	Person   = "nansen@lake.example"
	Password = "fram"
	Group    = "crew"

	secret = "lake-secret"
	// hash is the bcrypt hash of the password.
	hash = "$2b$10$hFmQzyFe771WikVGiQ5vy.6U/O6vWcebQ.eKm.EF5SsmDeGc3wPSe"

	// keyLifetime is how long the server uses a signing key. The server checks for an expired key only twice a minute.
	// Tokens stay valid for an hour.
	keyLifetime = "1s"
)

// Server is a running provider. It loses all keys when it is restarted.
type Server struct {
	*process.Service
	// Issuer is the issuer URL.
	Issuer string
}

// Start runs a provider until the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	return StartWith(t, config)
}

// StartWith is Start with another configuration file, which must name the given issuer and port.
func StartWith(t testing.TB, config func(issuer string, port int) []byte) *Server {
	t.Helper()
	binary := process.Tool(t, "dex.sh", "dex-"+Version, "dex")
	file := filepath.Join(t.TempDir(), "dex.json")
	s := &Server{}
	s.Service = process.Serve(t, "Dex", func(port int) *exec.Cmd {
		s.Issuer = fmt.Sprintf("http://127.0.0.1:%d/dex", port)
		if err := os.WriteFile(file, config(s.Issuer, port), 0o600); err != nil {
			t.Fatal(err)
		}
		return exec.Command(binary, "serve", file)
	}, func(port int) (string, int) {
		return fmt.Sprintf("http://127.0.0.1:%d/dex/.well-known/openid-configuration", port), http.StatusOK
	})
	return s
}

// config returns the server's configuration file. JSON is valid YAML.
func config(issuer string, port int) []byte {
	type object = map[string]any
	raw, err := json.Marshal(object{
		"issuer":           issuer,
		"storage":          object{"type": "memory"},
		"web":              object{"http": fmt.Sprintf("127.0.0.1:%d", port)},
		"expiry":           object{"idTokens": "1h", "signingKeys": keyLifetime},
		"oauth2":           object{"grantTypes": []string{"password", "authorization_code"}, "passwordConnector": "local", "skipApprovalScreen": true},
		"staticClients":    []object{{"id": Audience, "name": "The lake", "secret": secret}, {"id": Console, "name": "The console", "secret": ConsoleSecret, "public": true}},
		"enablePasswordDB": true,
		"staticPasswords":  []object{{"email": Person, "hash": hash, "username": "nansen", "userID": "1861", "groups": []string{Group}}},
	})
	if err != nil {
		panic(err) // texts and lists of them
	}
	return raw
}

// AwaitAnotherKey waits until the server has rotated the key that signed a token, and returns a
// new token.
func (s *Server) AwaitAnotherKey(t testing.TB, signed string) string {
	t.Helper()
	before := keyOf(t, signed)
	var next string
	await.True(t, "Dex to sign with another key", func() bool {
		time.Sleep(200 * time.Millisecond) // each login computes a bcrypt hash
		next = s.Login(t)
		return keyOf(t, next) != before
	})
	return next
}

// keyOf returns the id of the key that signed a token.
func keyOf(t testing.TB, token string) string {
	t.Helper()
	head, _, _ := strings.Cut(token, ".")
	raw, err := base64.RawURLEncoding.DecodeString(head)
	if err != nil {
		t.Fatal(err)
	}
	var says struct {
		Key string `json:"kid"`
	}
	if err := json.Unmarshal(raw, &says); err != nil || says.Key == "" {
		t.Fatalf("the token has no key id: %s", raw)
	}
	return says.Key
}

// Login returns a token of Person.
func (s *Server) Login(t testing.TB) string {
	t.Helper()
	form := url.Values{"grant_type": {"password"}, "username": {Person}, "password": {Password}, "scope": {"openid email groups"}}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.Issuer+"/token", strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.SetBasicAuth(Audience, secret)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	said, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	var body struct {
		Token string `json:"access_token"`
	}
	if err := json.Unmarshal(said, &body); err != nil || res.StatusCode != http.StatusOK || body.Token == "" {
		t.Fatalf("no token from Dex: %s %s", res.Status, said)
	}
	return body.Token
}
