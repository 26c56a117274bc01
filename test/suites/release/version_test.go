package release

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// run executes a command in a folder and returns its output without the last line break.
func run(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = dir
	// Without the build information of git, as in a container that has only the checkout.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-trimpath -buildvcs=false")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", strings.Join(args, " "), err, out, stderr.String())
	}
	return strings.TrimSpace(string(out))
}

// moduleRoot returns the folder of the checkout.
func moduleRoot(t *testing.T) string {
	t.Helper()
	root, err := cluster.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// clone returns a clone of the checkout.
func clone(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "clone")
	run(t, "", "git", "clone", "--quiet", moduleRoot(t), dir)
	return dir
}

// TestVersion builds the binary in a clone with a tag, and in an archive of a commit after it.
func TestVersion(t *testing.T) {
	long.Only(t)
	source := clone(t)
	git := func(args ...string) string {
		return run(t, source, append([]string{"git", "-c", "user.name=test", "-c", "user.email=test@localhost"}, args...)...)
	}
	check := func(dir, version string) {
		t.Helper()
		var got struct{ Version, Commit, Go string }
		if err := json.Unmarshal([]byte(run(t, dir, "bin/floeberg", "version", "--output", "json")), &got); err != nil {
			t.Fatal(err)
		}
		if got.Version != version || got.Commit != git("rev-parse", "HEAD") || got.Go == "" {
			t.Errorf("got %+v, want version %s", got, version)
		}
	}

	if untagged := run(t, source, "make", "--dry-run", "build"); !strings.Contains(untagged, " "+git("describe", "--tags", "--always")+`"`) {
		t.Errorf("a clone is built by: %s", untagged)
	}
	git("tag", "v1.2.3")
	run(t, source, "make", "build")
	check(source, "v1.2.3")

	git("commit", "--quiet", "--allow-empty", "--message", "change")
	archive := t.TempDir()
	git("archive", "--output", filepath.Join(archive, "source.tar"), "HEAD")
	run(t, archive, "tar", "-xf", "source.tar")
	version := git("describe", "--tags")
	if planned := run(t, archive, "make", "--dry-run", "build"); !strings.Contains(planned, " "+version+`"`) {
		t.Errorf("an archive is built by: %s", planned)
	}
	run(t, archive, "go", "build", "-ldflags=-s -w", "-o", "bin/floeberg", "./cmd/floeberg")
	check(archive, version)
}
