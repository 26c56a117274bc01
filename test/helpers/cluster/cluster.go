package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// Cluster is a set of nodes that were started together.
type Cluster struct {
	Nodes []*Node

	dir     string
	ownDir  bool
	options Options
}

// KeepEnv names the environment variable that keeps the clusters' directories after the tests, for debugging.
const KeepEnv = "FLOEBERG_TEST_KEEP"

// Start starts a cluster and waits until every node is ready. The cluster is closed when the test ends. If the test fails, the end of each
// node's log appears in the test output.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	c, err := Launch(o)
	if err != nil {
		t.Fatalf("starting a cluster: %v", err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.Logs(60))
		}
		if err := c.Close(); err != nil {
			t.Errorf("ending the cluster: %v", err)
		}
	})
	return c
}

// Launch is like Start, but without a test: the caller must call Close.
func Launch(o Options) (*Cluster, error) {
	c, err := Prepare(o)
	if err != nil {
		return nil, err
	}
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			return nil, c.abandon(err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.options.ReadyWithin)
	defer cancel()
	if err := c.AwaitReady(ctx); err != nil {
		return nil, c.abandon(err)
	}
	return c, nil
}

// abandon closes a cluster that failed to start, and adds its logs to the error.
func (c *Cluster) abandon(why error) error {
	why = fmt.Errorf("%w\n%s", why, c.Logs(30))
	return errors.Join(why, c.Close())
}

// Prepare creates a cluster without starting its nodes.
func Prepare(o Options) (*Cluster, error) {
	o = o.withDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	c := &Cluster{dir: o.Dir}
	if c.dir == "" {
		dir, err := os.MkdirTemp("", "floeberg-cluster-")
		if err != nil {
			return nil, err
		}
		c.dir, c.ownDir = dir, true
	}
	if o.Warehouse == "" {
		o.Warehouse = "file://" + filepath.Join(c.dir, "warehouse")
	}
	c.options = o
	var gossip []string
	for i := range o.Nodes {
		n, err := newNode(c.dir, i, o.host(i))
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		n.Binary = o.Binary
		c.Nodes = append(c.Nodes, n)
		gossip = append(gossip, n.gossip)
	}
	for _, n := range c.Nodes {
		n.args = append([]string{"--join", strings.Join(gossip, ",")}, o.args()...)
		if o.ArgsOf != nil {
			n.args = append(n.args, o.ArgsOf(n.ID)...)
		}
		n.env = append([]string{"FLOEBERG_BOOTSTRAP_KEY=" + Key}, o.Env...)
	}
	return c, nil
}

// Grow starts one more node on the next host. The node has an empty directory, knows the addresses of the other nodes, and does not bootstrap a
// cluster. args are added to its command line.
func (c *Cluster) Grow(args ...string) (*Node, error) {
	n, err := newNode(c.dir, len(c.Nodes), c.options.host(len(c.Nodes)))
	if err != nil {
		return nil, err
	}
	var gossip []string
	for _, other := range c.Nodes {
		gossip = append(gossip, other.gossip)
	}
	n.args = slices.Concat([]string{"--join", strings.Join(gossip, ",")}, c.options.args(), []string{"--bootstrap-expect", "0"}, args)
	n.env = append([]string{"FLOEBERG_BOOTSTRAP_KEY=" + Key}, c.options.Env...)
	c.Nodes = append(c.Nodes, n)
	return n, n.Start()
}

// Idle starts one more node that knows no addresses and does not bootstrap a cluster.
func (c *Cluster) Idle() (*Node, error) {
	n, err := newNode(c.dir, len(c.Nodes), Options{}.host(0))
	if err != nil {
		return nil, err
	}
	n.args = slices.Concat(c.options.args(), []string{"--bootstrap-expect", "0"})
	n.env = append([]string{"FLOEBERG_BOOTSTRAP_KEY=" + Key}, c.options.Env...)
	c.Nodes = append(c.Nodes, n)
	return n, n.Start()
}

// Warehouse returns the root of the default warehouse.
func (c *Cluster) Warehouse() string { return c.options.Warehouse }

// Store opens the default warehouse's store, as the nodes do.
func (c *Cluster) Store() (storage.Store, error) {
	var cfg storage.Config
	if s3 := c.options.S3; s3 != nil {
		cfg.S3 = storage.S3Config{Endpoint: s3.Endpoint, Region: s3.Region, AccessKeyID: s3.AccessKey, SecretAccessKey: s3.SecretKey, PathStyle: true}
	}
	return provider.Open(c.options.Warehouse, cfg)
}

