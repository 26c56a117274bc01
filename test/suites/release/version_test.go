//go:build long_upgrades

package release

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
)

// TestVersion checks the version that the binary reports. It builds the binary twice: in a Git clone at a tag, and in a source archive of a later
// commit.
func TestVersion(t *testing.T) {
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
