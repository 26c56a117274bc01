//go:build long_upgrades

package cluster_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestReturnToTheFirstRelease upgrades one node and then downgrades it. If the upgraded node crashed, its newest Raft log entries are in a
// journal file, which the first release does not read. So the first release must refuse the data directory. If the upgraded node stopped
// cleanly, the first release must accept the directory.
func TestReturnToTheFirstRelease(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	released := cluster.FirstRelease.MustBinary(t)
	s := start(t, cluster.Options{Binary: released})
	c, i := s.Client(), s.Follower(t)
	n := s.Nodes[i]
	ns := must.Namespace(t, c)
	run := func(binary string) {
		t.Helper()
		n.Binary = binary
		if err := errors.Join(n.Start(), s.AwaitReady(patient(t))); err != nil {
			t.Fatal(err)
		}
		name, _ := must.Table(t, s.At(i), ns)
		if got := must.Load(t, s.At(i), ns, name); got.MetadataLocation != must.Load(t, c, ns, name).MetadataLocation {
			t.Errorf("with %q the node has another table", binary)
		}
	}
	stop := func(by func() error) {
		t.Helper()
		if err := by(); err != nil {
			t.Fatal(err)
		}
	}
	term := func() error { return n.Term(await.Timeout) }
	stop(term)
	run("")
	stop(n.Kill9)
	n.Binary = released
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	code, err := n.Exit(patient(t))
	if err != nil {
		t.Fatal(err)
	}
	if words := lastWords(t, n, code); !strings.Contains(words, "format 2") {
		t.Errorf("the first release after a crash: %s", words)
	}
	run("")
	stop(term)
	run(released)
	stop(n.Kill9)
	run("")
	if err := s.Verify(patient(t)); err != nil {
		t.Error(err)
	}
}
