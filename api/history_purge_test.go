package api_test

import (
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func (l *lake) checkedChanges(as string) []management.Change {
	l.t.Helper()
	return apitest.Decode[management.ChangeList](l.t, l.doAs(as, 200, "GET", ownPath+"/changes?check_undo=true", nil)).Changes
}

func TestChangesListAReclaim(t *testing.T) {
	t.Parallel()
	for name, age := range map[string]time.Duration{"a recent drop": 0, "a drop that has left the history": 100 * 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t)
			l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": []string{"other"}})
			for key, namespace := range map[string]string{"ann": "n", "bob": "other"} {
				l.GiveKey(key, "etl")
				l.do(200, "POST", ownPath+"/grants", management.ChangeGrant{Level: "own", Holder: "key:" + key, Path: []string{namespace}})
			}
			l.create("n.t", "")
			l.do(204, "DELETE", tableAt("n.t"), nil)
			l.pass(age)
			l.pass(age)
			table := l.reclaimable("ann")[0]
			_, token := l.feed("admin", "default", client.Object{})
			l.doAs("ann", 204, "POST", ownPath+"/purge", management.PurgeNow{Path: table.Path, ID: table.ID})

			changes := l.checkedChanges("ann")
			if len(changes) == 0 || changes[0].Operation != "purge" || !slices.Equal(changes[0].Path, table.Path) || changes[0].By.String() != "ann" {
				t.Fatalf("the owner sees %+v", changes)
			}
			if offers := management.UndoOffers(changes[:1], table.Path); offers != nil {
				t.Errorf("a purge is offered for an undo: %+v", offers)
			}
			if others := l.checkedChanges("bob"); slices.ContainsFunc(others, func(c management.Change) bool { return c.Kind == "table" }) {
				t.Errorf("another owner sees %+v", others)
			}
			if events, _ := l.feed("admin", "default", client.Object{"continuation-token": token}); len(events) > 0 {
				t.Errorf("the feed has %+v", events)
			}
		})
	}
}

func TestLabelsHideAReclaim(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.GiveKey("ann", "writer")
	l.do(200, "POST", ownPath+"/grants", management.ChangeGrant{Level: "own", Holder: "key:ann", Path: []string{"n"}})
	l.PutPolicies("", hideFromWriter)
	l.create("n.open", "")
	l.create("n.closed", "")
	l.label("n.closed", "secret")
	l.do(204, "DELETE", tableAt("n.open"), nil)
	l.do(204, "DELETE", tableAt("n.closed"), nil)
	l.pass(100 * 24 * time.Hour)
	l.pass(100 * 24 * time.Hour)
	for _, table := range l.reclaimable("admin") {
		l.do(204, "POST", ownPath+"/purge", management.PurgeNow{Path: table.Path, ID: table.ID})
	}
	if all, hers := l.checkedChanges("admin"), l.checkedChanges("ann"); len(all) != 2 || len(hers) != 1 || hers[0].Path[1] != "open" {
		t.Errorf("the admin sees %+v, and the owner %+v", all, hers)
	}
}

func TestIrreversibleChangesAreThoseThatThePreviewRefuses(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	check := func(want int) {
		t.Helper()
		marked := 0
		for _, c := range l.checkedChanges("admin") {
			if c.Kind != "table" || c.Operation == "create" {
				continue
			}
			preview := l.preview("admin", "n.t", string(catalog.AtRevision(c.Revision-1)), "")
			if c.Irreversible == preview.Whole() {
				t.Errorf("%s r%d: irreversible is %t, but the preview is %+v", c.Operation, c.Revision, c.Irreversible, preview.Steps)
			}
			if c.Irreversible {
				marked++
			}
		}
		if marked != want {
			t.Errorf("%d changes are irreversible, want %d", marked, want)
		}
	}
	first := l.append("n.t", "main")
	l.append("n.t", "main")
	l.append("n.t", "main")
	check(0)
	l.do(200, "POST", tableAt("n.t"), commitOf(client.Object{"action": "remove-snapshots", "snapshot-ids": []int64{first}}))
	check(1)
	l.do(204, "DELETE", tableAt("n.t"), nil)
	if drop := l.checkedChanges("admin")[0]; drop.Irreversible {
		t.Errorf("a plain drop is irreversible: %+v", drop)
	}
	l.do(204, "POST", ownPath+"/purge", management.PurgeNow{Path: levels("n.t")})
	for _, c := range l.checkedChanges("admin") {
		if c.Irreversible != slices.Equal(c.Path, levels("n.t")) {
			t.Errorf("after the purge, a change is %+v", c)
		}
	}
}
