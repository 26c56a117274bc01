package identity_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/command"
)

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