// WarehouseDir returns the directory of a local warehouse, or "".
func (c *Cluster) WarehouseDir() string {
	dir, ok := strings.CutPrefix(c.options.Warehouse, "file://")
	if !ok {
		return ""
	}
	return dir
}

// URLs returns the HTTP addresses of the nodes.
func (c *Cluster) URLs() []string {
	urls := make([]string, len(c.Nodes))
	for i, n := range c.Nodes {
		urls[i] = n.URL
	}
	return urls
}

// Client returns a client that uses the nodes in round-robin order. The client retries a request on the next node only if a connection is refused
// or breaks.
func (c *Cluster) Client() *client.Client {
	return c.client(c.URLs()...)
}

// At returns a client of node i only.
func (c *Cluster) At(i int) *client.Client {
	return c.client(c.Nodes[i].URL)
}

// But returns a client of all nodes except node i.
func (c *Cluster) But(i int) *client.Client {
	urls := c.URLs()
	return c.client(append(urls[:i:i], urls[i+1:]...)...)
}

func (c *Cluster) client(urls ...string) *client.Client {
	return client.New(client.Options{URLs: urls, Token: c.token(), Dial: c.dial})
}

// dial connects to a node's HTTP port from that node's own host.
func (c *Cluster) dial(ctx context.Context, network, address string) (net.Conn, error) {
	for _, n := range c.Nodes {
		if n.http == address {
			return n.host.Dial(ctx, network, address)
		}
	}
	return nil, fmt.Errorf("no node listens on %s", address)
}

func (c *Cluster) token() string {
	if c.options.NoAuth {
		return ""
	}
	return Key
}

// AwaitReady waits until every node is ready. It returns an error at once if a node has ended.
func (c *Cluster) AwaitReady(ctx context.Context) error {
	for _, n := range c.Nodes {
		err := await.Check(ctx, "node "+n.ID+" to be ready", func(ctx context.Context) error {
			if !n.Running() {
				return nil
			}
			return n.Ready(ctx)
		})
		if err != nil {
			return err
		}
		if !n.Running() {
			return fmt.Errorf("node %s has ended", n.ID)
		}
	}
	return nil
}

// Leader waits for a leader and returns its index in Nodes.
func (c *Cluster) Leader(ctx context.Context) (int, error) {
	leader := -1
	err := await.Check(ctx, "a leader", func(ctx context.Context) error {
		var errs []error
		for i, n := range c.Nodes {
			if !n.Running() {
				continue
			}
			m, err := n.Metrics(ctx)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			if m[`floeberg_raft_state{state="Leader"}`] == 1 {
				leader = i
				return nil
			}
		}
		return errors.Join(append(errs, errors.New("no node is the leader"))...)
	})
	return leader, err
}

// MustLeader is like Leader, but fails the test if there is none.
func (c *Cluster) MustLeader(t testing.TB) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), await.Timeout)
	defer cancel()
	i, err := c.Leader(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// Follower returns the index of a running node that is not the leader.
func (c *Cluster) Follower(t testing.TB) int {
	t.Helper()
	leader := c.MustLeader(t)
	for i, n := range c.Nodes {
		if i != leader && n.Running() {
			return i
		}
	}
	t.Fatal("the cluster has no follower")
	return -1
}

// Logs returns the last lines of every node's log.
func (c *Cluster) Logs(lines int) string {
	var b strings.Builder
	for _, n := range c.Nodes {
		fmt.Fprintf(&b, "--- log of %s\n%s\n", n.ID, n.Log(lines))
	}
	return b.String()
}

// Close kills all processes and removes the directory that Prepare created.
func (c *Cluster) Close() error {
	errs := make([]error, len(c.Nodes)+1)
	var wg sync.WaitGroup
	for i, n := range c.Nodes {
		if n.current() == nil {
			continue
		}
		wg.Go(func() { errs[i] = n.Kill9() })
	}
	wg.Wait()
	if c.ownDir && os.Getenv(KeepEnv) == "" {
		errs[len(c.Nodes)] = os.RemoveAll(c.dir)
	}
	return errors.Join(errs...)
}
