package secret

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// newFakeVault responds like Vault's transit engine and its token store.
func newFakeVault(t *testing.T) *fakeService {
	t.Helper()
	return newFakeService(t, func(r *http.Request, in map[string]any) map[string]any {
		switch {
		case r.URL.Path == "/v1/auth/token/renew-self":
			return map[string]any{"auth": map[string]any{"client_token": "hvs.token", "policies": []string{"default"}, "lease_duration": 1, "renewable": true}}
		case strings.Contains(r.URL.Path, "/encrypt/"):
			return map[string]any{"data": map[string]any{"ciphertext": "vault:v1:" + turned(in["plaintext"], base64.StdEncoding), "key_version": 1}}
		}
		return map[string]any{"data": map[string]any{"plaintext": turned(strings.TrimPrefix(in["ciphertext"].(string), "vault:v1:"), base64.StdEncoding)}}
	})
}

func TestVault(t *testing.T) {
	f := newFakeVault(t)
	t.Setenv("VAULT_ADDR", f.URL+"/")
	t.Setenv("VAULT_TOKEN", "the-token")
	t.Setenv("VAULT_NAMESPACE", "team")
	k := keyWrapperAt(t, "hashivault://floe/b%20erg?engine=keys/transit", Cloud{})
	wraps(t, k, f, `{"errors":["permission denied"]}`, "status 403: permission denied")
	r := f.asked[0]
	if r.URL.EscapedPath() != "/v1/keys/transit/encrypt/floe/b%20erg" || r.Header.Get("X-Vault-Token") != "the-token" || r.Header.Get("X-Vault-Namespace") != "team" {
		t.Errorf("asked for %s with %v", r.URL.EscapedPath(), r.Header)
	}
	t.Setenv("VAULT_ADDR", "http://vault.example:8200")
	if _, err := k.encrypt(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "must begin with https://") {
		t.Errorf("a token in the clear: %v", err)
	}
	t.Setenv("VAULT_ADDR", "")
	if _, err := k.encrypt(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "VAULT_ADDR is not set") {
		t.Errorf("without an address: %v", err)
	}
}

