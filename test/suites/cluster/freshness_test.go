//go:build integration || long_cluster

package cluster_test

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestReadAtOnceThroughAnotherNode writes through one node and immediately reads through another, thousands of times. An acknowledged write
// must always be visible.
func TestReadAtOnceThroughAnotherNode(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{})
	const workers = 16
	writes := long.Size[int64](2_000, 10_000)
	nodes := make([]*client.Client, len(c.Nodes))
	for i := range nodes {
		nodes[i] = c.At(i)
	}
	var next atomic.Int64
	errs := make([]error, workers)
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			f := freshness{t: t, nodes: nodes, ns: must.Namespace(t, nodes[0])}
			for n := next.Add(1); n <= writes && errs[w] == nil; n = next.Add(1) {
				errs[w] = f.writeThenRead(int(n))
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// freshness is a worker that checks that writes are visible at once on other nodes. It has its own namespace and table.
type freshness struct {
	t     *testing.T
	nodes []*client.Client
	ns    string
	made  bool
}

// writeThenRead does one of four kinds of writes through one node, and checks the result through another node. n selects the two nodes.
func (f *freshness) writeThenRead(n int) error {
	w := f.nodes[n%len(f.nodes)]
	r := f.nodes[(n+1+n/len(f.nodes)%(len(f.nodes)-1))%len(f.nodes)]
	const mine = "mine"
	if !f.made {
		f.made = true
		create := client.CreateTableRequest(w, f.ns, mine)
		// Keep the list of former metadata files short, or writing and reading it would take most of the test's time.
		create.Body.(client.Object)["properties"] = client.Object{"write.metadata.previous-versions-max": "1"}
		if err := f.expect(w, http.StatusOK, create); err != nil {
			return err
		}
		return f.expect(r, http.StatusNoContent, client.Request{Method: http.MethodHead, Path: r.TablePath(f.ns, mine)})
	}
	value := strconv.Itoa(n)
	switch n % 4 {
	case 0: // a newly created object must not return 404
		if err := f.expect(w, http.StatusOK, client.NamespaceRequest(w, nil, "n"+value)); err != nil {
			return err
		}
		return f.expect(r, http.StatusOK, client.Get(r.NamespacePath("n"+value)))
	case 1: // a changed object must not return its old state
		request := client.Request{Method: http.MethodPost, Path: w.NamespacePath(f.ns) + "/properties", Body: client.Object{"updates": client.Object{mine: value}}}
		if err := f.expect(w, http.StatusOK, request); err != nil {
			return err
		}
		return f.property(r, r.NamespacePath(f.ns), mine, value)
	default:
		request := client.CommitRequest(w, f.ns, mine, nil, []client.Object{client.SetProperty("n", value)})
		if err := f.expect(w, http.StatusOK, request); err != nil {
			return err
		}
		return f.property(r, r.TablePath(f.ns, mine), "n", value)
	}
}

func (f *freshness) expect(c *client.Client, status int, r client.Request) error {
	res, err := c.Do(f.t.Context(), r)
	if err != nil {
		return err
	}
	if res.Status != status {
		return fmt.Errorf("%s %s: want %d, got %s", r.Method, r.Path, status, res)
	}
	return nil
}

// property loads a namespace or table and checks one of its properties.
func (f *freshness) property(c *client.Client, path, name, want string) error {
	res, err := c.Do(f.t.Context(), client.Get(path))
	if err != nil {
		return err
	}
	var body struct {
		Properties map[string]string `json:"properties"`
		Metadata   struct {
			Properties map[string]string `json:"properties"`
		} `json:"metadata"`
	}
	if res.Status != http.StatusOK {
		return fmt.Errorf("GET %s: %s", path, res)
	}
	if err := res.Decode(&body); err != nil {
		return err
	}
	got := body.Properties[name]
	if body.Metadata.Properties != nil {
		got = body.Metadata.Properties[name]
	}
	if got != want {
		return fmt.Errorf("stale: %s of %s is %q, written before as %q", name, path, got, want)
	}
	return nil
}
