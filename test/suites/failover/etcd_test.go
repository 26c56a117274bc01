//go:build upgrades

package failover

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// etcdTimeout is the timeout of a write to etcd. Writes need a timeout because etcd drops a request that it has forwarded to a lost leader. As a
// result, a measured gap between writes can exceed the real gap by up to this timeout.
const etcdTimeout = 50 * time.Millisecond

// etcd is a cluster of three etcd processes with their defaults.
type etcd struct {
	args    [3][]string
	running [3]*exec.Cmd
	clients [3]*client.Client
}

func startEtcd(b *testing.B) *etcd {
	e := new(etcd)
	var members []string
	for i := range e.args {
		name, peerURL, clientURL := fmt.Sprint("e", i), "http://"+port.Address(b), "http://"+port.Address(b)
		members = append(members, name+"="+peerURL)
		e.clients[i] = client.New(client.Options{URLs: []string{clientURL}})
		e.args[i] = []string{
			"--name", name, "--data-dir", b.TempDir(), "--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
			"--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL,
		}
	}
	for i := range e.args {
		e.args[i] = append(e.args[i], "--initial-cluster", strings.Join(members, ","))
		e.restart(b, i)
		b.Cleanup(func() { e.stop(i) })
	}
	return e
}

func (e *etcd) stop(node int) {
	if cmd := e.running[node]; cmd != nil {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // the error is the signal
	}
}

func (e *etcd) restart(b *testing.B, node int) {
	e.stop(node)
	e.running[node] = exec.Command(process.Tool(b, "etcd.sh", "etcd-3.4.16", "bin", "etcd"), e.args[node]...)
	must(b, process.Start(e.running[node]))
}

func (e *etcd) pid(node int) int { return e.running[node].Process.Pid }

func (e *etcd) leader(b *testing.B) (leader int) {
	for i := range e.clients {
		await.True(b, "a write to etcd", func() bool { return e.write(b.Context(), i) })
	}
	await.True(b, "a leader of etcd", func() bool {
		for leader = range e.clients {
			res, err := e.clients[leader].DoAt(b.Context(), 0, client.Get("/metrics"))
			if err == nil && strings.Contains(string(res.Body), "\netcd_server_is_leader 1\n") {
				return true
			}
		}
		return false
	})
	return leader
}

func (e *etcd) write(ctx context.Context, node int) bool {
	ctx, cancel := context.WithTimeout(ctx, etcdTimeout)
	defer cancel()
	body := client.Object{"key": []byte{byte(node + 1)}, "value": make([]byte, 1000)}
	res, err := e.clients[node].DoAt(ctx, 0, client.Request{Method: http.MethodPost, Path: "/v3/kv/put", Body: body})
	return err == nil && res.Status == http.StatusOK
}
