package check_test

import (
	"net/http/httptest"
	"testing"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/check"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func TestPorts(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(nil)
	defer other.Close()
	free := func() config.Endpoint { return config.Endpoint{Listen: port.Address(t)} }
	taken := other.Listener.Addr().String()
	found := check.Ports(&config.Config{HTTP: free(), Cluster: config.Endpoint{Listen: taken}, Gossip: free()})
	if len(found) != 1 || !found[0].InUse || found[0].Subject != taken {
		t.Error(found)
	}
}
