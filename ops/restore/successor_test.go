package restore_test

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/restore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// An operator may have kept only the id from before a recovery. The end of that cluster lacks all changes since.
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
