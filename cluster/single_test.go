package cluster

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// single starts a cluster of one node, and waits until it leads.
func single(t *testing.T, adjust func(Machine) Machine) *Node {
	t.Helper()
	n := startSingle(t, adjust)
	await.Success(t, "a ready node", n.Ready)
	return n
}

func startSingle(t *testing.T, adjust func(Machine) Machine) *Node {
	t.Helper()
	dir := t.TempDir()
	machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(dir, "state")})
	if err != nil {
		t.Fatal(err)
	}
	n, err := Start(t.Context(), Options{
		ID: "n1", Dir: filepath.Join(dir, "raft"), Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
	}, adjust(machine))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(n.Close(), machine.Close()); err != nil {
			t.Error(err)
		}
	})
	return n
}

// flushingMachine calls a function before each flush.
type flushingMachine struct {
	Machine
	before func()
}

func (m flushingMachine) Flush() error {
	m.before()
	return m.Machine.Flush()
}

// A node does not use the cluster's id until it has flushed its state to disk. Backups need the id, so the node must not be ready before that
// flush.
func TestReadyNeedsTheClusterID(t *testing.T) {
	t.Parallel()
	flushed := make(chan struct{})
	n := startSingle(t, func(m Machine) Machine { return flushingMachine{m, func() { <-flushed }} })
	flush := sync.OnceFunc(func() { close(flushed) })
	defer flush()
	await.True(t, "the missing id as the only reason", func() bool { return strings.Contains(n.notReady(), "cluster's id") })
	flush()
	await.Success(t, "a ready node", n.Ready)
	if n.ClusterID() == "" {
		t.Error("a ready node has no id")
	}
}

// Anybody can read the not-ready reason, so it must not contain paths.
func TestReadyContainsNoPaths(t *testing.T) {
	t.Parallel()
	n := single(t, func(m Machine) Machine { return m })
	failed := &fs.PathError{Op: "write", Path: "/secret/raft.db", Err: syscall.ENOSPC}
	if err := n.store.Writes().Observe(func() error { return failed }); !errors.Is(err, failed) {
		t.Fatal(err)
	}
	err := n.Ready()
	if !errors.Is(err, ErrNotReady) || !strings.Contains(err.Error(), "the raft log can't be written: no space left on device") || strings.Contains(err.Error(), "secret") {
		t.Errorf("everybody is told %v", err)
	}
}

// heldMachine applies entries only after it is released.
type heldMachine struct {
	Machine
	entered chan struct{}
	gate    sync.RWMutex
}

func (h *heldMachine) ApplyBatch(logs []*raft.Log) []any {
	select {
	case h.entered <- struct{}{}:
	default:
	}
	h.gate.RLock()
	defer h.gate.RUnlock()
	return h.Machine.ApplyBatch(logs)
}

// When Raft stops, it may leave committed entries unapplied and their futures incomplete. The node must stop
// nevertheless, and report an unknown outcome.
func TestShutdownWithUnappliedEntries(t *testing.T) {
	t.Parallel()
	for range 6 { // repeat, because raft may or may not apply the second entry
		h := &heldMachine{entered: make(chan struct{}, 1)}
		n := single(t, func(m Machine) Machine { h.Machine = m; return h })
		select {
		case <-h.entered: // signal from an earlier entry
		default:
		}
		h.gate.Lock()
		results := make(chan error, 2)
		propose := func() {
			ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
			defer cancel()
			_, err := n.Propose(ctx, &command.Transaction{Writes: []*command.Write{command.DeleteKey(state.WarehouseKey("a"))}})
			results <- err
		}
		go propose()
		<-h.entered
		before := n.raft.CommitIndex()
		go propose()
		await.True(t, "the second entry at the state machine", func() bool { return n.raft.AppliedIndex() > before })
		ended := make(chan error, 1)
		go func() { ended <- n.Abort() }()
		await.True(t, "the end of raft", func() bool { return n.raft.State() == raft.Shutdown })
		h.gate.Unlock()
		select {
		case err := <-ended:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(await.Timeout):
			t.Fatal("the node does not end")
		}
		for range 2 {
			if err := <-results; err != nil && !errors.Is(err, ErrUnknown) {
				t.Errorf("a proposal that is in the log: %v", err)
			}
		}
	}
}
