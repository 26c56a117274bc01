package warehouse_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// Clients would be the first to notice that temporary credentials don't work, or work everywhere.
func TestCreateChecksTemporaryCredentials(t *testing.T) {
	t.Parallel()
	y, store := newYard(t), newFakeS3(t, "k")
	q := store.bucket("w", "k")
	q.STS = storage.STSConfig{Endpoint: store.URL}
	for sts, says := range map[string]string{"": "no STS", "ignores": "ignores the policy", "no parts": "can't be uploaded in parts"} {
		store.sts = sts
		_, err := y.Create(t.Context(), by(""), q)
		refused(t, err, ledger.KindStoreRefused, says)
	}
	store.sts = "limits"
	y.create(q)
	if objects, _ := store.left(); objects != 0 {
		t.Errorf("%d objects are left", objects)
	}
}
