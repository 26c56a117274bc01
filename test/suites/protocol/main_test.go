//go:build integration

package protocol_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/internal/app"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
)

const adminKey = "fb_test_0123456789abcdef0123456789abcdef0123456789abcdef"

// standing is the cluster that all tests share.
var standing cluster

// cluster is three nodes in this process, with a local warehouse.
type cluster struct {
	Nodes []node

	dir  string
	log  output.Buffer
	http *http.Client
}

type node struct {
	*app.App
	ID string
}

func TestMain(m *testing.M) {
	err := standing.start()
	if err == nil {
		before := resourcesInUse()
		m.Run()
		err = standing.awaitFreed(before)
	}
	if err := errors.Join(err, standing.stop()); err != nil {
		fmt.Fprintf(os.Stderr, "the shared cluster: %v\n%s", err, standing.lastLines())
		os.Exit(1)
	}
}

// shared returns the cluster that all tests share. If the test fails, a cleanup function prints the end of the cluster's log.
func shared(t *testing.T) *cluster {
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(standing.lastLines())
		}
	})
	return &standing
}

func (c *cluster) start() (err error) {
	c.http = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 128}}
	if c.dir, err = os.MkdirTemp("", "floeberg-protocol-"); err != nil {
		return err
	}
	addresses := make([]string, 4)
	for i := range addresses {
		number, err := port.Take()
		if err != nil {
			return err
		}
		addresses[i] = net.JoinHostPort("127.0.0.1", strconv.Itoa(number))
	}
	noStore, gossip := addresses[0], addresses[1:]
	for i := range gossip {
		id := fmt.Sprint("n", i+1)
		settings, err := config.Load(config.Sources{Flags: map[string]string{
			"node-id": id, "data-dir": filepath.Join(c.dir, id), "warehouse": c.Warehouse(), "bootstrap-key": adminKey,
			"http-listen": "127.0.0.1:0", "cluster-listen": "127.0.0.1:0", "gossip-listen": gossip[i],
			"join": strings.Join(gossip, ","), "bootstrap-expect": strconv.Itoa(len(gossip)),
			// Tests name s3:// locations that the nodes must refuse. Use an endpoint without a store, so that even a buggy node can't reach a real
			// store.
			"s3-endpoint": "http://" + noStore, "s3-region": "none", "s3-access-key-id": "none", "s3-secret-access-key": "none",
		}})
		if err != nil {
			return err
		}
		a, err := app.New(app.Options{Config: settings, Version: "test", Log: &c.log})
		if err != nil {
			return err
		}
		c.Nodes = append(c.Nodes, node{a, id})
	}
	ctx, cancel := context.WithTimeout(context.Background(), await.Timeout)
	defer cancel()
	return c.each(func(n node) error {
		if err := n.Start(ctx); err != nil {
			return err
		}
		return await.Check(ctx, n.ID+" to be ready", func(context.Context) error { return n.Ready() })
	})
}

func (c *cluster) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), await.Timeout)
	defer cancel()
	return errors.Join(c.each(func(n node) error { return n.Stop(ctx) }), os.RemoveAll(c.dir))
}

// each calls do for all nodes at once.
func (c *cluster) each(do func(node) error) error {
	errs := make([]error, len(c.Nodes))
	var wg sync.WaitGroup
	for i, n := range c.Nodes {
		wg.Go(func() { errs[i] = do(n) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// Warehouse returns the root of the default warehouse.
func (c *cluster) Warehouse() string { return "file://" + filepath.Join(c.dir, "warehouse") }

// Client returns a client that sends each request to a different node.
func (c *cluster) Client() *client.Client { return c.clientOf(c.Nodes...) }

// At returns a client of node i only.
func (c *cluster) At(i int) *client.Client { return c.clientOf(c.Nodes[i]) }

func (c *cluster) clientOf(nodes ...node) *client.Client {
	var urls []string
	for _, n := range nodes {
		urls = append(urls, n.URL())
	}
	return client.New(client.Options{URLs: urls, Token: adminKey, HTTP: c.http})
}

func (c *cluster) lastLines() string {
	lines := strings.SplitAfter(c.log.String(), "\n")
	return strings.Join(lines[max(0, len(lines)-45):], "")
}

type resources struct {
	goroutines int
	heapBytes  uint64
}

func resourcesInUse() resources {
	runtime.GC()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	return resources{runtime.NumGoroutine(), memory.HeapAlloc}
}

// awaitFreed waits until the number of goroutines and the heap size have fallen to about the given earlier values.
func (c *cluster) awaitFreed(before resources) error {
	const moreGoroutines, moreMemory = 75, 96 << 20
	ctx, cancel := context.WithTimeout(context.Background(), await.Timeout)
	defer cancel()
	return await.Check(ctx, "the nodes to free their resources", func(context.Context) error {
		c.http.CloseIdleConnections()
		if now := resourcesInUse(); now.goroutines > before.goroutines+moreGoroutines || now.heapBytes > before.heapBytes+moreMemory {
			return fmt.Errorf("%+v, before the tests %+v", now, before)
		}
		return nil
	})
}
