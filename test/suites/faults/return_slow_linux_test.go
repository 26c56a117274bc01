//go:build long_faults

package faults

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// TestSlowReturn restarts a node over a bad network, so that catching up takes longer than it would wait for a leader.
// While it makes progress, it refuses connections and the others report its index. It can be stopped meanwhile, and if
// the others are lost, it serves its own state.
func TestSlowReturn(t *testing.T) {
	parallel(t)
	slowReturn(t, await.Timeout)
}
