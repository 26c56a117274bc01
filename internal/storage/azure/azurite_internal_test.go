//go:build long_stores

package azure

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/servers/azurite"
)

// The emulator has no hierarchical namespaces, so it refuses signatures for directories. The test therefore uses signatures for a
// single blob, which have the same form.
func TestSignaturesAtAzurite(t *testing.T) {
	t.Parallel()
	server := azurite.Start(t, "lake")
	root := server.Location("lake") + "/wh"
	cfg, err := storage.Config{Azure: storage.AzureConfig{Endpoint: server.Endpoint, AccountKey: server.AccountKey}}.WithDefaults()
	if err != nil {
		t.Fatal(err)
	}
	own, err := Open(cfg, []string{root})
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	for _, name := range []string{"/a b+c", "/other"} {
		if err := own.Put(t.Context(), root+name, []byte("x")); err != nil {
			t.Fatal(err)
		}
	}

	as := func(g storage.Grant, blob string) *dialect {
		t.Helper()
		signature, err := azureIssuer{&dialect{accountKey: server.AccountKey}}.sign(t.Context(), server.Account+".dfs.core.windows.net",
			sas.BlobSignatureValues{ContainerName: "lake", BlobName: blob, Permissions: permissions(g), ExpiryTime: time.Now().UTC().Add(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		client := &dialect{client: storage.NewHTTPClient(cfg, nil), endpoint: server.Endpoint, sasToken: signature.Encode()}
		t.Cleanup(client.client.CloseIdleConnections)
		return client
	}
	client := as(storage.Grant{}, "wh/a b+c")
	if err := client.Stat(t.Context(), root+"/a b+c"); err != nil {
		t.Errorf("the signed blob: %v", err)
	}
	if err := client.Stat(t.Context(), root+"/other"); !errors.Is(err, storage.ErrDenied) {
		t.Errorf("another blob: %v", err)
	}
	writer := as(storage.Grant{Write: true}, "wh/new")
	if err := writer.Create(t.Context(), root+"/new", []byte("x")); err != nil {
		t.Errorf("a write: %v", err)
	}
	if err := writer.Remove(t.Context(), root+"/new"); !errors.Is(err, storage.ErrDenied) {
		t.Errorf("a deletion without the permission: %v", err)
	}
	if err := as(storage.Grant{Write: true, Delete: true}, "wh/new").Remove(t.Context(), root+"/new"); err != nil {
		t.Errorf("a deletion with the permission: %v", err)
	}

	issuer, err := NewIssuer(cfg, root)
	if err != nil {
		t.Fatal(err)
	}
	defer issuer.Close()
	if _, err := issuer.Issue(t.Context(), storage.Grant{Locations: []string{root}}); !errors.Is(err, storage.ErrNotIssued) || !strings.Contains(err.Error(), "hierarchical namespaces") {
		t.Errorf("a folder: %v", err)
	}
}
