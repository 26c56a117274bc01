// Package failover tests that clients notice nothing when the leader is killed or the nodes are
// upgraded. The tests run real processes under load and need no root. test/suites/faults has the other faults.
package failover

import "testing"

// parallel lets a test run beside the others, or skips it with -short.
func parallel(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
}

// must stops the test if there is an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
