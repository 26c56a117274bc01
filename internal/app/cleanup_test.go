package app

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestCleanup(t *testing.T) {
	t.Parallel()
	var c cleanup
	var order []string
	failing := errors.New("stuck")
	for _, what := range []string{"first", "second", "third"} {
		c.add(what, func(context.Context) error {
			order = append(order, what)
			if what == "second" {
				return failing
			}
			return nil
		})
	}
	if err := c.run(t.Context()); !errors.Is(err, failing) || !strings.Contains(err.Error(), "second") {
		t.Error(err)
	}
	if err := c.run(t.Context()); err != nil {
		t.Errorf("a second run: %v", err)
	}
	if diff := cmp.Diff([]string{"third", "second", "first"}, order); diff != "" {
		t.Error(diff)
	}
}

// A full disk can block a step forever. The process must end nevertheless.
func TestFatalErrorDuringAStuckStop(t *testing.T) {
	t.Parallel()
	a, err := New(Options{Config: &config.Config{NodeID: "n1", LogFormat: "text"}})
	if err != nil {
		t.Fatal(err)
	}
	a.SetHaltGrace(10 * time.Millisecond)
	release, stuck := make(chan struct{}), make(chan struct{})
	left := make(chan struct{})
	a.cleanup.add("closing the state", func(context.Context) error {
		defer close(left)
		close(stuck)
		<-release
		return nil
	})
	ended := make(chan error, 1)
	go func() { ended <- a.drain(make(chan os.Signal)) }()
	<-stuck
	reason := errors.New("the disk is full")
	a.Halt(reason)
	select {
	case err := <-ended:
		if !errors.Is(err, reason) {
			t.Errorf("it ended with %v", err)
		}
	case <-time.After(await.Timeout):
		t.Error("it waits for ever")
	}
	close(release)
	<-left
}
