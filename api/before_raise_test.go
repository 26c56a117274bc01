package api_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// newEmptyLakeAt returns a node of an existing cluster that uses the given command version.
func newEmptyLakeAt(t *testing.T, version uint32) *lake {
	t.Helper()
	s := apitest.NewSiteAt(t, version)
	s.Log.Put(t, state.ClusterKey(), &state.Cluster{Id: "c1"})
	return &lake{tenants: newNode(t, s, s.Catalog()), t: t}
}

// copyRecords stores the warehouses, namespaces and tables of another lake, without going through the ledger.
func (l *lake) copyRecords(from *lake) {
	l.t.Helper()
	v, err := from.Log.State()
	if err != nil {
		l.t.Fatal(err)
	}
	defer v.Close()
	for _, space := range []state.Space{state.SpaceWarehouse, state.SpaceNamespace, state.SpaceHead, state.SpacePart, state.SpaceTable} {
		err := v.Scan(state.SpaceRange(space), func(key []byte, value state.Value) bool {
			l.Log.PutBytes(l.t, key, value.Data)
			return true
		})
		if err != nil {
			l.t.Fatal(err)
		}
	}
}

// Below command.OldestWritten a node serves reads. It refuses reads of history only if the state has none.
func TestReadsBeforeTheRaise(t *testing.T) {
	t.Parallel()
	for version, historyStatus := range map[uint32]int{1: 406, command.OldestWritten - 1: 200} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			t.Parallel()
			source, l := newLake(t), newEmptyLakeAt(t, version)
			source.create("n.orders", "")
			l.copyRecords(source)
			l.load("n.orders")
			l.do(200, "GET", "/v1/config?warehouse=default", nil)
			l.do(200, "GET", ownPath, nil)
			l.do(historyStatus, "GET", ownPath+"/dropped", nil)
			l.do(historyStatus, "GET", "/management/v1/history", nil)
			l.do(historyStatus, "POST", "/v1/default/events", "{}")
			l.refused(503, "upgrade", "POST", "/management/v1/history/forget", management.ForgetHistory{Before: "1m"})
			l.refused(503, "upgrade", "DELETE", tableAt("n.orders"), nil)
		})
	}
}

// Without a timeline, the search must read all entries again to notice a change.
func TestSearchFollowsAStateWithoutHistory(t *testing.T) {
	t.Parallel()
	source, l := newLake(t), newEmptyLakeAt(t, 1)
	for i := range 2 {
		source.create(fmt.Sprint("n.orders", i), "")
		l.copyRecords(source)
		found := apitest.Decode[management.SearchResult](t, l.do(200, "GET", "/management/v1/search?q=orders", nil))
		if len(found.Hits) != i+1 {
			t.Errorf("got %+v, want %d hits", found.Hits, i+1)
		}
	}
}
