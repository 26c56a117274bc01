//go:build faults

// Package faults tests what a cluster guarantees while processes, networks, disks and clocks
// fail. Each test runs a cluster of real processes, puts load on all nodes, injects a fault,
// and finally checks the history and the state.
//
// The tests need Linux and root. `make faults` runs them for a limited time; flags make them run longer.
package faults

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestPlatform fails on a system for which most of the tests are not compiled.
func TestPlatform(t *testing.T) {
	parallel(t)
	if runtime.GOOS != "linux" {
		t.Fatal("the tests of networks, disks and clocks need Linux")
	}
}

// parallel lets a test run beside the others, or skips it with -short.
func parallel(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
}

// must stops the test if there is an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// every returns the indexes of all nodes.
func every(c *cluster.Cluster) []int {
	all := make([]int, len(c.Nodes))
	for i := range all {
		all[i] = i
	}
	return all
}

// others returns the indexes of all nodes except one.
func others(c *cluster.Cluster, but int) []int {
	var list []int
	for _, i := range every(c) {
		if i != but {
			list = append(list, i)
		}
	}
	return list
}

// kill kills nodes at the same time.
func kill(c *cluster.Cluster, nodes ...int) error {
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for k, i := range nodes {
		wg.Go(func() { errs[k] = c.Nodes[i].Kill9() })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func restart(t testing.TB, c *cluster.Cluster, nodes ...int) {
	t.Helper()
	for _, i := range nodes {
		must(t, c.Nodes[i].Start())
	}
}

// hold sleeps during a fault, so that the nodes' timeouts expire. Don't use it to wait for the effects of the fault.
func hold(d time.Duration) { time.Sleep(d) }

// unexpected returns an error that describes a probe's unexpected response.
func unexpected(status int, body string, err error) error {
	if err != nil {
		return err
	}
	return fmt.Errorf("%d %s", status, strings.TrimSpace(body))
}
