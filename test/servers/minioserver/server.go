// Package minioserver runs MinIO, an S3 server with a Security Token Service that enforces the
// policies of sessions.
package minioserver

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/test/helpers/process"
)

// Version is the version of MinIO that test/tools/minio.sh builds if conda-forge's build is not available.
const Version = "v0.0.0-20260212201848-7aac2a2c5b7c"

// Server is a running MinIO.
type Server struct {
	*process.Service

	// Endpoint is http://127.0.0.1:port, for objects and for temporary credentials.
	Endpoint string
	// Region is the region that requests must be signed for.
	Region string
	// AccessKey and SecretKey may do everything.
	AccessKey, SecretKey string
}

// Start runs a server until the test ends.
func Start(t testing.TB, buckets ...string) *Server {
	t.Helper()
	return StartIn(t, t.TempDir(), buckets...)
}

// StartIn is like Start, with a data directory that outlasts the test. The buckets must be new.
func StartIn(t testing.TB, folder string, buckets ...string) *Server {
	t.Helper()
	binary := process.Tool(t, "minio.sh", "minio-"+Version, "minio")
	// ClickHouse always signs requests for us-east-1.
	s := &Server{Region: "us-east-1", AccessKey: "floeberg-test", SecretKey: "floeberg-test-secret"}
	s.Service = process.Serve(t, "MinIO", func(port int) *exec.Cmd {
		cmd := exec.Command(binary, "server", "--quiet", "--address", fmt.Sprintf("127.0.0.1:%d", port), folder)
		cmd.Env = append(os.Environ(), "MINIO_ROOT_USER="+s.AccessKey, "MINIO_ROOT_PASSWORD="+s.SecretKey,
			"MINIO_SITE_REGION="+s.Region, "MINIO_BROWSER=off", "MINIO_UPDATE=off", "MINIO_CI_CD=on", "HOME="+folder)
		return cmd
	}, func(port int) (string, int) {
		return fmt.Sprintf("http://127.0.0.1:%d/minio/health/ready", port), http.StatusOK
	})
	s.Endpoint = "http://" + s.Address()
	client, err := minio.New(s.Address(), &minio.Options{Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, ""), Region: s.Region})
	if err != nil {
		t.Fatal(err)
	}
	for _, bucket := range buckets {
		if err := client.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{Region: s.Region}); err != nil {
			t.Fatal(err)
		}
	}
	return s
}
