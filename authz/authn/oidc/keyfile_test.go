package oidc_test

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/authn/oidc"
)

// restartTest is a node that has accepted a token, and so has stored the provider's keys.
type restartTest struct {
	*testing.T
	provider *provider
	clock    *clock
	file     string
	key      signer
	token    string
	first    *oidc.Tokens // the process that stored the keys
}

func newRestartTest(t *testing.T) *restartTest {
	t.Helper()
	r := &restartTest{T: t, provider: newProvider(t), clock: newClock(), file: filepath.Join(t.TempDir(), "keys"), key: ecdsaKey(t, "1")}
	r.provider.publish(r.key)
	r.token = r.tokenOf(r.provider, r.key)
	r.first = r.start(r.provider)
	r.want(r.first, r.token, "")
	return r
}

// tokenOf returns a token that is valid at all times of a test.
func (r *restartTest) tokenOf(p *provider, key signer) string {
	return key.sign(r, p.claims(r.clock, map[string]any{"iat": nil, "exp": r.clock.time().Add(100 * time.Hour).Unix()}))
}

func (r *restartTest) start(p *provider) *oidc.Tokens {
	return p.tokens(r.T, r.clock, func(o *oidc.Options) { o.KeyFile = oidc.NewKeyFile(r.file) })
}

func (r *restartTest) want(tokens *oidc.Tokens, token, reason string) {
	r.Helper()
	_, err := ask(tokens, token)
	if word(r, err) != reason {
		r.Errorf("got %v, want the reason %q", err, reason)
	}
}

func (r *restartTest) wantAfterRestart(reason string) {
	r.Helper()
	r.want(r.start(r.provider), r.token, reason)
}

func (p *provider) goDown() {
	p.set(func() {
		p.instead = func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(http.StatusBadGateway)
			return true
		}
	})
}

func TestStoredKeysLastADayFromTheirFetch(t *testing.T) {
	t.Parallel()
	r := newRestartTest(t)
	r.provider.goDown()
	r.clock.pass(23 * time.Hour)
	restarted := r.start(r.provider)
	r.want(restarted, r.token, "")
	r.want(restarted, r.tokenOf(r.provider, ecdsaKey(t, "2")), "unavailable")
	if len(restarted.Unreachable()) != 1 {
		t.Error("the outage is not reported")
	}
	r.clock.pass(time.Hour)
	r.want(restarted, r.token, "unavailable")
	r.wantAfterRestart("unavailable")
}

func TestStoredKeysFromTheFutureAreDropped(t *testing.T) {
	t.Parallel()
	r := newRestartTest(t)
	r.provider.goDown()
	r.clock.pass(-48 * time.Hour)
	r.wantAfterRestart("unavailable")
	r.clock.pass(49 * time.Hour)
	r.wantAfterRestart("unavailable")
}

func TestStoredKeysBelongToOneIssuer(t *testing.T) {
	t.Parallel()
	r := newRestartTest(t)
	other, otherKey := newProvider(t), ecdsaKey(t, "2")
	other.goDown()
	r.want(r.start(other), r.tokenOf(other, r.key), "unavailable")

	other.set(func() { other.instead = nil })
	other.publish(otherKey)
	r.want(r.start(other), r.tokenOf(other, otherKey), "")
	r.provider.goDown()
	r.wantAfterRestart("")
	r.want(r.start(r.provider), r.tokenOf(r.provider, otherKey), "unavailable")
}

func TestKeyWithdrawnWhileTheNodeWasOff(t *testing.T) {
	t.Parallel()
	r := newRestartTest(t)
	r.provider.publish(ecdsaKey(t, "2"))
	r.wantAfterRestart("token_signature")
	r.provider.goDown()
	r.wantAfterRestart("unavailable")
}

func TestWithdrawnKeyStaysOutIfTheFileCannotBeWritten(t *testing.T) {
	t.Parallel()
	r := newRestartTest(t)
	if err := os.Mkdir(r.file+".tmp", 0o700); err != nil {
		t.Fatal(err)
	}
	next := ecdsaKey(t, "2")
	r.provider.publish(next)
	r.clock.pass(time.Second)
	r.want(r.first, r.tokenOf(r.provider, next), "")
	r.provider.goDown()
	r.wantAfterRestart("unavailable")
}

func TestDamagedKeyFileIsIgnored(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func([]byte) []byte{
		"empty":        func([]byte) []byte { return nil },
		"cut short":    func(raw []byte) []byte { return raw[:len(raw)/2] },
		"zeroed":       func(raw []byte) []byte { return make([]byte, len(raw)) },
		"another time": func(raw []byte) []byte { return bytes.Replace(raw, []byte("T08:"), []byte("T07:"), 1) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRestartTest(t)
			raw, err := os.ReadFile(r.file)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(r.file, damage(raw), 0o600); err != nil {
				t.Fatal(err)
			}
			r.provider.goDown()
			r.wantAfterRestart("unavailable")

			r.provider.set(func() { r.provider.instead = nil })
			r.wantAfterRestart("")
			r.provider.goDown()
			r.wantAfterRestart("")
		})
	}
}
