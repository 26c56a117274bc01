//go:build integration

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// revocationsEnv sets how many keys TestRevokedKeysAreNotHonoured revokes.
const revocationsEnv = "FLOEBERG_TEST_REVOCATIONS"

func revocations(t *testing.T) int {
	t.Helper()
	text := os.Getenv(revocationsEnv)
	if text == "" {
		return 90
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s: expected a number of keys, not %q", revocationsEnv, text)
	}
	return n
}

// TestRevokedKeysAreNotHonoured creates keys through one node, and uses them. It revokes each key through a second node, and immediately tries the
// key on a third node. Meanwhile other clients write through all nodes, and the leader is killed now and then. Once a revocation is acknowledged,
// no node may accept the key, or a token that was issued for it.
func TestRevokedKeysAreNotHonoured(t *testing.T) {
	t.Parallel()
	const workers = 3
	total := revocations(t)
	// Turn off the rate limit for failed authentications, because the test sends many requests with revoked keys.
	c := start(t, cluster.Options{Args: []string{"--rate-limit-failures", "0"}})
	ns := must.Namespace(t, c.Client())
	name, _ := must.Table(t, c.Client(), ns)
	ctx, cancel := context.WithCancel(t.Context())
	var others sync.WaitGroup
	load := underLoad(ctx, t, c, ns, &others)
	var next atomic.Int64
	others.Go(func() { leadersDie(ctx, t, c, &next, total) })
	nodes := make([]*client.Client, len(c.Nodes))
	for i := range nodes {
		nodes[i] = c.At(i)
	}
	errs := make([]error, workers)
	var wg sync.WaitGroup
	began := time.Now()
	for w := range workers {
		wg.Go(func() {
			r := revoker{t: t, nodes: nodes, ns: ns, table: name}
			for n := next.Add(1); n <= int64(total) && errs[w] == nil; n = next.Add(1) {
				errs[w] = r.revoke(int(n))
			}
		})
	}
	wg.Wait()
	took := time.Since(began)
	cancel()
	others.Wait()
	for _, err := range errs {
		if err != nil {
			t.Error(err)
		}
	}
	t.Logf("%d keys revoked in %s, while %d other changes were made", total, took.Round(time.Millisecond), load.Load())
}

// underLoad starts clients that write through all nodes until the context ends.
func underLoad(ctx context.Context, t *testing.T, c *cluster.Cluster, ns string, wg *sync.WaitGroup) *atomic.Int64 {
	t.Helper()
	var made atomic.Int64
	for i := range 4 {
		all := c.Client()
		wg.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				res, err := all.CreateNamespace(ctx, nil, ns, fmt.Sprintf("load_%d_%d", i, n))
				if err == nil && res.Status == http.StatusOK {
					made.Add(1)
				}
				time.Sleep(pace)
			}
		})
	}
	return &made
}

// leadersDie kills and restarts the leader twice: after one third and after two thirds of the revocations.
func leadersDie(ctx context.Context, t *testing.T, c *cluster.Cluster, next *atomic.Int64, total int) {
	for third := 1; third <= 2; third++ {
		err := await.Check(ctx, "the next third", func(context.Context) error {
			if n := next.Load(); n < int64(third*total/3) {
				return fmt.Errorf("at %d of %d", n, total)
			}
			return nil
		})
		if err != nil {
			return // the test has ended
		}
		leader, err := c.Leader(ctx)
		if err != nil {
			return // the test has ended
		}
		victim := c.Nodes[leader]
		if err := victim.Kill9(); err != nil {
			t.Error(err)
			return
		}
		t.Logf("killed the leader, %s", victim.ID)
		if err := victim.Start(); err != nil {
			t.Error(err)
			return
		}
	}
}

// revoker is a worker that revokes access and checks that the nodes enforce the revocation.
type revoker struct {
	t         *testing.T
	nodes     []*client.Client
	ns, table string
}

// again sends a request through one node until the response is neither 503 nor 500.
func (r revoker) again(i int, token string, q client.Request) (*client.Response, error) {
	at := r.nodes[i%len(r.nodes)].With(func(o *client.Options) { o.Token = token })
	ctx, cancel := context.WithTimeout(r.t.Context(), await.Timeout)
	defer cancel()
	var res *client.Response
	err := await.Check(ctx, "an answer to "+q.Method+" "+q.Path, func(ctx context.Context) (err error) {
		res, err = at.Do(ctx, q)
		if err == nil && (res.Status == http.StatusServiceUnavailable || res.Status == http.StatusInternalServerError) {
			err = errors.New(res.String())
		}
		return err
	})
	return res, err
}

