//go:build integration

package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

func TestChartKeysArePrivateAndKept(t *testing.T) {
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	run(t, dir, "ln", "-s", binary, "floeberg")
	script := filepath.Join(moduleRoot(t), chartFolder, "create-keys.sh")
	create := func(release string) error {
		cmd := exec.Command("env", "PATH="+dir+":"+os.Getenv("PATH"), "sh", script, release, "-n", chartNamespace)
		cmd.Dir = dir
		return says(cmd.CombinedOutput())
	}
	if create("no name") == nil {
		t.Fatal("an invalid name is accepted")
	}
	run(t, dir, "touch", "Chart.yaml")
	if create(chartRelease) == nil {
		t.Fatal("keys are created in a chart, where Helm would package them")
	}
	run(t, dir, "rm", "Chart.yaml")
	if err := create(chartRelease); err != nil {
		t.Fatal(err)
	}
	if open := run(t, dir, "find", "keys", "-maxdepth", "1", "-perm", "/077"); open != "" {
		t.Errorf("other users can read %s", open)
	}
	before := run(t, dir, "cat", "keys/environment")
	err = create(chartRelease)
	if err == nil || run(t, dir, "cat", "keys/environment") != before {
		t.Errorf("a second call must fail and keep the keys, got %v", err)
	}
}
