// Package garage runs Garage, an S3 server without a Security Token Service.
package garage

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// Version is the version that test/tools/garage.sh installs.
const Version = "2.2.0"

// Region is the only S3 region that the server accepts.
const Region = "garage"

const configuration = `metadata_dir = "meta"
data_dir = "data"
replication_factor = 1
rpc_bind_addr = %[1]q
rpc_public_addr = %[1]q
rpc_secret = "%064[2]d"
[s3_api]
s3_region = %[3]q
api_bind_addr = "127.0.0.1:%[2]d"
`

// Server is a running Garage.
type Server struct {
	// Endpoint is http://127.0.0.1:port.
	Endpoint             string
	AccessKey, SecretKey string
}

// Start runs a server with some buckets until the test ends.
func Start(t testing.TB, buckets ...string) *Server {
	t.Helper()
	binary, folder, rpc := process.Tool(t, "garage.sh", "garage-"+Version, "bin", "garage"), t.TempDir(), port.Address(t)
	command := func(args ...string) *exec.Cmd {
		cmd := exec.Command(binary, append([]string{"--config", "garage.toml"}, args...)...)
		cmd.Dir = folder
		return cmd
	}
	run := func(args ...string) string {
		out, err := command(args...).Output()
		if err != nil {
			t.Fatalf("garage %s: %v\n%s", args, err, out)
		}
		return string(out)
	}
	service := process.Serve(t, "Garage", func(port int) *exec.Cmd {
		if err := os.WriteFile(filepath.Join(folder, "garage.toml"), fmt.Appendf(nil, configuration, rpc, port, Region), 0o600); err != nil {
			t.Fatal(err)
		}
		return command("server")
	}, func(port int) (string, int) { return fmt.Sprint("http://127.0.0.1:", port), http.StatusForbidden })
	s := &Server{Endpoint: "http://" + service.Address(), AccessKey: "GK" + strings.Repeat("a", 24), SecretKey: strings.Repeat("b", 64)}
	node, _, _ := strings.Cut(run("node", "id", "--quiet"), "@")
	run("layout", "assign", "--zone", "here", "--capacity", "1G", node)
	run("layout", "apply", "--version", "1")
	run("key", "import", "--yes", s.AccessKey, s.SecretKey)
	for _, bucket := range buckets {
		run("bucket", "create", bucket)
		run("bucket", "allow", "--read", "--write", bucket, "--key", s.AccessKey)
	}
	return s
}
