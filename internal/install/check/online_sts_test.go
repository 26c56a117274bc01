//go:build long_stores

package check_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/check"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/servers/seaweedfs"
)

func TestOnlineRefusesAnSTSThatIgnoresCase(t *testing.T) {
	t.Parallel()
	server := seaweedfs.Start(t, "lake")
	cfg := &config.Config{Warehouse: "s3://lake/tables", S3: storage.S3Config{
		Endpoint: server.Endpoint, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey, STS: storage.STSConfig{Role: seaweedfs.Role},
	}}
	if found := check.Online(t.Context(), cfg); !check.Failed(found) || !found[0].NoSTS || !strings.Contains(found[0].Problem, "s3-sts-allow-any-case") {
		t.Errorf("by default: %v", found)
	}
	cfg.S3.AllowAnyCase = true
	if found := check.Online(t.Context(), cfg); check.Failed(found) {
		t.Errorf("if the operator accepts it: %v", found)
	}
	if left := server.Contents(t, "lake"); len(left) > 0 {
		t.Errorf("the checks have left %q", left)
	}
}
