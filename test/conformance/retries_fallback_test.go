//go:build long_clients

package conformance_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestPyIcebergWithoutPrivateMethod runs the snippet that floeberg connect prints. The snippet overrides a private method of PyIceberg, and
// must still work with a PyIceberg version that lacks this method. The snippet must also preserve the user's own configuration.
func TestPyIcebergWithoutPrivateMethod(t *testing.T) {
	t.Parallel()
	python := environment(t, "pyiceberg")
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	source := strings.ReplaceAll(snippet(t, "pyiceberg", c.Nodes[0].URL, cluster.Key), "_create_session", "_removed")
	source += "catalog.create_namespace('first')\nassert catalog.properties['own'] == 'kept'"
	newShell(t, "").with("PYTHON="+python, "PROGRAM="+source, "PYICEBERG_CATALOG__FLOEBERG__OWN=kept").run(t, `"$PYTHON" -c "$PROGRAM"`)
}
