package network

import "testing"

// Start creates a network until the test ends. The test fails if that is not possible.
func Start(t testing.TB, hosts int) *Network {
	t.Helper()
	return start(t, hosts, New)
}

// StartEthernet is like Start, with NewEthernet.
func StartEthernet(t testing.TB, hosts int) *Network {
	t.Helper()
	return start(t, hosts, NewEthernet)
}

func start(t testing.TB, hosts int, create func(int) (*Network, error)) *Network {
	t.Helper()
	n, err := create(hosts)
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
