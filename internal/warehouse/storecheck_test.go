package warehouse_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// Creating a warehouse tests its vended credentials. Otherwise clients would be the first to notice that the credentials don't
// work, or are not limited to one table.
func TestCreateChecksTemporaryCredentials(t *testing.T) {
	t.Parallel()
	y, store := newYard(t), newFakeS3(t, "k")
	q := store.bucket("w", "k")
	q.STS = storage.STSConfig{Endpoint: store.URL}
	for sts, says := range map[string]string{"": "no STS", "ignores": "ignores the policy", "no parts": "can't be uploaded in parts", "any case": "ignore case"} {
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

func TestUpdateChecksOnlyChangesOfTheStore(t *testing.T) {
	t.Parallel()
	y, store := newYard(t), newFakeS3(t, "k")
	root := y.create(store.bucket("w", "k")).Root
	store.takes("another key", "")
	for _, q := range []warehouse.Update{
		{ReadOnly: new(true)}, {ReadOnly: new(false)}, {PurgeDelay: new(time.Hour)}, {Maintenance: new("expire")}, {MaxFormatVersion: new(uint32(2))},
	} {
		q.Name = "w"
		if _, err := y.Update(t.Context(), by(""), q); err != nil {
			t.Errorf("%+v: %v", q, err)
		}
	}
	for _, q := range []warehouse.Update{
		{Region: new("other")}, {Credentials: store.bucket("w", "k").Credentials}, {AllowedRoots: &[]string{root + "-2"}}, {ShareCredentials: new(true)},
	} {
		q.Name = "w"
		_, err := y.Update(t.Context(), by(""), q)
		refused(t, err, ledger.KindStoreRefused, "can't be written")
	}
}

func TestUpdateNamesTheSTSOfTheOldStore(t *testing.T) {
	t.Parallel()
	y, old, next := newYard(t), newFakeS3(t, "k"), newFakeS3(t, "k")
	q := old.bucket("w", "k")
	q.STS, old.sts = storage.STSConfig{Endpoint: old.URL}, "limits"
	y.create(q)
	old.sts = ""
	_, err := y.Update(t.Context(), by(""), warehouse.Update{Name: "w", Endpoint: &next.URL, Credentials: q.Credentials})
	refused(t, err, ledger.KindStoreRefused, "also pass --sts-endpoint")
}
