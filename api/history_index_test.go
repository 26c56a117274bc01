package api_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// scannedRevisions reads the whole timeline, and returns a revision for each event at or below a name. A rename or an undrop can move an
// object into that subtree. If follow is true, the result also includes the object's events from before the move.
func (l *lake) scannedRevisions(name string, follow bool) (revisions []uint64) {
	l.t.Helper()
	v, err := l.Log.State()
	if err != nil {
		l.t.Fatal(err)
	}
	defer v.Close()
	type entry struct {
		revision uint64
		events   []*state.Event
	}
	var all []entry
	if err := v.Timeline(0, func(e *state.TimelineEntry) bool {
		one := entry{revision: e.Revision}
		for _, payload := range e.Events {
			event := &state.Event{}
			if err := state.Decode(state.Value{Data: payload}, event); err != nil {
				l.t.Error(err)
			}
			one.events = append(one.events, event)
		}
		all = append(all, one)
		return true
	}); err != nil {
		l.t.Fatal(err)
	}
	named := func(namespace []string, last string) bool {
		return catalog.Path(append(slices.Clip(namespace), last)).Within(levels(name))
	}
	arrivedAt := map[string]uint64{}
	for _, one := range slices.Backward(all) {
		for _, e := range one.events {
			to, from := named(e.Namespace, e.Name), named(e.FromNamespace, e.FromName)
			if to || from || arrivedAt[string(e.Id)] > one.revision {
				revisions = append(revisions, one.revision)
			}
			moves := strings.HasSuffix(e.Kind, ".rename") || strings.HasSuffix(e.Kind, ".undrop")
			if follow && to && !from && moves && e.Name != "" {
				arrivedAt[string(e.Id)] = max(arrivedAt[string(e.Id)], one.revision)
			}
		}
	}
	slices.Reverse(revisions)
	return revisions
}

// Queries that use the history's index must return the same revisions as a full scan. The test first builds the index when the history already
// has changes, as happens after a restart, or on a new node.
func TestIndexedHistoryEqualsAFullScan(t *testing.T) {
	t.Parallel()
	l, r := newLake(t), rand.New(rand.NewPCG(1, 80))
	compared := 0
	for round := range 9 {
		before := l.history().NewestRevision
		for range 50 {
			l.change(r)
		}
		if round == 4 {
			l.reloadState()
		}
		if round > 0 { // The index has the changes before history is rewritten.
			l.changesAt("admin", "/changes?path=n%1Fx")
		}
		switch round % 3 {
		case 0:
			l.do(200, "POST", ownPath+"/undo", l.undoOf("n", fmt.Sprint("r", (before+l.history().NewestRevision)/2)))
		case 1: // A recovery gives the last changes other revisions.
			if err := l.Log.Machine().SkipRevisions(fmt.Append(nil, "recovery", round), before); err != nil {
				t.Fatal(err)
			}
		case 2:
			l.do(204, "POST", "/management/v1/history/forget", management.ForgetHistory{Before: fmt.Sprint("r", before)})
		}
		for _, name := range slices.Concat(fewNamespaces, fewNames) {
			var inFeed, inChanges []uint64
			events, _ := l.feed("admin", "default", client.Object{"page-size": 7, "catalog-objects-by-name": [][]string{levels(name)}})
			for _, e := range events {
				inFeed = append(inFeed, e.Revision)
			}
			for _, c := range slices.Backward(l.changesAt("admin", "/changes?page_size=7&path="+strings.ReplaceAll(name, ".", "%1F"))) {
				inChanges = append(inChanges, c.Revision)
			}
			if diff := cmp.Diff([][]uint64{l.scannedRevisions(name, false), l.scannedRevisions(name, true)}, [][]uint64{inFeed, inChanges}); diff != "" {
				t.Fatalf("round %d, feed and changes of %s (-scan +index):\n%s", round, name, diff)
			}
			compared += len(inChanges)
		}
	}
	if compared < 300 {
		t.Errorf("only %d changes were compared", compared)
	}
}

func TestQuietConsumerKeepsItsPosition(t *testing.T) {
	t.Parallel()
	l, _ := newTeamLake(t)
	l.do(200, "POST", ownPath+"/grants", teamGrant("read", "n"))
	l.create("m.first", "")
	middle := l.now()
	l.create("m.second", "")
	_, token := l.feed("ann", "default", client.Object{})
	l.create("n.t", "")
	full := apitest.Decode[wire.Events](t, l.doAs("ann", 200, "POST", "/v1/default/events", client.Object{"page-size": 2}))
	l.do(204, "POST", "/management/v1/history/forget", management.ForgetHistory{Before: middle})
	for page, token := range map[string]string{"last": token, "full": full.Token} {
		if events, _ := l.feed("ann", "default", client.Object{"continuation-token": token}); !slices.Equal(typesOf(events), []string{"create-table"}) {
			t.Errorf("after the %s page: %v", page, typesOf(events))
		}
	}
}

func TestTotalsEqualAFullScan(t *testing.T) {
	t.Parallel()
	l, r := newLake(t), rand.New(rand.NewPCG(2, 80))
	totals := func() string {
		return l.do(200, "GET", usagePath, nil).Body.String() + l.do(200, "GET", ownPath+"/maintenance", nil).Body.String()
	}
	different := map[string]bool{}
	for round := range 15 {
		before := l.history().NewestRevision
		for range 10 {
			l.change(r)
			different[totals()] = true
		}
		if round%3 == 0 {
			l.do(200, "POST", ownPath+"/undo", l.undoOf("n", fmt.Sprint("r", (before+l.history().NewestRevision)/2)))
		}
		if round == 5 {
			l.do(204, "DELETE", tableAt("acme.t"), nil)
			l.removeTombstones()
		}
		kept := totals()
		l.reloadState()
		if diff := cmp.Diff(totals(), kept); diff != "" {
			t.Fatalf("round %d (-scan +kept):\n%s", round, diff)
		}
	}
	if len(different) < 10 {
		t.Errorf("only %d different totals were seen", len(different))
	}
}

// removeTombstones gives all dropped tables the stored form that has no tombstone.
func (l *lake) removeTombstones() {
	l.t.Helper()
	v, err := l.Log.State()
	if err != nil {
		l.t.Fatal(err)
	}
	defer v.Close()
	removed := 0
	for e, err := range state.All[state.Dropped](v, state.SpaceRange(state.SpaceDropped)) {
		if err != nil {
			l.t.Fatal(err)
		}
		if e.Record.HasTombstone {
			e.Record.HasTombstone = false
			l.Log.Put(l.t, e.Key, e.Record)
			l.Log.Delete(l.t, state.TombstoneKey(e.Record.Warehouse, e.Record.Id))
			removed++
		}
	}
	if removed == 0 {
		l.t.Fatal("no table is dropped")
	}
}

// reloadState replaces the state by its snapshot, as on a new node.
func (l *lake) reloadState() {
	l.t.Helper()
	snapshot, err := l.Log.Machine().Snapshot()
	if err != nil {
		l.t.Fatal(err)
	}
	defer snapshot.Release()
	sink := &bufferSink{}
	if err := errors.Join(snapshot.Persist(sink), l.Log.Machine().Restore(io.NopCloser(&sink.data))); err != nil {
		l.t.Fatal(err)
	}
}

type bufferSink struct {
	raft.DiscardSnapshotSink
	data bytes.Buffer
}

func (s *bufferSink) Write(p []byte) (int, error) { return s.data.Write(p) }
