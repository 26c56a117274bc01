//go:build integration

package protocol_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestOneCreateOfManyWins creates one name fifty times at once through all nodes. One request
// succeeds, the others get a conflict, and one table is listed.
func TestOneCreateOfManyWins(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	parent := must.Namespace(t, c)
	for _, kind := range []struct {
		what    string
		request func(name string) client.Request
		listed  string
		isName  func(entry any, name string) bool
	}{
		{
			what:    "table",
			request: func(name string) client.Request { return client.CreateTableRequest(c, parent, name) },
			listed:  c.NamespacePath(parent) + "/tables",
			isName:  func(entry any, name string) bool { return entry.(map[string]any)["name"] == name },
		},
		{
			what: "namespace",
			request: func(name string) client.Request {
				return client.NamespaceRequest(c, nil, parent, name)
			},
			listed: c.NamespacePath() + "?parent=" + parent,
			isName: func(entry any, name string) bool {
				levels := entry.([]any)
				return levels[len(levels)-1] == name
			},
		},
	} {
		t.Run(kind.what, func(t *testing.T) {
			const creators = 50
			name := client.NewName("race")
			var won, lost atomic.Int64
			errs := make([]error, creators)
			var wg sync.WaitGroup
			gate := make(chan struct{})
			for i := range creators {
				wg.Go(func() {
					<-gate
					res, err := c.DoAt(t.Context(), i, kind.request(name))
					switch {
					case err != nil:
						errs[i] = err
					case res.Status == http.StatusOK:
						won.Add(1)
					case res.Status == http.StatusConflict && res.Error().Type == "AlreadyExistsException":
						lost.Add(1)
					default:
						errs[i] = errors.New(res.String())
					}
				})
			}
			close(gate)
			wg.Wait()
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
			if won.Load() != 1 || lost.Load() != creators-1 {
				t.Errorf("%d creates succeeded and %d conflicted, want 1 and %d", won.Load(), lost.Load(), creators-1)
			}
			var list map[string]any
			if err := must.Do(t, c, http.StatusOK, client.Get(kind.listed)).Decode(&list); err != nil {
				t.Fatal(err)
			}
			entries, _ := list["identifiers"].([]any)
			if entries == nil {
				entries, _ = list["namespaces"].([]any)
			}
			found := 0
			for _, entry := range entries {
				if kind.isName(entry, name) {
					found++
				}
			}
			if found != 1 {
				t.Errorf("%s is listed %d times in %v", name, found, entries)
			}
		})
	}
}

// TestOneDropOfManyWins drops one table through all nodes at once. One request succeeds, the
// others get 404.
func TestOneDropOfManyWins(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	for range 5 {
		name, _ := must.Table(t, c, ns)
		statuses := together(t, 6, func(int) client.Request {
			return client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name)}
		}, c)
		if statuses[http.StatusNoContent] != 1 || statuses[http.StatusNotFound] != 5 {
			t.Fatalf("want one 204 and five 404, got %v", statuses)
		}
	}
}

// TestCreateAgainstDropOfNamespace creates a table while its namespace is dropped. No table may
// remain in a dropped namespace.
func TestCreateAgainstDropOfNamespace(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	for range 20 {
		ns := must.Namespace(t, c)
		statuses := make([]int, 2)
		var wg sync.WaitGroup
		for i, r := range []client.Request{
			client.CreateTableRequest(c, ns, "t"),
			{Method: http.MethodDelete, Path: c.NamespacePath(ns)},
		} {
			wg.Go(func() {
				if res, err := c.DoAt(t.Context(), i, r); err == nil {
					statuses[i] = res.Status
				}
			})
		}
		wg.Wait()
		switch [2]int(statuses) {
		case [2]int{http.StatusOK, http.StatusConflict}: // the table was first
			must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodHead, Path: c.TablePath(ns, "t")})
			must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath(ns)))
		case [2]int{http.StatusNotFound, http.StatusNoContent}: // the drop was first
			must.Do(t, c, http.StatusNotFound, client.Request{Method: http.MethodHead, Path: c.TablePath(ns, "t")})
			must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, ns))
			must.Do(t, c, http.StatusNotFound, client.Request{Method: http.MethodHead, Path: c.TablePath(ns, "t")})
		default:
			t.Fatalf("create and drop at once: %v", statuses)
		}
	}
}

// TestConcurrentNamespacePropertiesKeepAllKeys updates properties of one namespace
// concurrently. No successful update may be lost.
func TestConcurrentNamespacePropertiesKeepAllKeys(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	const updates = 30
	var mu sync.Mutex
	want := map[string]string{}
	statuses := map[int]int{}
	var wg sync.WaitGroup
	for i := range updates {
		wg.Go(func() {
			key, value := fmt.Sprintf("k%d", i), strings.Repeat("v", i+1)
			res, err := c.DoAt(t.Context(), i, client.Request{
				Method: http.MethodPost, Path: c.NamespacePath(ns) + "/properties",
				Body: client.Object{"removals": []string{}, "updates": client.Object{key: value}},
			})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				statuses[0]++
				return
			}
			statuses[res.Status]++
			if res.Status == http.StatusOK {
				want[key] = value
			}
		})
	}
	wg.Wait()
	if statuses[http.StatusOK]+statuses[http.StatusConflict] != updates || statuses[http.StatusOK] == 0 {
		t.Fatalf("want only 200 and 409, got %v", statuses)
	}
	var got struct {
		Properties map[string]string `json:"properties"`
	}
	if err := must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath(ns))).Decode(&got); err != nil {
		t.Fatal(err)
	}
	for key, value := range want {
		if got.Properties[key] != value {
			t.Errorf("%s was acknowledged and is %q", key, got.Properties[key])
		}
	}
}

// together sends n requests at once, spread over the nodes. It returns the number of responses for each status code. Requests without a
// response are counted under the status code 0.
func together(t *testing.T, n int, request func(int) client.Request, c *client.Client) map[int]int {
	t.Helper()
	var mu sync.Mutex
	statuses := map[int]int{}
	var wg sync.WaitGroup
	gate := make(chan struct{})
	for i := range n {
		wg.Go(func() {
			<-gate
			res, err := c.DoAt(t.Context(), i, request(i))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				t.Log(err)
				statuses[0]++
				return
			}
			statuses[res.Status]++
		})
	}
	close(gate)
	wg.Wait()
	return statuses
}
