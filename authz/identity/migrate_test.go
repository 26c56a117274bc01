package identity_test

import (
	"testing"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A key that is stored without the index entry for its id can be managed after the migration.
func TestMigrateKeys(t *testing.T) {
	t.Parallel()
	v := newHarness(t)
	const secret = "fb_stored_without_an_entry"
	v.site.Log.Put(t, state.APIKeyKey(authn.HashKey(secret)), &state.APIKey{Id: "key-old", Name: "old", Groups: []string{"reader"}})
	_, err := v.Revoke(t.Context(), change(), admin, "key-old", false)
	checkRefusal(t, err, ledger.KindNoSuchKey, "key-old")
	for _, want := range []uint64{1, 0} {
		before := v.site.Log.Index()
		if err := identity.MigrateKeys(t.Context(), v.ledger()); err != nil || v.site.Log.Index()-before != want {
			t.Fatalf("the migration wrote %d log entries, want %d; %v", v.site.Log.Index()-before, want, err)
		}
	}
	if _, err := v.Revoke(t.Context(), change(), admin, "key-old", false); err != nil {
		t.Error(err)
	}
	_, err = v.authenticate(secret)
	checkError(t, "after it", err, authn.ErrRevokedKey)
}
