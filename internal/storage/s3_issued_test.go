//go:build engines

package storage_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/storage/s3"
	"github.com/floeberg/floeberg/test/servers/minioserver"
	"github.com/floeberg/floeberg/test/servers/seaweedfs"
)

// On a real store, credentials issued for a table must give access to that table only.
func TestIssuedCredentialsReachOnlyTheirTable(t *testing.T) {
	t.Parallel()
	t.Run("MinIO", func(t *testing.T) {
		t.Parallel()
		server := minioserver.Start(t, "lake", "other")
		checkIssued(t, storage.S3Config{
			Endpoint: server.Endpoint, Region: server.Region, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey,
			STS: storage.STSConfig{Endpoint: server.Endpoint},
		}, "s3://lake/wh/注文/Orders")
	})
	t.Run("SeaweedFS", func(t *testing.T) {
		t.Parallel()
		server := seaweedfs.Start(t, "lake", "other")
		checkIssued(t, storage.S3Config{
			Endpoint: server.Endpoint, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey, STS: storage.STSConfig{Role: seaweedfs.Role},
		}) // No case variants, because SeaweedFS's policies ignore case.
	})
}

// checkIssued checks that a table's credentials can't access a standard set of neighbouring directories, or the directories in the
// parameter more.
func checkIssued(t *testing.T, endpoint storage.S3Config, more ...string) {
	t.Helper()
	cfg := storage.Config{S3: endpoint, AllowLocations: []string{"s3://other"}}
	own := open(t, "s3://lake", cfg)
	issuer, err := provider.OpenIssuer("s3://lake", cfg, false)
	if err != nil {
		t.Fatal(err)
	}
	const table = "s3://lake/wh/注文/orders"
	as := func(g storage.Grant) storage.Store {
		t.Helper()
		g.Locations, g.Session = []string{table}, "test"
		issued, err := issuer.Issue(t.Context(), g)
		if err != nil {
			t.Fatal(err)
		}
		return open(t, "s3://lake", cfg.As(issued))
	}
	around := []string{
		"s3://lake/wh/注文/orders2", "s3://lake/wh/注文/orders-old", "s3://lake/wh/注文/order", "s3://lake/wh/注文", "s3://lake/wh",
		"s3://lake/orders", "s3://lake/wh/注文/other/orders", "s3://other/wh/注文/orders", "s3://lake/wh/注文/*", "s3://lake/wh/注文/order*", "s3://lake/wh/*/orders",
		"s3://lake/wh/注文/${*}", "s3://lake/wh/注文/orders$", "s3://lake/wh/注意/orders",
	}
	around = append(around, more...)
	for _, folder := range append([]string{table}, around...) {
		if err := own.Put(t.Context(), folder+"/file", []byte("x")); err != nil {
			t.Fatal(err)
		}
	}
	refused := func(what, location string, err error) {
		t.Helper()
		if !errors.Is(err, storage.ErrDenied) {
			t.Errorf("%s %s: %v", what, location, err)
		}
	}

	deleter, writer, reader := as(storage.Grant{Write: true, Delete: true}), as(storage.Grant{Write: true}), as(storage.Grant{})
	for _, s := range []storage.Store{deleter, writer, reader} {
		if got, err := s.Get(t.Context(), table+"/file", 10); err != nil || string(got) != "x" {
			t.Errorf("reading the table: %q, %v", got, err)
		}
		if got := list(t, s, table); len(got) != 1 {
			t.Errorf("the table has %v", got)
		}
		for _, folder := range around {
			_, err := s.Get(t.Context(), folder+"/file", 10)
			refused("read", folder, err)
			refused("list", folder, listError(s, folder))
			refused("write", folder, s.Put(t.Context(), folder+"/new", []byte("x")))
			refused("write in parts", folder, s3.PutMultipart(t.Context(), s, own, folder+"/new", []byte("x")))
			refused("delete", folder, s.Delete(t.Context(), folder+"/file"))
		}
		refused("list", "the bucket", listError(s, "s3://lake"))
		refused("list", "the other bucket", listError(s, "s3://other"))
	}
	refused("write as a reader", table, reader.Put(t.Context(), table+"/new", []byte("x")))
	refused("write in parts as a reader", table, s3.PutMultipart(t.Context(), reader, own, table+"/new", []byte("x")))
	refused("delete as a reader", table, reader.Delete(t.Context(), table+"/file"))
	if size, err := writer.Upload(t.Context(), table+"/data/large", strings.NewReader(strings.Repeat("x", 12<<20))); err != nil || size != 12<<20 {
		t.Errorf("uploading in parts: %d, %v", size, err)
	}
	refused("delete as a writer", table, writer.Delete(t.Context(), table+"/file"))
	if deletes, _ := s3.DeletesInBatch(t.Context(), writer, table+"/file"); deletes { // A refusal may be an error.
		t.Error("a writer deletes in a batch")
	}
	if _, err := own.Get(t.Context(), table+"/file", 10); err != nil {
		t.Errorf("after the refused deletions: %v", err)
	}
	if err := deleter.Delete(t.Context(), table+"/file"); err != nil {
		t.Error(err)
	}

	// A clone's credentials only get the files of its source.
	const source, clone = "s3://lake/wh/注文/orders2", table
	cloner := as(storage.Grant{Write: true, Delete: true, GetOnly: []string{source}})
	if got, err := cloner.Get(t.Context(), source+"/file", 10); err != nil || string(got) != "x" {
		t.Errorf("reading the source: %q, %v", got, err)
	}
	if err := cloner.Put(t.Context(), clone+"/new", []byte("x")); err != nil {
		t.Error(err)
	}
	refused("list", source, listError(cloner, source))
	refused("write", source, cloner.Put(t.Context(), source+"/new", []byte("x")))
	refused("write in parts", source, s3.PutMultipart(t.Context(), cloner, own, source+"/new", []byte("x")))
	refused("delete", source, cloner.Delete(t.Context(), source+"/file"))
	if deletes, _ := s3.DeletesInBatch(t.Context(), cloner, source+"/file"); deletes {
		t.Error("a clone's credentials delete its source's files in a batch")
	}
	if _, err := own.Get(t.Context(), source+"/file", 10); err != nil {
		t.Errorf("after the refused deletions: %v", err)
	}
	for _, unfit := range []string{"or*rs", strings.Repeat("long/", 400) + "name"} { // The source is never left out.
		_, err := issuer.Issue(t.Context(), storage.Grant{Locations: []string{clone}, GetOnly: []string{"s3://lake/wh/" + unfit}, Session: "test"})
		refused("get credentials for a clone of", unfit, err)
	}

	// These stores expand wildcards even if they are escaped, so no credentials are issued for a table whose name contains a wildcard.
	for _, name := range []string{"or*rs", "a${aws:username}"} {
		_, err := issuer.Issue(t.Context(), storage.Grant{Locations: []string{"s3://lake/wh/注文/" + name}, Session: "test"})
		refused("get credentials for", name, err)
	}
}

func listError(s storage.Store, location string) error {
	for _, err := range s.List(context.Background(), location) {
		if err != nil {
			return err
		}
	}
	return nil
}
