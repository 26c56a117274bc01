//go:build long_clients

package conformance_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestFirstRowWithoutSTS runs the client example of docs/install.md. The warehouse uses remote signing, as "floeberg
// init" configures it for a store without STS.
func TestFirstRowWithoutSTS(t *testing.T) {
	t.Parallel()
	python, options := environment(t, "pyiceberg"), onMinIO(t, 1)
	options.Args = nil
	url := cluster.Start(t, options).Nodes[0].URL
	s := newShell(t, url)
	s.run(t, "floeberg warehouse update default --delegation remote-signing --client-default py-io-impl=pyiceberg.io.fsspec.FsspecFileIO")
	if err := os.Symlink(filepath.Dir(filepath.Dir(python)), filepath.Join(s.folder, "client")); err != nil {
		t.Fatal(err)
	}
	blocks := manual.Blocks(t, "install.md", "## Write and read a row")
	// Check that the page mentions s3fs and PYICEBERG_MAX_WORKERS=1. Running the example would not reveal that either is missing: s3fs is always
	// installed here, and a single row rarely triggers PyIceberg's threading bug.
	if !regexp.MustCompile(`(?s)pyiceberg\[\S*s3fs.*PYICEBERG_MAX_WORKERS=1`).MatchString(blocks[0].Text + blocks[1].Text) {
		t.Error("remote signing needs s3fs and PYICEBERG_MAX_WORKERS=1")
	}
	printed := s.run(t, strings.NewReplacer("https://catalog.example.com", url, "fb_…", cluster.Key).Replace(blocks[1].Text))
	if missing := blocks[1].Missing(printed); missing != "" {
		t.Errorf("the client does not print %q:\n%s", missing, printed)
	}
}
