//go:build long_protocol

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestPyIcebergOfAYearAgo runs the suite with an old release that is still in use.
func TestPyIcebergOfAYearAgo(t *testing.T) {
	t.Parallel()
	python := tool(t, "python.sh", "pyiceberg/requirements-old.txt")
	suite{python: python}.run(t, cluster.Start(t, cluster.Options{}), suites...)
}