// status returns an error unless the response has the wanted status.
func status(res *client.Response, err error, want int) error {
	if err == nil && res.Status != want {
		err = fmt.Errorf("want %d, got %s", want, res)
	}
	return err
}

// make creates a key in a group, through node n.
func (r revoker) make(n int, group string) (id, secret string, err error) {
	// The attempts need not share an Idempotency-Key. If a response is lost, the API key that was created simply stays unused.
	q := client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: client.Object{"name": fmt.Sprint("k", n), "groups": []string{group}}}
	for range 20 {
		res, err := r.again(n, cluster.Key, q)
		if err != nil {
			return "", "", err
		}
		var made struct{ ID, Key string }
		switch res.Status {
		case http.StatusOK:
			err := res.Decode(&made)
			return made.ID, made.Key, err
		case http.StatusConflict: // the key was created, but the response was lost when a leader died
		default:
			return "", "", fmt.Errorf("creating a key: %s", res)
		}
	}
	return "", "", fmt.Errorf("the answer has no key")
}

// token exchanges a key for a token at one node and uses the token at another.
func (r revoker) token(n int, id, secret string) (string, error) {
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {id}, "client_secret": {secret}}
	res, err := r.again(n, "", client.Request{
		Method: http.MethodPost, Path: "/v1/oauth/tokens", Body: form.Encode(),
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}},
	})
	if err := status(res, err, http.StatusOK); err != nil {
		return "", fmt.Errorf("asking for a token: %w", err)
	}
	var given struct {
		Token string `json:"access_token"`
	}
	if err := res.Decode(&given); err != nil {
		return "", err
	}
	res, err = r.again(n+1, given.Token, client.Get(r.nodes[0].TablePath(r.ns, r.table)))
	if err := status(res, err, http.StatusOK); err != nil {
		return "", fmt.Errorf("a new token: %w", err)
	}
	return given.Token, nil
}

// uses returns the reads and changes with which the test tries a key.
func (r revoker) uses(n int) map[string]client.Request {
	at := r.nodes[0]
	change := client.CommitRequest(at, r.ns, r.table, nil, []client.Object{client.SetProperty("by", fmt.Sprint(n))})
	made := client.NamespaceRequest(at, nil, r.ns, fmt.Sprint("n", n))
	return map[string]client.Request{
		"load":   client.Get(at.TablePath(r.ns, r.table)),
		"list":   client.Get(at.NamespacePath(r.ns) + "/tables"),
		"head":   {Method: http.MethodHead, Path: at.TablePath(r.ns, r.table)},
		"commit": change,
		"create": made,
		"drop":   {Method: http.MethodDelete, Path: at.NamespacePath(r.ns, fmt.Sprint("n", n))},
	}
}

// revoke creates a key, uses it, revokes it and tries it again.
func (r revoker) revoke(n int) error {
	id, secret, err := r.make(n, "writer")
	if err != nil {
		return err
	}
	for i := range r.nodes {
		res, err := r.again(i, secret, client.Get(r.nodes[i].TablePath(r.ns, r.table)))
		if err := status(res, err, http.StatusOK); err != nil {
			return fmt.Errorf("a new key on node %d: %w", i, err)
		}
	}
	token, err := r.token(n, id, secret)
	if err != nil {
		return err
	}
	by := n / len(r.nodes) % len(r.nodes)
	res, err := r.again(by, cluster.Key, client.Request{Method: http.MethodPost, Path: "/management/v1/keys/" + id + "/revoke"})
	if err := status(res, err, http.StatusOK); err != nil {
		return fmt.Errorf("revoking a key: %w", err)
	}
	// Try the revoked key through all nodes at once.
	var wg sync.WaitGroup
	var mu sync.Mutex
	var honoured error
	for what, use := range r.uses(n) {
		for i := range 2 * len(r.nodes) {
			presented := secret
			if i >= len(r.nodes) {
				presented = token
			}
			wg.Go(func() {
				res, err := r.again(i, presented, use)
				if err := status(res, err, http.StatusUnauthorized); err != nil {
					mu.Lock()
					defer mu.Unlock()
					honoured = fmt.Errorf("key %d, revoked through node %d: %s through node %d: %w", n, by, what, i, err)
				}
			})
		}
	}
	wg.Wait()
	return honoured
}
