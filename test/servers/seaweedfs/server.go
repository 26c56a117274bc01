// Package seaweedfs runs SeaweedFS, an S3 server with a Security Token Service. Its policies support some actions that AWS
// does not have.
package seaweedfs

import (
	_ "embed"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// Version is the version that test/tools/seaweedfs.sh installs.
const Version = "4.18"

// The roles of iam.json.
const (
	// Role may read, write, delete and list in all buckets.
	Role = "arn:aws:iam::role/clients"
	// RoleWithoutParts may start a multipart upload, but can neither upload parts nor abort the upload.
	RoleWithoutParts = "arn:aws:iam::role/without-parts"
)

//go:embed iam.json
var iam []byte

// Server is a running SeaweedFS.
type Server struct {
	// Endpoint is http://127.0.0.1:port, for objects and for temporary credentials.
	Endpoint string
	// AccessKey and SecretKey are credentials that may read, write, list and assume the roles. They deliberately don't belong to an administrator,
	// because role policies don't restrict an administrator.
	AccessKey, SecretKey string

	client *minio.Client
}

// Start runs a server with at least one bucket until the test ends.
func Start(t testing.TB, buckets ...string) *Server {
	t.Helper()
	binary := process.Tool(t, "seaweedfs.sh", "seaweedfs-"+Version, "bin", "weed")
	folder := t.TempDir()
	config := filepath.Join(folder, "iam.json")
	if err := os.WriteFile(config, iam, 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{
		"server", "-dir", folder, "-ip", "127.0.0.1", "-ip.bind", "127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=64",
		"-master.peers=none",
		"-volume.max=100", "-volume.preStopSeconds=0", "-volume.minFreeSpace=0",
		"-s3", "-s3.config", config, "-s3.iam.config", config, "-s3.port.iceberg=0",
		"-filer.localSocket", filepath.Join(folder, "f"), "-s3.localSocket", filepath.Join(folder, "s"),
	}
	others := []string{"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"}
	first := port.Row(t, len(others))
	for i, name := range others {
		args = append(args, fmt.Sprintf("-%s=%d", name, first+i))
		t.Cleanup(func() { removeSocket(first + i) })
	}
	service := process.Serve(t, "SeaweedFS", func(port int) *exec.Cmd {
		cmd := exec.Command(binary, append(args, fmt.Sprintf("-s3.port=%d", port))...)
		cmd.Dir, cmd.Env = folder, append(os.Environ(), "HOME="+folder)
		return cmd
	}, func(port int) (string, int) {
		return fmt.Sprintf("http://127.0.0.1:%d/status", port), http.StatusOK
	})
	s := &Server{Endpoint: "http://" + service.Address(), AccessKey: "floeberg-test", SecretKey: "floeberg-test-secret"}
	var err error
	if s.client, err = minio.New(service.Address(), &minio.Options{Creds: credentials.NewStaticV4("admin", "admin-secret", ""), Region: "us-east-1"}); err != nil {
		t.Fatal(err)
	}
	for _, bucket := range buckets {
		if err := s.client.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	s.awaitWarmUp(t, buckets[0])
	return s
}

// awaitWarmUp waits until writes no longer block. In the server's first 15 seconds, every write but the first blocks.
func (s *Server) awaitWarmUp(t testing.TB, bucket string) {
	t.Helper()
	for range 2 {
		if _, err := s.client.PutObject(t.Context(), bucket, "warm-up", strings.NewReader("x"), 1, minio.PutObjectOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.client.RemoveObject(t.Context(), bucket, "warm-up", minio.RemoveObjectOptions{}); err != nil {
		t.Fatal(err)
	}
}

// removeSocket removes the Unix socket that the server leaves behind for a gRPC port.
func removeSocket(port int) {
	files, _ := filepath.Glob(fmt.Sprintf("/tmp/seaweedfs-*-grpc-%d.sock", port))
	for _, file := range files {
		_ = os.Remove(file)
	}
}

// Contents returns the keys of the objects and of the unfinished uploads in a bucket.
func (s *Server) Contents(t testing.TB, bucket string) (keys []string) {
	t.Helper()
	for object := range s.client.ListObjectsIter(t.Context(), bucket, minio.ListObjectsOptions{Recursive: true}) {
		if object.Err != nil {
			t.Fatal(object.Err)
		}
		keys = append(keys, object.Key)
	}
	for upload := range s.client.ListIncompleteUploads(t.Context(), bucket, "", true) {
		if upload.Err != nil {
			t.Fatal(upload.Err)
		}
		keys = append(keys, upload.Key)
	}
	return keys
}
