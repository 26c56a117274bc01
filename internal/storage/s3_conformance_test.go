//go:build integration

package storage_test

import (
	"context"
	"errors"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// TestConformanceOfS3 runs the tests of TestConformance over an S3 server.
func TestConformanceOfS3(t *testing.T) {
	t.Parallel()
	checkConformance(t, storeMakers{
		"s3": func(t *testing.T) (string, storage.Config) {
			server := s3server.Start(t)
			server.CreateBucket(t, "my.bucket")
			return "s3://my.bucket/ware house", storage.Config{S3: storage.S3Config{
				Endpoint:        server.Endpoint,
				Region:          server.Region,
				AccessKeyID:     server.AccessKey,
				SecretAccessKey: server.SecretKey,
				PathStyle:       true,
			}}
		},
	})
}

func TestFurtherRoots(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	server := s3server.Start(t)
	server.CreateBucket(t, "first")
	server.CreateBucket(t, "second")
	store := open(t, "s3a://first/", storage.Config{
		S3: storage.S3Config{
			Endpoint: server.Endpoint, Region: server.Region,
			AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey,
		},
		AllowLocations: []string{"s3://second/shared", "file:" + folder + "/local"},
	})
	for _, location := range []string{"s3://first/x", "s3n://second/shared/x", "file://" + folder + "/local/x"} {
		mustPut(t, store, location, []byte("x"))
	}
	for _, location := range []string{"s3://second/x", "s3://second/shared2/x", "file://" + folder + "/x"} {
		if err := store.Put(context.Background(), location, nil); !errors.Is(err, storage.ErrOutside) {
			t.Errorf("Put(%q): %v, want ErrOutside", location, err)
		}
	}
}
