package cluster_test

import (
	"errors"
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/logging"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// A snapshot can end with raft-internal entries that the state machine never sees, so the state's applied index is below the
// snapshot's index. A node that has received such a snapshot has none of those entries in its log. A recovery from that node
// must still work.
func TestRecoverAfterASnapshotThatEndsWithRaftsOwnEntries(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		c := clustertest.Start(t, clustertest.Options{Nodes: 1})
		mustPropose(t, c.Node(0), put("a", "1"))
		c.StopNode(0)
		machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(c.Dir(0), "state")})
		must(err)
		applied, term := machine.Applied()

		dir := t.TempDir()
		open := func(dir string) *raftstore.Store {
			store, err := raftstore.Open(raftstore.Options{Dir: filepath.Join(dir, "raft"), Logger: logging.NewRaft(slog.New(slog.DiscardHandler))})
			must(err)
			return store
		}
		old, store := open(c.Dir(0)), open(dir)
		must(errors.Join(store.Succeed(old, applied), old.Close()))
		members := raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "h:1"}}}
		_, addresses := raft.NewInmemTransport("")
		sink, err := store.Snapshots().Create(raft.SnapshotVersionMax, applied+2, term, members, 1, addresses)
		must(err)
		snapshot, err := machine.Snapshot()
		must(err)
		must(snapshot.Persist(sink))
		snapshot.Release()
		next := &raft.Log{Index: applied + 3, Term: term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)}
		must(errors.Join(store.Log().StoreLog(next), store.Close()))

		r := openRaftFiles(t, dir)
		err = r.Replay(t.Context(), machine)
		got, _ := machine.Applied()
		must(errors.Join(err, r.Close(), machine.Close()))
		if got != next.Index {
			t.Errorf("the state is at entry %d, want %d", got, next.Index)
		}
	})
}
