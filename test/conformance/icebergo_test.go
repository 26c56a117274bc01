//go:build long_protocol

package conformance_test

import (
	"os"
	"os/exec"
	"testing"
)

// TestIcebergGoOnReference runs the suite of test/suites/icebergo on the reference server. It shows that the suite's expectations
// match Iceberg's own behavior.
func TestIcebergGoOnReference(t *testing.T) {
	t.Parallel()
	ref := startReference(t)
	cmd := exec.CommandContext(t.Context(), "go", "test", "-v", "-count=1", "-vet=off", ".")
	cmd.Dir = "../suites/icebergo/suite"
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "FLOEBERG_TEST_REFERENCE=1", "FLOEBERG_TEST_URI="+ref.URL)
	printed, err := cmd.CombinedOutput()
	t.Logf("%s", printed)
	if err != nil {
		t.Error(err)
	}
}
