package identity_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
)

// If the time jumps forward and is then set back, keys neither expire early nor stay valid for longer.
func TestKeysAfterALeap(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	v := newHarness(t)
	create := func(name string, lifetime time.Duration) *identity.Minted {
		return v.create(identity.NewKey{Name: name, Groups: []string{"reader"}, Lifetime: lifetime})
	}
	earlier, rotated := create("earlier", 24*time.Hour), create("rotated", 0)
	v.site.Log.Leap(t, year)
	meanwhile := create("meanwhile", time.Hour)
	if _, err := v.Rotate(t.Context(), change(), admin, rotated.ID, identity.Rotation{Overlap: time.Hour}); err != nil {
		t.Fatal(err)
	}
	now := v.site.Log.NowMs()
	signer := &state.SigningKey{CreatedMs: now, ExpiresMs: now + uint64((25 * time.Hour).Milliseconds())}
	tx, err := identity.SigningKeyTransaction(v.site.Log.Calendar(), "signer", signer)
	if err == nil {
		_, err = v.site.Log.Propose(t.Context(), tx)
	}
	if err != nil {
		t.Fatal(err)
	}
	v.clock.by = 2 * time.Hour
	v.site.Log.Leap(t, -year)
	if n, err := v.RepairTimes(t.Context()); err != nil || n != 4 {
		t.Fatalf("repaired %d keys: %v", n, err)
	}
	view, err := v.view(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	if got, _, _, err := view.SigningKey("signer"); err != nil || time.Until(state.Time(got.ExpiresMs)) > 3*time.Hour {
		t.Errorf("the signing key is %v, %v", got, err)
	}
	if _, err := v.authenticate(earlier.Secret); err != nil {
		t.Error(err)
	}
	for _, key := range []*identity.Minted{rotated, meanwhile} {
		_, err := v.authenticate(key.Secret)
		checkError(t, key.Name, err, authn.ErrExpiredKey)
	}
}
