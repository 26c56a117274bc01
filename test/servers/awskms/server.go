// Package awskms runs moto, an emulator of AWS's Key Management Service, on a free loopback
// port.
package awskms

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/process"
)

//go:embed requirements.txt
var requirements []byte

// Server is a running moto.
type Server struct {
	*process.Service

	// Endpoint is the server's URL.
	Endpoint string
}

// Start runs a server until the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	python := process.Tool(t, "python.sh test/servers/awskms/requirements.txt", "python-"+sum(t), "bin", "python")
	s := &Server{}
	s.Service = process.Serve(t, "moto", func(port int) *exec.Cmd {
		cmd := exec.Command(python, "-m", "moto.server", "-H", "127.0.0.1", "-p", fmt.Sprint(port))
		// The server must not see real credentials.
		cmd.Env = append(os.Environ(), "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=")
		return cmd
	}, func(port int) (string, int) {
		return fmt.Sprintf("http://127.0.0.1:%d/moto-api/data.json", port), http.StatusOK
	})
	s.Endpoint = "http://" + s.Address()
	return s
}

// sum returns the hash that is part of the Python environment's directory name. Like test/tools/python.sh, it hashes the requirements and the version
// of Python.
func sum(t testing.TB) string {
	t.Helper()
	root, err := cluster.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	wanted, err := os.ReadFile(filepath.Join(root, ".python-version"))
	if err != nil {
		t.Fatal(err)
	}
	python := cmp.Or(os.Getenv("PYTHON"), "python"+strings.TrimSpace(string(wanted)))
	version, err := exec.Command(python, "-V").Output()
	if err != nil {
		t.Fatal("there is no " + python + ": " + err.Error())
	}
	sum := sha256.Sum256(append(append([]byte{}, requirements...), version...))
	return hex.EncodeToString(sum[:])[:16]
}
