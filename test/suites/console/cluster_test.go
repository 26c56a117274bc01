//go:build engines

package console_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
}

// start starts a cluster for one test.
func start(t *testing.T, o cluster.Options) *cluster.Cluster {
	t.Helper()
	skipIfShort(t)
	return cluster.Start(t, o)
}
