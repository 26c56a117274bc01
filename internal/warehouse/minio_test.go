//go:build engines

package warehouse_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

func TestCreateOnARealStore(t *testing.T) {
	t.Parallel()
	y, server := newYard(t), minioserver.Start(t, "lake")
	info := y.create(warehouse.Create{
		Name: "w", Root: "s3://lake/w", AllowedRoots: []string{"s3://lake/more"},
		Endpoint: server.Endpoint, Region: server.Region, PathStyle: new(true), STS: storage.STSConfig{Endpoint: server.Endpoint},
		Credentials: &warehouse.Credentials{AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey},
	})
	if info.STS.Endpoint != server.Endpoint {
		t.Errorf("got %+v", info)
	}
}
