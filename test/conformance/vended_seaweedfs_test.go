//go:build long_stores

package conformance_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/seaweedfs"
)

// TestSeaweedFS lets PyIceberg write and read rows with temporary credentials from SeaweedFS. It also checks that a warehouse can't be created
// with a role that does not allow multipart uploads.
func TestSeaweedFS(t *testing.T) {
	t.Parallel()
	python, server := environment(t, "pyiceberg"), seaweedfs.Start(t, "lake", "team")
	key, _ := secret.NewKey()
	c := cluster.Start(t, cluster.Options{
		Warehouse: "s3://lake/warehouse",
		S3:        &cluster.S3{Endpoint: server.Endpoint, Region: "us-east-1", AccessKey: server.AccessKey, SecretKey: server.SecretKey},
		Args:      []string{"--s3-sts-role", seaweedfs.Role, "--s3-sts-allow-any-case", "--secret-key", "env://CLUSTER_KEY"},
		Env:       []string{"CLUSTER_KEY=" + key},
	})
	create := func(role string) *client.Response {
		res, err := c.Client().Do(t.Context(), client.Request{Method: http.MethodPost, Path: "/management/v1/warehouses", Body: client.Object{
			"name": "team", "root": "s3://team/tables", "endpoint": server.Endpoint, "sts_role": role,
			"credentials": client.Object{"access_key_id": server.AccessKey, "secret_access_key": server.SecretKey},
		}})
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	if res := create(seaweedfs.RoleWithoutParts); res.Status != http.StatusBadRequest || !strings.Contains(res.Error().Message, "s3:UploadPart") {
		t.Errorf("with a role that can't upload parts: %s", res)
	}
	if left := server.Contents(t, "team"); len(left) > 0 {
		t.Errorf("the check has left %q", left)
	}
	if res := create(seaweedfs.Role); res.Status != http.StatusOK {
		t.Errorf("with a role that can upload parts: %s", res)
	}
	jobs := &jobs{proxy: balance(t, c), meanwhile: func(context.Context) error { return nil }}
	jobs.pyiceberg(t, python)
}
