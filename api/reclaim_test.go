package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

func (l *lake) reclaimable(as string) []management.Reclaimable {
	l.t.Helper()
	return apitest.Decode[management.ReclaimableList](l.t, l.doAs(as, 200, "GET", ownPath+"/reclaimable", nil)).Tables
}

func TestOwnerReclaimsOnlyHerNamespace(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": []string{"other"}})
	l.GiveKey("ann", "etl")
	l.do(200, "POST", ownPath+"/grants", management.ChangeGrant{Level: "own", Holder: "key:ann", Path: []string{"n"}})
	for _, name := range []string{"n.t", "other.t"} {
		l.create(name, "")
		l.do(204, "DELETE", tableAt(name), nil)
	}
	for _, undroppable := range []bool{true, false} {
		hers := l.reclaimable("ann")
		u := apitest.Decode[management.Usage](t, l.doAs("ann", 200, "GET", usagePath, nil))
		if len(hers) != 1 || hers[0].Path[0] != "n" || hers[0].Undroppable != undroppable || u.Reclaimable[0].Tables != 1 {
			t.Fatalf("the owner sees %+v and %+v", hers, u.Reclaimable)
		}
		l.pass(100 * 24 * time.Hour)
	}
	for _, table := range l.reclaimable("admin") {
		purged := l.send("ann", "POST", ownPath+"/purge", management.PurgeNow{Path: table.Path, ID: table.ID}).Code == 204
		if purged != (table.Path[0] == "n") {
			t.Errorf("%v: purged is %t", table.Path, purged)
		}
	}
	if left := l.reclaimable("admin"); len(left) != 1 {
		t.Errorf("left are %+v", left)
	}
}

func TestStatusWarnsOfLargeOldDrops(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	_, updates := l.create("n.t", "").Append("main", client.NewSnapshotID())
	updates[0]["snapshot"].(client.Object)["summary"] = client.Object{"operation": "append", "total-files-size": "12000000000"}
	l.do(200, "POST", tableAt("n.t"), commitOf(updates...))
	l.do(204, "DELETE", tableAt("n.t"), nil)
	want := func(warns bool) {
		t.Helper()
		if got := healthtest.Lines(t, l.catalog.History.ForgottenTables); strings.Contains(strings.Join(got, ""), "storage-unreclaimed: tables that were dropped over 45 days ago still hold 12 GB in warehouse default") != warns {
			t.Errorf("got %q, want a warning: %t", got, warns)
		}
	}
	l.pass(44 * 24 * time.Hour)
	want(false)
	l.pass(2 * 24 * time.Hour)
	want(true)
	l.do(204, "POST", ownPath+"/purge", management.PurgeNow{Path: levels("n.t"), ID: l.reclaimable("admin")[0].ID})
	want(false)
}
