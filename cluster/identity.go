package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
)

// clusterNote names the note that stores the cluster's id.
const clusterNote = "cluster-id"

// notes stores small named values in the Raft log's database; *raftstore.Store implements it.
type notes interface {
	Note(name string) ([]byte, error)
	SetNote(name string, value []byte) error
}

// identity holds the id of this node's cluster. The id is part of the replicated state, but a crash can lose the
// state's latest changes. So the node also persists the id as a note in the Raft log's database before using it.
type identity struct {
	machine interface {
		applier
		viewer
		Flush() error
	}
	notes  notes
	logger *slog.Logger
	known  atomic.Pointer[string]
	// recovered is set if this cluster was recovered from the data of an earlier cluster.
	recovered atomic.Bool
}

// clusterID returns the cluster's id; "" if it has none yet.
func (i *identity) clusterID() string {
	if id := i.known.Load(); id != nil {
		return *id
	}
	return ""
}

// recall loads the cluster's id from the note clusterNote at startup. Older binaries did not write that note. If the note is missing, recall
// looks for the id in the state, and then in the log.
func (i *identity) recall(log *raftstore.Log) error {
	noted, err := i.notes.Note(clusterNote)
	if err != nil {
		return err
	}
	id, err := i.inState()
	switch {
	case err != nil:
		return err
	case len(noted) > 0 && id != "" && id != string(noted):
		return fmt.Errorf("cluster: the log belongs to cluster %s and the state to cluster %s: put back the raft and state directories "+
			"that belong together, or move the state directory aside, and the state is rebuilt from the log", noted, id)
	case len(noted) > 0:
		i.use(string(noted))
		return nil
	case id == "":
		if id, err = committedID(log); err != nil {
			return fmt.Errorf("cluster: read the cluster's id: %w", err)
		}
	}
	i.adopt(id)
	return nil
}

// inState returns the cluster's id in this node's state; "" if it is not there.
func (i *identity) inState() (string, error) {
	view, err := i.machine.View()
	if err != nil {
		return "", fmt.Errorf("cluster: read the cluster's id: %w", err)
	}
	defer view.Close()
	rec, _, err := view.Cluster()
	if err != nil {
		return "", fmt.Errorf("cluster: read the cluster's id: %w", err)
	}
	i.recovered.Store(len(rec.GetPredecessors()) > 0)
	return rec.GetId(), nil
}

// committedID returns the cluster's id if the log shows that the entry with the id was committed, and "" otherwise. An uncommitted
// entry does not count, because another leader could still replace it.
//
// committedID infers the commit by counting the entries that contain transactions. A leader has at most entriesInFlight such
// entries uncommitted. So if one term has more than entriesInFlight such entries, the first of them was committed.
func committedID(log *raftstore.Log) (string, error) {
	first, last, err := log.Bounds()
	if err != nil || first != firstIndex {
		return "", err // a snapshot has the id
	}
	id, term, inTerm := "", uint64(0), 0
	for index := first; index <= last; index++ {
		var entry raft.Log
		if err := log.Read(index, &entry); errors.Is(err, raft.ErrLogNotFound) {
			break
		} else if err != nil {
			return "", err
		}
		if entry.Type != raft.LogCommand {
			continue
		}
		if id == "" {
			if id, err = clusterIDIn(entry.Data); err != nil {
				return "", err
			}
		}
		if id == "" || !hasTransaction(entry.Data) {
			continue
		}
		if entry.Term != term {
			term, inTerm = entry.Term, 0
		}
		if inTerm++; inTerm > entriesInFlight {
			return id, nil
		}
	}
	return "", nil
}

func hasTransaction(data []byte) bool {
	entry, err := command.Decode(data, command.NewestVersion)
	return err == nil && slices.ContainsFunc(entry.GetCommands(), func(c *command.Command) bool { return c.GetTransaction() != nil })
}

// adopt saves id on disk, and then makes it the cluster id of this node. It does nothing if id is empty.
func (i *identity) adopt(id string) {
	if id == "" {
		return
	}
	if err := i.notes.SetNote(clusterNote, []byte(id)); err != nil {
		// Use the id anyway, because a node without an id would accept nodes of other clusters. The id can't get lost, because it
		// is also in the log or in a snapshot.
		i.logger.Warn("writing the cluster's id failed; the next start retries", "error", err)
	}
	i.use(id)
}

// adoptRecovered adopts id as the cluster's id, and records that the cluster was recovered from an earlier one.
func (i *identity) adoptRecovered(id string) {
	i.recovered.Store(true)
	i.adopt(id)
}

func (i *identity) use(id string) {
	i.known.Store(&id)
	i.logger.Info("node belongs to a cluster", "cluster", id)
}

// watch waits until the cluster's id appears in the state. It then adopts the id, and calls the given callback.
func (i *identity) watch(ctx context.Context, learned func()) {
	for i.clusterID() == "" {
		index, _ := i.machine.Applied()
		id, err := i.inState()
		if err != nil {
			i.logger.Error("reading the cluster's id failed", "error", err)
			return
		}
		if id != "" {
			// Flush, so that the state on disk shows that this node has had a log. Otherwise a node that has lost Raft's
			// directory would mistake itself for a new node.
			if err := i.machine.Flush(); err != nil {
				i.logger.Warn("writing the state with the cluster's id failed", "error", err)
			}
			i.adopt(id)
			learned()
			return
		}
		if err := i.machine.WaitApplied(ctx, index+1); err != nil {
			return // the node is being shut down
		}
	}
}

// create proposes an id for a new cluster. Even if several leaders propose an id, the transaction's precondition ensures that only
// one is stored. No node is ready without the id, so a leader retries until it succeeds.
func (i *identity) create(ctx context.Context, leads func() bool, nowMs func() uint64, propose proposeFunc) {
	pauses := backoff.Pauses{First: 100 * time.Millisecond, Longest: 5 * time.Second}
	for i.clusterID() == "" && leads() {
		err := proposeID(ctx, nowMs, propose)
		if err == nil {
			return
		}
		i.logger.Warn("the cluster has no id yet; retrying", "error", err)
		if !pauses.Wait(ctx) {
			return
		}
	}
}

func proposeID(ctx context.Context, nowMs func() uint64, propose proposeFunc) error {
	value, err := state.Encode(&state.Cluster{Id: uuid.NewString(), CreatedMs: nowMs()})
	if err != nil {
		return err
	}
	_, err = propose(ctx, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyAbsent(state.ClusterKey())},
		Writes:        []*command.Write{command.PutValue(state.ClusterKey(), value)},
	})
	return err
}

// clusterIdentity provides the methods ClusterID and InCluster. Node and some of its exported components embed it.
type clusterIdentity struct {
	clusterID func() string
	inCluster func() bool
}

// ClusterID returns the cluster's id; "" if it has none yet.
func (c clusterIdentity) ClusterID() string { return c.clusterID() }

// InCluster reports whether this node belongs to a cluster, as far as it knows.
func (c clusterIdentity) InCluster() bool { return c.inCluster() }