// The test covers three cases: a standby node redirects with 307, a Vault with its own CA requires a client certificate, and an
// agent replaces the token.
func TestVaultEnvironment(t *testing.T) {
	f := newFakeVault(t)
	active := httptest.NewUnstartedServer(f.Config.Handler)
	active.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	active.StartTLS()
	defer active.Close()
	standby := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, active.URL+r.URL.Path, http.StatusTemporaryRedirect)
	}))
	defer standby.Close()
	ca, token, key := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "token"), filepath.Join(t.TempDir(), "key.pem")
	write := func(file string, content []byte) {
		t.Helper()
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: active.Certificate().Raw}))
	der, err := x509.MarshalPKCS8PrivateKey(active.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	write(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	t.Setenv("VAULT_ADDR", standby.URL)
	t.Setenv("VAULT_CACERT", ca)
	t.Setenv("VAULT_CLIENT_CERT", ca)
	t.Setenv("VAULT_CLIENT_KEY", key)
	t.Setenv("VAULT_TOKEN_FILE", token)
	k := keyWrapperAt(t, "hashivault://floeberg", Cloud{})
	for _, want := range []string{"hvs.one", "hvs.two"} {
		write(token, []byte(want+"\n"))
		if _, err := k.encrypt(t.Context(), bytes.Repeat([]byte{7}, keyBytes)); err != nil {
			t.Fatal(err)
		}
		if got := f.last().Header.Get("X-Vault-Token"); got != want {
			t.Errorf("the token is %q, want %q", got, want)
		}
	}
}

func TestVaultTokenIsRenewed(t *testing.T) {
	f := newFakeVault(t)
	t.Setenv("VAULT_ADDR", f.URL)
	t.Setenv("VAULT_TOKEN", "hvs.token")
	newEncrypter(t, options(newTestLog(t), "hashivault://floeberg"))
	await.True(t, "a second renewal", func() bool { return f.count("/v1/auth/token/renew-self") > 1 })
}

// A token is renewed after half of its lease, or after an hour at most. Vault refuses to renew some tokens, such as root tokens, which never
// expire. Such a refusal is not an error, but "permission denied" is.
func TestVaultRenewals(t *testing.T) {
	f := newFakeVault(t)
	t.Setenv("VAULT_ADDR", f.URL)
	t.Setenv("VAULT_TOKEN", "hvs.token")
	k := keyWrapperAt(t, "hashivault://floeberg", Cloud{}).(vaultKeyWrapper)
	for _, tc := range []struct {
		status   int
		response string
		next     time.Duration
		says     string
	}{
		{200, `{"auth":{"client_token":"hvs.token","policies":["default"],"lease_duration":600,"renewable":true}}`, 5 * time.Minute, ""},
		{200, `{"auth":{"client_token":"hvs.token","policies":["default"],"lease_duration":2764800,"renewable":true}}`, time.Hour, ""},
		{400, `{"errors":["lease is not renewable"]}`, time.Hour, ""},
		{403, `{"errors":["permission denied"]}`, time.Hour, "status 403: permission denied"},
	} {
		f.status, f.refuse = tc.status, tc.response
		next, err := k.renew(t.Context())
		if next != tc.next || (err != nil) != (tc.says != "") || err != nil && !strings.Contains(err.Error(), tc.says) {
			t.Errorf("after %d %s: next in %s, %v, want %s and %q", tc.status, tc.response, next, err, tc.next, tc.says)
		}
	}
}

// If a secret key becomes unusable, the node logs the problem within an hour. Otherwise the problem would only show after a
// restart, when the node can no longer decrypt secrets.
func TestClusterKeysAreCheckedHourly(t *testing.T) {
	text, _ := NewKey()
	file := keyFile(t, text)
	t.Setenv("CLUSTER_KEY", text)
	vault := newFakeVault(t)
	t.Setenv("VAULT_ADDR", vault.URL)
	aws := newFakeService(t, func(r *http.Request, in map[string]any) map[string]any {
		return map[string]any{"CiphertextBlob": in["Plaintext"], "Plaintext": in["CiphertextBlob"]}
	})
	aws.Config.SetKeepAlivesEnabled(false) // An idle connection would block virtual time.
	for address, lose := range map[string]func() error{
		"file://" + file:        func() error { return os.Remove(file) },
		"env://CLUSTER_KEY":     func() error { return os.Unsetenv("CLUSTER_KEY") },
		"hashivault://floeberg": func() error { return vault.refuses(`{"errors":["permission denied"]}`) },
		"awskms://k?region=r&endpoint=" + url.QueryEscape(aws.URL): func() error { return aws.refuses(`{"__type":"DisabledException"}`) },
	} {
		synctest.Test(t, func(t *testing.T) {
			log := newTestLog(t)
			opts := options(log, address)
			logged := &output.Buffer{}
			opts.Logger, opts.Poll = slog.New(slog.NewTextHandler(logged, nil)), time.Minute
			opts.Cloud.AWS = func(*http.Request, []byte, string, string) error { return nil }
			b := newEncrypter(t, opts)
			if err := ownNotes.keep(t.Context(), b, log, "a", "the secret"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Minute)
			if err := lose(); err != nil {
				t.Fatal(err)
			}
			for _, want := range []int{0, 1, 2} {
				if got := strings.Count(logged.String(), "failed to use the secret key"); got != want {
					t.Errorf("%s: %d warnings, want %d:\n%s", address, got, want, logged)
				}
				time.Sleep(time.Hour)
			}
		})
	}
}

// A node logs a warning if its key file disappears. The node can still decrypt secrets, but only until it restarts.
func TestLostKeyFileIsLogged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := newTestLog(t)
		log.follows = true // a follower creates the data key only for the first secret
		address, _ := newKey(t)
		opts := options(log, address)
		logged := &output.Buffer{}
		opts.Logger = slog.New(slog.NewTextHandler(logged, nil))
		b := newEncrypter(t, opts)
		if err := os.Remove(strings.TrimPrefix(address, "file://")); err != nil {
			t.Fatal(err)
		}
		if err := ownNotes.keep(t.Context(), b, log, "a", "the secret"); err != nil {
			t.Fatal(err)
		}
		await.True(t, "a warning", func() bool {
			return strings.Contains(logged.String(), "failed to use the secret key") && strings.Contains(logged.String(), "no such file")
		})
	})
}
