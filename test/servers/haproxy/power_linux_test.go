//go:build engines

package haproxy_test

import (
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/trial"
	"github.com/floeberg/floeberg/test/servers/haproxy"
)

// BenchmarkLimitPowerLoss reports the slowest request through HAProxy while a node's machine goes silent. It needs root.
func BenchmarkLimitPowerLoss(b *testing.B) {
	b.Run("follower", func(b *testing.B) { losePower(b, (*cluster.Cluster).Follower) })
	b.Run("leader", func(b *testing.B) { losePower(b, (*cluster.Cluster).MustLeader) })
}

func losePower(b *testing.B, choose func(*cluster.Cluster, testing.TB) int) {
	b.Helper()
	hosts := network.Start(b, 4)
	c := cluster.Start(b, cluster.Options{Hosts: []cluster.Host{hosts.Host(0), hosts.Host(1), hosts.Host(2)}})
	var nodes [3]string
	for i := range nodes {
		nodes[i] = expose(b, hosts.Host(i), c.Nodes[i])
	}
	proxy := haproxy.StartOn(b, hosts.Host(3), nodes)
	engine := client.New(client.Options{URLs: []string{proxy.URL}, Token: cluster.Key, Dial: hosts.Host(3).Dial})
	tr := trial.New(b, c, engine, load.Options{Keyless: true, Pause: 50 * time.Millisecond})
	tr.Go(engine, trial.Workers)
	tr.Inject(func() error {
		hosts.Isolate(choose(c, b))
		return nil
	})
	await.True(b, "HAProxy to drop the node", func() bool { return proxy.Logged("is DOWN") > 0 })
	tr.Stop()
	hosts.Heal()
	tr.Verify(trial.NoFailure)
	trial.Limit(b, "slowest", tr.Load.Report().Slowest, 3*time.Second)
}

// expose returns an address at which other hosts reach a node, which itself listens only on loopback.
func expose(b *testing.B, host *network.Host, node *cluster.Node) string {
	b.Helper()
	listener, errListen := host.Listen(8181)
	target, errURL := url.Parse(node.URL)
	check(b, errListen, errURL)
	relay := httputil.NewSingleHostReverseProxy(target)
	relay.Transport = &http.Transport{DialContext: host.Dial, MaxIdleConnsPerHost: trial.Workers}
	relay.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	server := &http.Server{Handler: relay, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // returns when the server is closed
	b.Cleanup(func() { _ = server.Close() })
	return net.JoinHostPort(host.Address(), "8181")
}
