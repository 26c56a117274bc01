package cluster_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/must"
)

// TestPlannedRestartsLogNoWarnings restarts all nodes one by one with SIGTERM while a client writes,
// and adds a node. Nothing fails, so no log has a line above INFO, or a line for each request.
func TestPlannedRestartsLogNoWarnings(t *testing.T) {
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan error, 1)
	writes := 0
	go func() {
		var errs []error
		for ctx.Err() == nil {
			res, err := c.Commit(t.Context(), ns, name, nil, []client.Object{client.SetProperty("at", time.Now().String())})
			if err == nil && res.Status != http.StatusOK {
				err = errors.New(res.String())
			}
			errs = append(errs, err)
			writes++
		}
		done <- errors.Join(errs...)
	}()
	for _, n := range s.Nodes {
		if err := n.Term(30 * time.Second); err != nil {
			t.Fatal(err)
		}
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
		if err := s.AwaitReady(within(t, 30*time.Second)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.Grow(); err != nil {
		t.Fatal(err)
	}
	if err := s.AwaitReady(within(t, 30*time.Second)); err != nil {
		t.Fatal(err)
	}
	cancel()
	if err := <-done; err != nil {
		t.Errorf("writes failed: %v", err)
	}
	for _, n := range s.Nodes {
		log := n.Log(1 << 20)
		if warnings := warningsOf(log); len(warnings) > 0 || strings.Contains(log, "msg=request ") {
			t.Errorf("%s warns %q: %s", n.ID, warnings, log)
		}
	}
	t.Logf("%d writes", writes)
}
