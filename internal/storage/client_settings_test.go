package storage_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

func TestClientsAreToldToEncrypt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ encryption, key, java string }{{}, {"AES256", "", "s3"}, {"aws:kms", "alias/lake", "kms"}, {"aws:kms:dsse", "", "dsse-kms"}} {
		got, err := provider.ClientSettings("s3://lake", storage.Config{S3: storage.S3Config{Encryption: c.encryption, KMSKeyID: c.key}})
		if err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]string{"s3.sse.type": c.java, "s3.sse.key": c.key, "s3.server-side-encryption": c.encryption, "s3.sse-kms-key-id": c.key} {
			if value, set := got[name]; value != want || set != (want != "") {
				t.Errorf("%+v: %s in %v", c, name, got)
			}
		}
	}
}
