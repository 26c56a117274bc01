package admin_test

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestClientInAnotherModule(t *testing.T) {
	t.Parallel()
	const module = "github.com/floeberg/floeberg"
	root, errRoot := filepath.Abs("../..")
	mod, errMod := os.ReadFile("../../go.mod")
	sum, errSum := os.ReadFile("../../go.sum")
	// Reuse this module's go.mod requirements and go.sum, so that the build needs no network.
	text := strings.Replace(string(mod), module, "example.com/operator", 1) + fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", module, root)
	dir := t.TempDir()
	if err := errors.Join(errRoot, errMod, errSum, os.CopyFS(dir, os.DirFS("../client/testdata/operator")),
		os.WriteFile(filepath.Join(dir, "go.mod"), []byte(text), 0o600), os.WriteFile(filepath.Join(dir, "go.sum"), sum, 0o600)); err != nil {
		t.Fatal(err)
	}

	m := admintest.NewTeams(t)
	node := httptest.NewServer(m.Node)
	defer node.Close()
	run := exec.CommandContext(t.Context(), "go", "run", ".", node.URL)
	run.Dir, run.Env, run.Stderr = dir, append(os.Environ(), "GOWORK=off", "FLOEBERG_KEY="+apitest.KeyOf("admin")), t.Output()
	key, err := run.Output()
	if err != nil {
		t.Fatal(err)
	}
	for table, want := range map[string]int{"sales.t": 200, "hr.t": 404} {
		if got := admintest.StatusWithKey(m.Node, string(key), "GET", admintest.TableAt(table)); got != want {
			t.Errorf("the new key loads %s: got %d, want %d", table, got, want)
		}
	}
}
