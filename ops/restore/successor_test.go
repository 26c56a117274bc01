package restore_test

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/restore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// An operator may know only the cluster id from before a recovery. A restore of that cluster's newest state is refused, because the state
// lacks all changes made after the recovery.
func TestIDFromBeforeARecovery(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		o := newSource(t, nil)
		old, first := o.clusterID(), o.snapshot()
		try := func(q restore.Request) error {
			_, err := restore.Write(t.Context(), o.place(), &state.Cluster{Id: "new"}, q, filepath.Join(t.TempDir(), "replay"), io.Discard)
			return err
		}
		add := func(about backup.About) string {
			c := single(t)
			id := c.Node(0).ClusterID()
			vault, err := backup.Open(backup.Options{Store: o.store, Root: o.root, ClusterID: id, FullSpeed: true})
			if err == nil {
				_, err = vault.Create(t.Context(), c.Machine(0), about, nil)
			}
			checkError(t, "a backup of another cluster", err, nil)
			return id
		}
		add(backup.About{Node: "n", RestoredFrom: old})
		checkError(t, "beside a restored copy", try(restore.Request{ClusterID: old, ToEnd: true}), nil)

		successor := add(backup.About{Node: "n", Predecessors: []string{old}})
		for what, q := range map[string]restore.Request{"the newest": {ClusterID: old}, "everything": {ClusterID: old, ToEnd: true}} {
			err := try(q)
			checkError(t, what, err, restore.ErrForeign)
			for _, want := range []string{"--cluster-id=" + successor + " ", first.ID} {
				if err != nil && !strings.Contains(err.Error(), want) {
					t.Errorf("%s: the error does not offer %s: %v", what, want, err)
				}
			}
		}
		for what, q := range map[string]restore.Request{
			"the successor":  {ClusterID: successor, ToEnd: true},
			"a named backup": {ClusterID: old, Snapshot: first.ID, ToEnd: true},
			"an index":       {ClusterID: old, ToIndex: first.Index},
			"a time":         {ClusterID: old, ToTime: first.Time},
		} {
			checkError(t, what, try(q), nil)
		}
	})
}

// After a rehearsed recovery, the production cluster keeps running, so its newer backups must be restorable. After a real recovery, the old
// machines may come back and also write newer backups. A restore of those backups must be refused.
func TestRecoveryThatEndedEarlier(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		o, recovered := newSource(t, nil), newSource(t, nil)
		old := o.clusterID()
		o.snapshot()
		var err error
		recovered.vault, err = backup.Open(backup.Options{Store: o.store, Root: o.root, ClusterID: recovered.clusterID(), FullSpeed: true})
		checkError(t, "opening the store", err, nil)
		recovered.archive, err = recovered.vault.Archive(0)
		checkError(t, "opening the archive", err, nil)
		_, err = recovered.vault.Create(t.Context(), recovered.c.Machine(0), backup.About{Node: "n", Predecessors: []string{old}}, nil)
		checkError(t, "a backup of the recovered cluster", err, nil)
		archived := map[*source]uint64{}
		change := func(s *source, w *command.Write) {
			index := write(t, s.c.Node(0), w).Index
			s.log(archived[s]+1, index)
			archived[s] = index
		}
		namespace := putRecord(t, state.NamespaceKey("default", []string{"later"}), &state.Namespace{})
		try := func(toEnd bool) error {
			q := restore.Request{ClusterID: old, ToEnd: toEnd}
			_, err := restore.Write(t.Context(), o.place(), &state.Cluster{Id: "new"}, q, filepath.Join(t.TempDir(), "replay"), io.Discard)
			return err
		}

		change(o, namespace)
		checkError(t, "production's archive is later", try(true), nil)
		o.snapshot()
		target := single(t)
		r := o.restorer(target, 0, o.place())
		_, err = r.Start(t.Context(), restore.Request{ID: "r", ClusterID: old})
		checkError(t, "production's backup is later", err, nil)
		if done := awaitEnd(t, target, r, "r"); !strings.Contains(strings.Join(done.LeftToDo, "\n"), recovered.clusterID()) {
			t.Errorf("the restore does not name the recovery: %+v", done)
		}

		change(recovered, namespace)
		checkError(t, "the recovered cluster's archive is later", try(true), restore.ErrForeign)

		change(o, putRecord(t, state.ClusterKey(), &state.Cluster{Id: old, Successor: &state.Successor{Id: recovered.clusterID()}}))
		checkError(t, "the later archive of a superseded cluster", try(true), restore.ErrForeign)
		o.snapshot()
		checkError(t, "the later backup of a superseded cluster", try(false), restore.ErrForeign)
	})
}

// After a restored cluster was activated, an operator may know only the original cluster's id. A restore of the original's newest state is
// refused, unless "cluster keep" has dismissed the successor.
func TestIDFromBeforeAnActivatedRestore(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		o := newSource(t, nil)
		old, first := o.clusterID(), o.snapshot()
		try := func(snapshot string) error {
			q := restore.Request{ClusterID: old, Snapshot: snapshot, ToEnd: true}
			_, err := restore.Write(t.Context(), o.place(), &state.Cluster{Id: "new"}, q, filepath.Join(t.TempDir(), "replay"), io.Discard)
			return err
		}
		activate := func(id string) {
			checkError(t, "an activation", backup.Supersede(t.Context(), o.store, o.root, id, []string{old}), nil)
		}
		c := single(t)
		successor := c.Node(0).ClusterID()
		repository, err := backup.Open(backup.Options{Store: o.store, Root: o.root, ClusterID: successor, FullSpeed: true})
		checkError(t, "opening the store", err, nil)
		_, err = repository.Create(t.Context(), c.Machine(0), backup.About{Node: "n", RestoredFrom: old}, nil)
		checkError(t, "a backup of the successor", err, nil)
		activate(successor)
		checkError(t, "the latest state", try(""), restore.ErrForeign)
		checkError(t, "a named backup", try(first.ID), nil)

		write(t, o.c.Node(0), putRecord(t, state.ClusterKey(), &state.Cluster{Id: old, DismissedSuccessors: []string{successor}}))
		o.snapshot()
		checkError(t, "after cluster keep", try(""), nil)

		activate(uuid.NewString())
		checkError(t, "a successor with another store", try(""), restore.ErrForeign)
	})
}
