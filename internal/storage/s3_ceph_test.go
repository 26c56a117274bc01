//go:build long_stores

package storage_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/servers/ceph"
)

func TestIssuedCredentialsOfCeph(t *testing.T) {
	t.Parallel()
	server := ceph.Start(t, "lake", "other")
	checkIssued(t, storage.S3Config{
		Endpoint: server.Endpoint, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey, STS: storage.STSConfig{Role: ceph.Role},
	}, "s3://lake/wh/注文/Orders")
}
