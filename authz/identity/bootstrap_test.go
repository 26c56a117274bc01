package identity_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// An index entry maps an API key's id to the key's record. Older binaries did not write this entry. A key from such a binary can be managed
// once its entry has been added.
func TestKeysWithoutANameGetOne(t *testing.T) {
	t.Parallel()
	v := newHarness(t)
	const secret = "fb_made_by_an_older_program"
	v.site.Log.Put(t, state.APIKeyKey(authn.HashKey(secret)), &state.APIKey{Id: "key-old", Name: "old", Groups: []string{"reader"}})
	_, err := v.Revoke(t.Context(), change(), admin, "key-old", false)
	checkRefusal(t, err, ledger.KindNoSuchKey, "key-old")
	for want := 1; want >= 0; want-- {
		view, err := v.site.Log.State()
		if err != nil {
			t.Fatal(err)
		}
		missing, err := identity.MissingNames(view)
		view.Close()
		if err != nil || len(missing) != want {
			t.Fatalf("%d are missing, %v", len(missing), err)
		}
		for _, tx := range missing {
			if res, err := v.site.Log.Propose(t.Context(), tx); err != nil || res.Outcome != command.Applied {
				t.Fatal(res, err)
			}
		}
	}
	if _, err := v.Revoke(t.Context(), change(), admin, "key-old", false); err != nil {
		t.Error(err)
	}
	_, err = v.authenticate(secret)
	checkError(t, "after it", err, authn.ErrRevokedKey)
}

// The first key, and its successor after a rotation, can always fix the policies. No other key has this privilege.
func TestTheFirstKeyBreaksTheGlass(t *testing.T) {
	t.Parallel()
	v := newHarness(t)
	writes, err := identity.BootstrapKey("fb_first_0123456789abcdef", v.clock.NowMs())
	if err != nil {
		t.Fatal(err)
	}
	if res, err := v.site.Log.Propose(t.Context(), &command.Transaction{Writes: writes}); err != nil || res.Outcome != command.Applied {
		t.Fatal(res, err)
	}
	first, err := v.authenticate("fb_first_0123456789abcdef")
	if err != nil || !first.BreakGlass {
		t.Fatalf("%+v, %v", first, err)
	}
	next, err := v.Rotate(t.Context(), change(), admin, first.KeyID, identity.Rotation{Overlap: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	if p, err := v.authenticate(next.Secret); err != nil || !p.BreakGlass || p.ID != first.ID {
		t.Errorf("%+v, %v", p, err)
	}
	other := v.create(identity.NewKey{Name: "other", Groups: []string{"admin"}})
	if p, err := v.authenticate(other.Secret); err != nil || p.BreakGlass {
		t.Errorf("%+v, %v", p, err)
	}
}
