//go:build engines

package haproxy_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/proxy"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/haproxy"
)

func machineOf(p *haproxy.Proxy) proxy.Machine {
	return proxy.Machine{Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, p.Socket)
	}}
}

func addressesOf(c *cluster.Cluster) (nodes [3]string) {
	for i, url := range c.URLs() {
		nodes[i] = strings.TrimPrefix(url, "http://")
	}
	return nodes
}

func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// enableStaleReads switches stale reads on. This is refused while HAProxy still has a ready node, so enableStaleReads retries until no ready node
// is left. It returns the error of the last attempt.
func enableStaleReads(t *testing.T, p *haproxy.Proxy) (err error) {
	t.Helper()
	await.True(t, "HAProxy to lose its nodes", func() bool {
		_, err = machineOf(p).EnableStaleReads(t.Context(), &config.Config{})
		return !errors.Is(err, proxy.ErrHasQuorum)
	})
	return err
}

func getToken(t *testing.T, c *client.Client) {
	t.Helper()
	must.Do(t, c, http.StatusOK, client.Request{
		Method: http.MethodPost, Path: "/v1/oauth/tokens",
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}},
		Body:   "grant_type=client_credentials&client_secret=" + cluster.Key,
	})
}

func TestStaleReads(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, cluster.Options{Nodes: 3})
	survivor := c.At(0)
	began := time.Now().Add(-time.Second)
	namespace := must.Namespace(t, survivor)
	table, _ := must.Table(t, survivor, namespace)
	p := haproxy.Start(t, addressesOf(c))
	engine := client.New(client.Options{URLs: []string{p.URL}, Token: cluster.Key})
	load := client.Get(engine.TablePath(namespace, table))
	wantRefused := func(r client.Request) {
		t.Helper()
		must.Refuse(t, engine, http.StatusServiceUnavailable, "ServiceUnavailableException", r)
	}
	getToken(t, survivor) // a node needs a quorum to publish its signing key
	if _, err := machineOf(p).EnableStaleReads(t.Context(), &config.Config{}); !errors.Is(err, proxy.ErrHasQuorum) {
		t.Fatalf("with a quorum: %v", err)
	}

	check(t, c.Nodes[1].Kill9(), c.Nodes[2].Kill9(), enableStaleReads(t, p))
	lastChange, err := machineOf(p).EnableStaleReads(t.Context(), &config.Config{})
	if err != nil || lastChange == nil || lastChange.Before(began) || lastChange.After(time.Now()) {
		t.Errorf("the last change is from %v: %v", lastChange, err)
	}
	must.Do(t, engine, http.StatusOK, load)
	must.Do(t, engine, http.StatusOK, client.Request{Method: http.MethodPost, Path: load.Path + "/plan", Body: client.Object{}})
	must.Do(t, client.New(client.Options{URLs: []string{p.URL}}), http.StatusUnauthorized, load)
	getToken(t, engine)
	for _, name := range []string{table, "plan"} {
		wantRefused(client.CommitRequest(engine, namespace, name, nil, []client.Object{client.SetProperty("a", "b")}))
	}
	wantRefused(client.Request{Method: http.MethodDelete, Path: load.Path})
	wantRefused(client.Request{Method: http.MethodGet, Path: load.Path, Header: http.Header{"Floeberg-Consistency": {"linearizable"}}})

	check(t, machineOf(p).DisableStaleReads(t.Context()))
	wantRefused(load)

	// Stale reads must end when a node becomes ready again, even if no request passes through HAProxy before the next outage.
	check(t, enableStaleReads(t, p))
	returns := p.Logged("is UP, reason")
	check(t, c.Nodes[1].Start())
	await.True(t, "HAProxy to see a ready node", func() bool { return p.Logged("is UP, reason") > returns })
	const outage = "backend nodes has no server available"
	outages := p.Logged(outage)
	check(t, c.Nodes[1].Kill9())
	await.True(t, "the survivor to lose its quorum", func() bool { return c.Nodes[0].Ready(t.Context()) != nil })
	await.True(t, "HAProxy to see the next outage", func() bool { return p.Logged(outage) > outages })
	wantRefused(load)
}

// Each of HAProxy's two checks lets changes reach a node. From then on, a stale read could miss the client's own commit.
func TestStaleReadsEndWithTheFirstPassedCheck(t *testing.T) {
	t.Parallel()
	for name, quick := range map[string]bool{"quick": true, "patient": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var returned atomic.Bool
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				isQuick := r.Header.Get("Floeberg-Node") != ""
				ready := returned.Load() && isQuick == quick
				passes := r.URL.Query().Has("for") || ready
				if r.URL.Path == "/ready" && !passes {
					w.WriteHeader(http.StatusServiceUnavailable)
				}
				fmt.Fprint(w, r.Header.Get("Floeberg-Consistency"))
			}))
			defer node.Close()
			address := node.Listener.Addr().String()
			p := haproxy.Start(t, [3]string{address, address, address})
			wantConsistency := func(want string) {
				t.Helper()
				await.True(t, "a read to reach the node", func() bool {
					status, _, got := send(t, once, p, http.MethodGet, "/v1/config", nil, false)
					if status == http.StatusOK && string(got) != want {
						t.Fatalf("a read has the consistency %q, want %q", got, want)
					}
					return status == http.StatusOK
				})
			}
			check(t, enableStaleReads(t, p))
			wantConsistency("stale")
			returned.Store(true)
			await.True(t, "a change to reach the node", func() bool {
				status, _, _ := send(t, once, p, http.MethodPost, "/v1/namespaces", []byte("{}"), false)
				return status == http.StatusOK
			})
			wantConsistency("")
		})
	}
}

// HAProxy must stop serving stale reads if the node fails the health check for stale reads. A real node fails this check after a restored
// cluster has replaced the node's own cluster.
func TestStaleReadsEndWhenTheNodeRefuses(t *testing.T) {
	t.Parallel()
	var replaced atomic.Bool
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		passes := r.URL.Query().Has("for") && !replaced.Load()
		if r.URL.Path == "/ready" && !passes {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer node.Close()
	address := node.Listener.Addr().String()
	p := haproxy.Start(t, [3]string{address, address, address})
	check(t, enableStaleReads(t, p))
	for _, want := range []int{http.StatusOK, http.StatusServiceUnavailable} {
		await.True(t, fmt.Sprint("a read to get ", want), func() bool {
			status, _, _ := send(t, once, p, http.MethodGet, "/v1/config", nil, false)
			return status == want
		})
		replaced.Store(true)
	}
}

func TestStaleReadsNeedTheNode(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/ready" {
			http.Error(w, `{"error":{"message":"the node's reason"}}`, http.StatusServiceUnavailable)
		}
	}))
	defer node.Close()
	address := node.Listener.Addr().String()
	p := haproxy.Start(t, [3]string{address, address, address})
	if err := enableStaleReads(t, p); !strings.Contains(fmt.Sprint(err), "the node's reason") {
		t.Errorf("a node that refuses: %v", err)
	}
	if status, _, _ := send(t, once, p, http.MethodGet, "/v1/config", nil, false); status != http.StatusServiceUnavailable {
		t.Errorf("a read after the refusal: %d", status)
	}
	node.Close()
	if err := enableStaleReads(t, p); !strings.Contains(fmt.Sprint(err), "systemctl start floeberg") {
		t.Errorf("a stopped node: %v", err)
	}
}
