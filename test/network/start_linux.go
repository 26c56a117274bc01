package network

import "testing"

// Start creates a network until the test ends. The test fails if that is not possible.
func Start(t testing.TB, hosts int) *Network {
	t.Helper()
	n, err := New(hosts)
	if err != nil {
		t.Fatalf("simulating a network (needs root and /dev/net/tun): %v", err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Errorf("removing the network: %v", err)
		}
	})
	return n
}
