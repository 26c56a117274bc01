package identity_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

var (
	admin   = authz.Principal{ID: "root", Groups: []string{"admin"}}
	manager = authz.Principal{ID: "manager", Groups: []string{"key-managers", "reader"}}
	ofAcme  = authz.Principal{ID: "acme-root", Tenant: "acme", Groups: []string{"admin"}}
)

// shiftedClock is a log whose replicated time is ahead of this machine's.
type shiftedClock struct {
	ledgertest.Log
	by time.Duration
}

func (l *shiftedClock) SteadyMs() uint64 { return l.Log.SteadyMs() + uint64(l.by.Milliseconds()) }

func (l *shiftedClock) NowMs() uint64 { return l.Calendar().Time(l.SteadyMs()) }

// harness manages the keys of a test cluster whose clock a test can advance.
type harness struct {
	*identity.Keys
	t     *testing.T
	site  *apitest.Site
	clock *shiftedClock
	authn *authn.Keys
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	site := apitest.NewSite(t)
	v := &harness{t: t, site: site, clock: &shiftedClock{Log: site.Log}}
	var err error
	if v.Keys, err = identity.NewKeys(v.ledger(), authn.MintKey); err != nil {
		t.Fatal(err)
	}
	v.authn = v.authenticator(nil)
	return v
}

// ledger returns a new ledger on the same log, as another node would have.
func (v *harness) ledger() *ledger.Ledger { return ledger.New(v.clock, ledger.Options{}) }

func (v *harness) authenticator(used func(string, uint64)) *authn.Keys {
	v.t.Helper()
	keys, err := authn.NewKeys(authn.Options{
		Local: v.view, MonotonicView: v.view, Current: v.view, NowMs: v.clock.NowMs, Used: used,
	})
	if err != nil {
		v.t.Fatal(err)
	}
	return keys
}

func (v *harness) view(context.Context) (*state.View, error) { return v.site.Log.State() }

func change() ledger.Change { return ledger.Change{Principal: "root"} }

// idempotentChange is a change under an Idempotency-Key.
func idempotentChange(key string) ledger.Change {
	return ledger.Change{Principal: "root", Key: key, Fingerprint: []byte("the same request")}
}

func newKey() string { return uuid.NewString() }

func (v *harness) create(q identity.NewKey) *identity.Minted {
	v.t.Helper()
	made, err := v.Create(v.t.Context(), change(), admin, q)
	if err != nil {
		v.t.Fatal(err)
	}
	return made
}

// authenticate returns the principal of a secret, or the reason why it is refused.
func (v *harness) authenticate(secret string) (authz.Principal, error) {
	return v.authn.Authenticate(v.t.Context(), authn.Credentials{Key: secret})
}

func (v *harness) listKeys(by authz.Principal) []identity.Key {
	v.t.Helper()
	list, err := v.List(v.t.Context(), ledger.Read{}, by, ledger.Page{Paged: true})
	if err != nil {
		v.t.Fatal(err)
	}
	return list.Keys
}

func (v *harness) findKey(id string) identity.Key {
	v.t.Helper()
	for _, k := range v.listKeys(admin) {
		if k.ID == id {
			return k
		}
	}
	v.t.Fatalf("%s is not listed", id)
	return identity.Key{}
}

// checkRefusal fails the test unless err has the given kind and contains the given text.
func checkRefusal(t *testing.T, err error, kind ledger.Kind, says string) {
	t.Helper()
	if ledger.KindOf(err) != kind || !strings.Contains(err.Error(), says) {
		t.Errorf("got %v (%s), want %s and %q", err, ledger.KindOf(err), kind, says)
	}
}

func checkError(t *testing.T, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

// stored returns all bytes in the keyspaces that hold idempotency records and API keys.
func (v *harness) stored() string {
	v.t.Helper()
	view, err := v.site.Log.State()
	if err != nil {
		v.t.Fatal(err)
	}
	defer view.Close()
	var all strings.Builder
	for space := state.SpaceEvent; space < 0xFF; space++ {
		err := view.Scan(state.SpaceRange(space), func(key []byte, value state.Value) bool {
			all.Write(key)
			all.Write(value.Data)
			return true
		})
		if err != nil {
			v.t.Fatal(err)
		}
	}
	return all.String()
}
