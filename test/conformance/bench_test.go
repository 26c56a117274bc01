//go:build long_clients

package conformance_test

import (
	"encoding/json"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestBench runs "floeberg bench" against the reference server, and checks that the supported operations are measured. Unlike floeberg, the
// reference server has no metrics endpoint.
func TestBench(t *testing.T) {
	t.Parallel()
	ref := startReference(t)
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), binary, "bench", "--addr", ref.URL, "--duration", "200ms", "--connections", "1", "--output", "json")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var report struct {
		Results []struct {
			Operation, Unsupported string
			Requests               int
		}
	}
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatal(err)
	}
	for _, res := range report.Results {
		t.Logf("%s: %d", res.Operation, res.Requests)
		if (res.Unsupported == "") == (res.Operation == "table-load-304") || res.Requests == 0 && res.Unsupported == "" && !strings.HasPrefix(res.Operation, "mixed") {
			t.Errorf("%s: %d requests, %s", res.Operation, res.Requests, res.Unsupported)
		}
	}
	if len(report.Results) != 17 {
		t.Errorf("%d results", len(report.Results))
	}
	err = filepath.WalkDir(strings.TrimPrefix(ref.Warehouse, "file://"), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			t.Errorf("the run left %s", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff(map[string]string{}, contents(t, ref.URL, "")); diff != "" {
		t.Errorf("the run left something: %s", diff)
	}
}
