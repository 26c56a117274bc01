//go:build engines

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestPyIcebergWithACredential runs PyIceberg with the id and secret of a key against three nodes, a different node for
// each request, until its token has been renewed several times.
func TestPyIcebergWithACredential(t *testing.T) {
	t.Parallel()
	python := environment(t, "pyiceberg")
	c := cluster.Start(t, cluster.Options{Args: []string{"--token-lifetime", "3s"}})
	suite{python: python, env: []string{
		"FLOEBERG_TEST_SECONDS=10", "FLOEBERG_TEST_CREDENTIAL=" + credential,
	}}.run(t, c, "test_tokens.py")
}
