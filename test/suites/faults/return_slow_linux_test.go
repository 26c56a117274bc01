//go:build long_faults

package faults

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// TestSlowReturn restarts a node on a bad network, so that catching up takes longer than the node's timeout for finding a
// leader. While the node makes progress, it must refuse connections, and the other nodes must report its index. It must be
// possible to stop the node meanwhile. If the other nodes are lost, the node must serve its own state.
func TestSlowReturn(t *testing.T) {
	parallel(t)
	slowReturn(t, await.Timeout)
}
