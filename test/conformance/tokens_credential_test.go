//go:build long_clients

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestPyIcebergWithACredential runs PyIceberg with the id and secret of an API key, until PyIceberg has renewed its token several
// times. The cluster has three nodes, and each request goes to a different node.
func TestPyIcebergWithACredential(t *testing.T) {
	t.Parallel()
	python := environment(t, "pyiceberg")
	c := cluster.Start(t, cluster.Options{Args: []string{"--token-lifetime", "3s"}})
	suite{python: python, env: []string{
		"FLOEBERG_TEST_SECONDS=10", "FLOEBERG_TEST_CREDENTIAL=" + credential,
	}}.run(t, c, "test_tokens.py")
}
