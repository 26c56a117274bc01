//go:build long_cluster && linux

package soak_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

const (
	namespace = "soak"
	// tables is the number of tables that exist for the whole run. Others are created and dropped.
	tables  = 6
	writers = 2
)

// errUnavailable marks a response that a busy machine can cause, such as 503 during an election.
var errUnavailable = errors.New("unavailable")

// workload sends requests at a steady pace, and counts the successful ones.
type workload struct {
	t      *testing.T
	client *client.Client

	mu     sync.Mutex
	counts map[string]int
}

func newWorkload(t *testing.T, c *client.Client) *workload {
	w := &workload{t: t, client: c, counts: make(map[string]int)}
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, namespace))
	for i := range tables {
		must.Do(t, c, http.StatusOK, w.createRequest(tableName(i)))
	}
	return w
}

func tableName(i int) string { return fmt.Sprint("t", i) }

func (w *workload) createRequest(name string) client.Request {
	return client.Request{Method: http.MethodPost, Path: w.client.NamespacePath(namespace) + "/tables", Body: client.Object{
		"name": name, "schema": client.Schema(), "properties": client.Object{
			"history.expire.max-snapshot-age-ms":         "60000",
			"write.metadata.delete-after-commit.enabled": "true",
		},
	}}
}

// start starts the workload. The returned function stops the workload and returns its counters. They count successful requests by kind, failed
// requests by status code, and the events read from the change feed.
func (w *workload) start() (stop func() map[string]int) {
	ctx, cancel := context.WithCancel(w.t.Context())
	var group sync.WaitGroup
	every := func(pause time.Duration, step func(n int) error) {
		group.Go(func() {
			ticker := time.NewTicker(pause)
			defer ticker.Stop()
			for n := 0; ctx.Err() == nil; n++ {
				if err := step(n); err != nil && !errors.Is(err, errUnavailable) {
					w.t.Error(err)
					return
				}
				select {
				case <-ticker.C:
				case <-ctx.Done():
				}
			}
		})
	}
	for writer := range writers {
		every(500*time.Millisecond, func(n int) error { return w.appendRows(tableName((n*writers + writer) % tables)) })
	}
	every(3*time.Second, w.createAndDrop)
	every(time.Second, w.plan)
	every(time.Second, w.follow(client.Object{}))
	for i := range 2 {
		every(time.Second, w.follow(client.Object{"catalog-objects-by-name": [][]string{{namespace, tableName(i)}}}))
	}
	every(5*time.Second, w.page())
	return func() map[string]int {
		cancel()
		group.Wait()
		return maps.Clone(w.counts)
	}
}

func (w *workload) count(kind string, n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[kind] += n
}

// send returns an error unless the request succeeds.
func (w *workload) send(kind string, r client.Request) (*client.Response, error) {
	res, err := w.client.Do(w.t.Context(), r)
	switch {
	case err != nil:
		return nil, err
	case res.Status < http.StatusMultipleChoices:
		w.count(kind, 1)
		return res, nil
	}
	w.count(fmt.Sprint("status ", res.Status), 1)
	if res.Status > http.StatusInternalServerError {
		return res, errUnavailable
	}
	return res, fmt.Errorf("%s %s: %s", r.Method, r.Path, res)
}

func (w *workload) createAndDrop(n int) error {
	name := fmt.Sprint("scratch", n)
	if _, err := w.send("creates", w.createRequest(name)); err != nil {
		return err
	}
	if err := w.appendRows(name); err != nil {
		return err
	}
	_, err := w.send("drops", client.Request{Method: http.MethodDelete, Path: w.client.TablePath(namespace, name) + "?purgeRequested=true"})
	return err
}

// plan requests a scan plan for a random table, which fills the node's manifest cache.
func (w *workload) plan(int) error {
	path := w.client.TablePath(namespace, tableName(rand.N(tables))) + "/plan"
	_, err := w.send("plans", client.Request{Method: http.MethodPost, Path: path, Body: client.Object{}})
	return err
}

// follow returns a step that waits for the next events of a query.
func (w *workload) follow(query client.Object) func(int) error {
	return func(int) error {
		_, err := w.events("?wait=5s", query)
		return err
	}
}

// page returns a step that reads the next page of the whole history. After the last page it begins again.
func (w *workload) page() func(int) error {
	const size = 100
	query := client.Object{"page-size": size}
	return func(int) error {
		n, err := w.events("", query)
		if n < size/2 { // a page may be short even if more follow, so that no transaction is split
			delete(query, "continuation-token")
		}
		return err
	}
}

// events reads one page of the change feed, and returns the number of events. It stores the page's continuation token in query, so that the
// next call reads the next page.
func (w *workload) events(parameters string, query client.Object) (int, error) {
	res, err := w.send("feed pages", client.Request{Method: http.MethodPost, Path: "/v1/default/events" + parameters, Body: query, Key: client.NoKey})
	if err != nil {
		return 0, err
	}
	var page struct {
		Events []struct{}
		Token  string `json:"continuation-token"`
	}
	if err := res.Decode(&page); err != nil {
		return 0, err
	}
	query["continuation-token"] = page.Token
	w.count("events", len(page.Events))
	return len(page.Events), nil
}
