//go:build release

package release

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestGoInstall installs a tagged version by its module path, from a git repository on this machine. The binary must know
// its version, and serve a catalog.
func TestGoInstall(t *testing.T) {
	const module = "github.com/floeberg/floeberg"
	source, bin := clone(t), t.TempDir()
	// Go caches downloaded modules, so each commit needs its own version.
	version := "v1.2.3-g" + run(t, source, "git", "rev-parse", "--short", "HEAD")
	run(t, source, "git", "tag", version)
	run(t, bin, "env", "GOBIN="+bin, "GOPRIVATE="+module,
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+source+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module,
		"go", "install", module+"/cmd/floeberg@"+version)
	binary := filepath.Join(bin, "floeberg")
	if got := run(t, "", binary, "version"); !strings.Contains(got, version+"\n") {
		t.Errorf("the installed program has the version:\n%s", got)
	}
	c := cluster.Start(t, cluster.Options{Nodes: 1, Binary: binary}).Client()
	if res, err := c.CreateNamespace(t.Context(), nil, "ns"); err != nil || res.Status != http.StatusOK {
		t.Errorf("%v, %v", res, err)
	}
	if res, err := c.CreateTable(t.Context(), "ns", "t"); err != nil || res.Status != http.StatusOK {
		t.Errorf("%v, %v", res, err)
	}
}
