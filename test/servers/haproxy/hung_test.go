//go:build long_faults

package haproxy_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/haproxy"
)

// TestHungNode pauses a node's process. The kernel still accepts connections for the paused node, so HAProxy sends requests there. The test
// checks that the other nodes carry out these requests.
func TestHungNode(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, cluster.Options{Nodes: 3})
	nodes := addressesOf(c)
	proxy := haproxy.Start(t, nodes)
	if err := c.Nodes[2].Pause(); err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Transport: once.Transport, Timeout: time.Minute}
	var group sync.WaitGroup
	for i := range nodes { // round robin sends one to each node
		req := request(t, proxy, http.MethodPost, "/v1/default/namespaces", fmt.Appendf(nil, `{"namespace":["n%d"]}`, i), false)
		req.Header = http.Header{"X-Api-Key": {cluster.Key}, "Content-Type": {"application/json"}}
		group.Go(func() {
			res, err := client.Do(req)
			if err != nil {
				t.Error(err)
				return
			}
			res.Body.Close()
			if res.StatusCode != http.StatusOK {
				t.Error(res.Status)
			}
		})
	}
	group.Wait()
	if err := c.Nodes[2].Resume(); err != nil {
		t.Fatal(err)
	}
}
