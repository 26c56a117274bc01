package api_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/long"
)

const day = 24 * time.Hour

func TestUndropReturnsLabelsAndNeedsAFreePlace(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	first := l.create("n.t", "here")
	l.label("n.t", "pii")
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.create("n.t", "here")
	l.refused(409, "--as", "POST", ownPath+"/undrop", undropOf("n.t"))
	req := undropOf("n.t")
	req.As = levels("n.old")
	l.refused(409, "another table or view lives at it", "POST", ownPath+"/undrop", req)
	l.do(204, "DELETE", tableAt("n.t"), nil)
	req.ID = first.Metadata.UUID
	l.do(204, "POST", ownPath+"/undrop", req)
	if got := l.load("n.old"); got.MetadataLocation != first.MetadataLocation {
		t.Errorf("%s came back, not %s", got.MetadataLocation, first.MetadataLocation)
	}
	l.refused(200, "pii", "GET", labelsAt("n.old"), nil)
	l.refused(404, "No dropped table", "POST", ownPath+"/undrop", req)
}

func TestUndropChecksTheFiles(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, name := range []string{"n.purged", "n.moved", "n.unregistered"} {
		l.create(name, "")
		l.append(name, "main")
	}
	list, moved := l.load("n.purged").Metadata.Snapshots[0].ManifestList, l.load("n.moved").Metadata
	l.do(204, "DELETE", tableAt("n.purged"), nil)
	l.do(204, "DELETE", tableAt("n.moved"), nil)
	l.do(200, "POST", tableAt("n.unregistered")+"/unregister", nil)
	if err := l.Store.Delete(t.Context(), list); err != nil {
		t.Fatal(err)
	}
	if err := l.Store.Put(t.Context(), moved.Location+"/metadata/00002-other.metadata.json", []byte(moved.UUID)); err != nil {
		t.Fatal(err)
	}
	l.refused(422, list, "POST", ownPath+"/undrop", undropOf("n.purged"))
	l.refused(422, "00002-other", "POST", ownPath+"/undrop", undropOf("n.moved"))
	l.do(404, "POST", ownPath+"/undrop", undropOf("n.unregistered"))
	forced := undropOf("n.moved")
	forced.Force = true
	l.do(204, "POST", ownPath+"/undrop", forced)
}

func TestDelayedPurges(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	purge := func(name string) *client.Table {
		table := l.create(name, "")
		l.do(204, "DELETE", tableAt(name)+"?purgeRequested=true", nil)
		return table
	}
	want := func(when string, purges, dropped int) {
		t.Helper()
		if l.purges() != purges || len(l.dropped("admin")) != dropped {
			t.Fatalf("%s: %d purges and the dropped tables %+v, want %d and %d", when, l.purges(), l.dropped("admin"), purges, dropped)
		}
	}
	purge("n.at_once")
	want("without a delay", 1, 0)

	l.do(200, "PATCH", ownPath, client.Object{"purge_delay_seconds": 3600})
	purge("n.due")
	purge("n.back")
	purge("n.now")
	given := purge("n.given_away")
	want("with a delay", 1, 4)
	l.do(204, "POST", ownPath+"/undrop", undropOf("n.back"))
	l.do(204, "POST", ownPath+"/purge", management.PurgeNow{Path: levels("n.now")})
	for _, fix := range []string{"table undrop n.given_away", "--purge --now"} {
		l.refused(409, fix, "POST", "/v1/default/namespaces/n/register", client.Object{"name": "again", "metadata-location": given.MetadataLocation})
	}
	other := given.Metadata.Location + "/metadata/other.metadata.json"
	doc, err := l.Store.Get(t.Context(), given.MetadataLocation, 1<<20)
	if err = errors.Join(err, l.Store.Put(t.Context(), other, bytes.ReplaceAll(doc, []byte(given.Metadata.UUID), []byte(uuid.NewString())))); err != nil {
		t.Fatal(err)
	}
	l.do(200, "POST", "/v1/default/namespaces/n/register", client.Object{"name": "again", "metadata-location": other})
	l.do(200, "POST", tableAt("n.again")+"/unregister", nil)
	l.pass(59 * time.Minute)
	want("before the time", 2, 2)
	l.do(200, "PATCH", ownPath, client.Object{"read_only": true})
	l.pass(2 * time.Minute)
	want("in a read-only warehouse", 2, 2)
	l.do(200, "PATCH", ownPath, client.Object{"read_only": false})
	l.pass(0)
	want("after the time", 4, 0)

	purge("n.held")
	if err := l.Log.Machine().SkipRevisions([]byte("recovery"), l.history().NewestRevision); err != nil {
		t.Fatal(err)
	}
	l.pass(day)
	if want("after a recovery", 4, 1); l.dropped("admin")[0].Purge != "held" || !l.history().PurgesOnHold {
		t.Errorf("%+v, %+v", l.dropped("admin"), l.history())
	}
	l.do(200, "POST", "/management/v1/cluster/activate", nil)
	l.pass(0)
	want("after the release", 5, 0)
}

func TestHistoryEndsWithItsLimits(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	l.rename("n.t", "n.u")
	at := l.now()
	_, behind := l.feed("admin", "default", client.Object{})
	l.do(204, "DELETE", tableAt("n.u"), nil)
	_, current := l.feed("admin", "default", client.Object{})
	l.pass(7*day - time.Minute)
	l.do(200, "GET", pathOf("default@"+at, "table", "n.u"), nil)
	l.pass(2 * time.Minute)
	l.refused(410, "oldest", "GET", pathOf("default@"+at, "table", "n.u"), nil)
	l.do(404, "POST", ownPath+"/undrop", undropOf("n.u"))
	l.do(410, "POST", "/v1/default/events", client.Object{"continuation-token": behind})
	l.do(410, "POST", "/v1/default/events", client.Object{"since-timestamp-ms": 1})
	l.do(200, "POST", "/v1/default/events", client.Object{"continuation-token": current})

	l.do(204, "PATCH", "/management/v1/history", client.Object{"max_bytes": 1 << 20})
	l.create("n.large", "")
	for i := range 30 {
		l.do(200, "POST", tableAt("n.large"), commitOf(client.SetProperty("p", strings.Repeat(fmt.Sprint(i%10), 100_000))))
	}
	l.pass(0)
	if h := l.history(); h.Bytes > 1<<20 || h.Bytes < 1<<19 {
		t.Errorf("%+v", h)
	}

	l.do(204, "DELETE", tableAt("n.large"), nil)
	l.do(204, "POST", "/management/v1/history/forget", client.Object{})
	v, err := l.Log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	for _, space := range []state.Space{state.SpaceOldValue, state.SpaceTimeline, state.SpaceDropped, state.SpaceDroppedDue, state.SpaceLastName, state.SpaceEnded} {
		if n, err := v.Count(t.Context(), state.SpaceRange(space)); n > 0 || err != nil {
			t.Errorf("keyspace %#x has %d keys after the erasure, %v", space, n, err)
		}
	}
}

func TestUndoRemovesOnlyWhatItsCallerKnows(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", `permit (principal, action, resource);`)
	for _, name := range []string{"n.a", "n.b", "n.c", "n.d"} {
		l.create(name, "")
	}
	at := l.now()
	set := func(as, name string) {
		l.doAs(as, 200, "POST", tableAt(name), commitOf(client.SetProperty(as, "was here")))
	}
	set("writer", "n.a")
	set("writer", "n.b")
	set("admin", "n.b")
	set("admin", "n.c")
	p := l.preview("admin", "n", at, "writer")
	if len(p.Steps) != 2 || p.Steps[0].Skipped != nil || p.Steps[1].Skipped == nil || len(p.Changes) != 3 || p.Changes[2].By.Name != "admin" || p.Changes[0].Summary != "set writer" {
		t.Fatalf("%+v", p)
	}
	req := l.undoOf("n", at)
	req.By = "writer"
	l.append("n.c", "main")
	l.append("n.b", "main")
	l.do(200, "POST", ownPath+"/undo", req)
	if a, b := l.load("n.a").Metadata.Properties, l.load("n.b").Metadata.Properties; a["writer"] != "" || b["writer"] == "" {
		t.Errorf("a has %v, b has %v", a, b)
	}

	set("writer", "n.d")
	req = l.undoOf("n", at)
	req.By = "writer"
	set("admin", "n.d")
	l.refused(409, "n.d has changed since the preview", "POST", ownPath+"/undo", req)

	for _, meanwhile := range []func(){func() { l.append("n.b", "main") }, func() { l.create("n.new", "") }} {
		req = l.undoOf("n", at)
		meanwhile()
		before := l.now()
		if l.refused(409, "has changed since the preview", "POST", ownPath+"/undo", req); l.now() != before {
			t.Error("the refused undo has changed something")
		}
	}
}

func TestUndoKeepsCountersAndLabels(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	kept := l.append("n.t", "main")
	at := l.now()
	_, streamed := l.load("n.t").Append("main", client.NewSnapshotID())
	streamed[0]["snapshot"].(client.Object)["summary"] = client.Object{"operation": "append", "flink.job-id": "1"}
	l.do(200, "POST", tableAt("n.t"), commitOf(streamed...))
	l.do(200, "POST", tableAt("n.t"), `{"requirements":[],"updates":[{"action":"upgrade-format-version","format-version":3},`+
		`{"action":"add-schema","schema":{"type":"struct","fields":[{"id":2,"name":"b","type":"int","required":false}]}},{"action":"set-current-schema","schema-id":-1}]}`)
	l.label("n.t", "pii")
	if p := l.preview("admin", "n.t", at, ""); !strings.Contains(fmt.Sprint(p.Steps[0].Warnings), "streaming writer") || p.Changes[1].Summary != "format version 3; schema 1 (+b, -a)" {
		t.Errorf("%+v", p)
	}
	l.do(200, "POST", ownPath+"/undo", l.undoOf("n.t", at))
	for _, want := range []string{`"format-version":3`, `"last-sequence-number":2`, `"last-column-id":2`, `"current-schema-id":0`, fmt.Sprint(`"current-snapshot-id":`, kept), "pii"} {
		l.refused(200, want, "GET", tableAt("n.t"), nil)
	}
	l.refused(200, `"matches":true`, "GET", ownPath+"/namespaces/n/tables/t/verify", nil)
}

func TestUndoKeepsRowIDsAndPartitionIDs(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	schema := func(required bool) string {
		return fmt.Sprintf(`{"type":"struct","fields":[{"id":1,"name":"a","type":"int","required":%t}]}`, required)
	}
	l.do(200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","properties":{"format-version":"3"},"schema":`+schema(true)+`}`)
	at := l.now()
	l.do(200, "POST", tableAt("n.t"), fmt.Sprintf(`{"requirements":[],"updates":[{"action":"add-schema","schema":%s},{"action":"set-current-schema","schema-id":-1},
		{"action":"add-spec","spec":{"fields":[{"source-id":1,"name":"a","transform":"identity"}]}},{"action":"set-default-spec","spec-id":-1},
		{"action":"add-encryption-key","encryption-key":{"key-id":"k","encrypted-key-metadata":"AA=="}},
		{"action":"add-snapshot","snapshot":{"snapshot-id":7,"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"first-row-id":0,"added-rows":20,"summary":{"operation":"append"}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":7}]}`, schema(false), time.Now().UnixMilli(),
		client.WriteManifestList(l.load("n.t").Metadata.Location+"/list")))
	l.do(200, "POST", ownPath+"/undo", l.undoOf("n.t", at))
	for _, want := range []string{`"next-row-id":20`, `"last-partition-id":1000`, `"key-id":"k"`, `"current-schema-id":1`, `"default-spec-id":0`, `"total-records":"0"`} {
		l.refused(200, want, "GET", tableAt("n.t"), nil)
	}
}

func TestPreviewWarns(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", `permit (principal, action, resource); forbid (principal in Floeberg::Group::"writer", action, resource) when { resource has top && resource.top == "hr" };`)
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("hr")})
	l.do(200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","properties":{"format-version":"1"},"schema":`+column+`}`)
	at := l.now()
	l.rename("n.t", "hr.t")
	l.do(200, "POST", tableAt("hr.t"), `{"requirements":[],"updates":[
		{"action":"add-schema","schema":{"type":"struct","fields":[{"id":2,"name":"b","type":"int","required":false}]}},{"action":"set-current-schema","schema-id":-1},
		{"action":"add-spec","spec":{"fields":[{"source-id":2,"name":"b","transform":"identity"}]}},{"action":"set-default-spec","spec-id":-1}]}`)
	l.rename("hr.t", "n.t")
	told := fmt.Sprint(l.preview("writer", "n.t", at, "").Steps[0].Warnings)
	for _, want := range []string{"partitioning by b", "format 2", "hidden from you"} {
		if !strings.Contains(told, want) {
			t.Errorf("no %q in %s", want, told)
		}
	}
	l.refused(404, "has the name n.typo", "GET", ownPath+"/undo?path=n%1Ftypo&to="+at, nil)
}

func TestPurgeOfADroppedTableSparesItsSuccessor(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	first := l.create("n.first", "")
	l.do(204, "DELETE", tableAt("n.first"), nil)
	l.do(200, "POST", "/v1/default/namespaces/n/register", client.Object{"name": "second", "metadata-location": first.MetadataLocation})
	l.append("n.second", "main")
	l.do(204, "DELETE", tableAt("n.second"), nil)
	l.refused(422, "registered again", "POST", ownPath+"/purge", management.PurgeNow{Path: levels("n.first"), Force: true})
}

func TestEventCountLeavesOutHiddenTables(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", `permit (principal in Floeberg::Group::"admin", action, resource); permit (principal, action in Floeberg::Action::"Read", resource);
		forbid (principal in Floeberg::Group::"reader", action, resource is Floeberg::Table) when { resource.labels.contains("pii") };`)
	var changes []client.Object
	for _, name := range []string{"hidden", "open"} {
		l.create("n."+name, "")
		change := commitOf(client.SetProperty("a", "b"))
		change["identifier"] = client.Object{"namespace": levels("n"), "name": name}
		changes = append(changes, change)
	}
	l.label("n.hidden", "pii")
	at := l.now()
	l.do(204, "POST", "/v1/default/transactions/commit", client.Object{"table-changes": changes})
	for as, want := range map[string]int{"admin": 2, "reader": 1} {
		if events, _ := l.feed(as, "default@"+at, client.Object{"page-size": 1}); len(events) != want || events[0].Count != want {
			t.Errorf("%s gets %+v", as, events)
		}
	}
}

func TestWarehouseStaysWhileAPurgeWaits(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.do(200, "POST", "/management/v1/warehouses", client.Object{"name": "w", "root": l.Made() + "/w"})
	l.do(200, "PATCH", "/management/v1/warehouses/w", client.Object{"purge_delay_seconds": 60})
	l.do(200, "POST", "/v1/w/namespaces", client.Object{"namespace": levels("n")})
	l.do(200, "POST", "/v1/w/namespaces/n/tables", `{"name":"t","schema":`+column+`}`)
	l.do(204, "DELETE", "/v1/w/namespaces/n/tables/t?purgeRequested=true", nil)
	l.do(204, "DELETE", "/v1/w/namespaces/n", nil)
	l.refused(409, "purge", "DELETE", "/management/v1/warehouses/w", nil)
	if l.pass(time.Hour); l.purges() != 1 {
		t.Errorf("%d purges, want the one that waited", l.purges())
	}
}

func TestWhatCantComeBackIsNamed(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, name := range []string{"n.expired", "n.fine", "n.replaced"} {
		l.create(name, "")
	}
	old := l.append("n.expired", "main")
	at := l.now()
	l.append("n.expired", "main")
	l.do(200, "POST", tableAt("n.expired"), commitOf(client.Object{"action": "remove-snapshots", "snapshot-ids": []int64{old}}))
	removed := l.append("n.fine", "main")
	l.do(204, "DELETE", tableAt("n.replaced")+"?purgeRequested=true", nil)
	successor := l.create("n.replaced", "")
	l.refused(410, "has expired", "GET", pathOf("default@"+at, "table", "n.expired"), nil)
	l.refused(410, "purged", "GET", pathOf("default@"+at, "table", "n.replaced"), nil)
	req := l.undoOf("n", at)
	l.refused(409, "has expired", "POST", ownPath+"/undo", req)
	req.Partial = true
	l.do(200, "POST", ownPath+"/undo", req)
	if l.load("n.fine").Metadata.Current() == removed || l.load("n.expired").Metadata.Current() == 0 || l.load("n.replaced").Metadata.UUID != successor.Metadata.UUID {
		t.Errorf("%+v", l.preview("admin", "n", at, ""))
	}
}

func TestLargeUndoTakesSteps(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	l := newLake(t)
	at := l.now()
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("n.many")})
	for i := range 1001 {
		l.create(fmt.Sprint("n.many.t", i), "")
	}
	req := l.undoOf("n", at)
	for _, want := range [][2]int{{1000, 2}, {2, 0}, {0, 0}} {
		if got := apitest.Decode[management.UndoResult](t, l.do(200, "POST", ownPath+"/undo", req)); [2]int{got.Done, got.Left} != want {
			t.Fatalf("%+v, want %v", got, want)
		}
	}
	l.do(404, "GET", "/v1/default/namespaces/n%1Fmany", nil)
}

// A caller that may not read a table today learns nothing about that table from past states, the feed, the history or the list of
// dropped tables.
func TestThePastHidesWhatIsHiddenToday(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	const policies = `permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal, action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);
		permit (principal in Floeberg::Group::"auditor", action == Floeberg::Action::"LoadDropped", resource);
		forbid (principal, action, resource is Floeberg::Table) when { resource.labels.contains("pii") || resource.top == "hr" } unless { principal in Floeberg::Group::"admin" };`
	l.PutPolicies("", policies)
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("hr")})
	hidden := []string{"n.secret_moved", "n.secret_labelled", "n.secret_dropped", "n.secret_once", "n.secret_purged", "n.secret_left"}
	for _, name := range append([]string{"n.open", "n.gone"}, hidden...) {
		l.create(name, "")
	}
	l.label("n.secret_once", "pii")
	at := l.now()
	l.rename("n.secret_moved", "hr.secret")
	l.label("n.secret_labelled", "pii")
	l.label("n.secret_dropped", "pii")
	l.do(204, "DELETE", tableAt("n.secret_dropped"), nil)
	l.do(204, "DELETE", tableAt("n.secret_once"), nil)
	l.do(204, "DELETE", tableAt("n.gone"), nil)
	l.label("n.secret_purged", "pii")
	l.do(204, "DELETE", tableAt("n.secret_purged")+"?purgeRequested=true", nil)
	l.rename("n.secret_left", "hr.secret_left")
	l.do(200, "POST", tableAt("hr.secret_left")+"/unregister", nil)
	l.pass(0)
	l.append("n.secret_labelled", "main")
	for as, seesDropped := range map[string]bool{"reader": false, "auditor": true} {
		events, _ := l.feed(as, "default", client.Object{})
		told := fmt.Sprint(events, l.dropped(as), l.preview(as, "n", at, ""), l.doAs(as, 200, "GET", "/v1/default@"+at+"/namespaces/n/tables", nil).Body)
		if strings.Contains(told, "secret") || !strings.Contains(told, "open") || strings.Contains(told, "gone") != seesDropped {
			t.Errorf("%s is told: %s", as, told)
		}
		for _, name := range hidden {
			for _, ask := range []func(string) string{
				func(name string) string {
					return seen(l.send(as, "GET", pathOf("default@"+at, "table", name), nil))
				},
				func(name string) string { return seen(l.send(as, "POST", ownPath+"/undrop", undropOf(name))) },
				func(name string) string {
					return seen(l.send(as, "GET", ownPath+"/namespaces/n/tables/"+name[2:]+"/history", nil))
				},
			} {
				if got, missing := strings.ReplaceAll(ask(name), name, "n.never"), ask("n.never"); got != missing {
					t.Errorf("%s is told of %s:\n%s\nand of a missing table:\n%s", as, name, got, missing)
				}
			}
		}
	}
}

func TestUndoNeedsThePermissionsOfItsSteps(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", `permit (principal in Floeberg::Group::"admin", action, resource); permit (principal, action in Floeberg::Action::"Read", resource);
		forbid (principal, action == Floeberg::Action::"DropTable", resource) when { resource.labels.contains("protected") };`)
	l.create("n.old", "")
	at := l.now()
	l.append("n.old", "main")
	if w := l.doAs("reader", 409, "POST", ownPath+"/undo", l.undoOf("n", at)); !strings.Contains(w.Body.String(), "CommitTable") {
		t.Error(w.Body)
	}
	l.create("n.new", "")
	l.label("n.new", "protected")
	l.refused(409, "DropTable", "POST", ownPath+"/undo", l.undoOf("n", at))
	l.do(403, "POST", ownPath+"/purge", management.PurgeNow{Path: levels("n.new")})
}

func TestUndoLeavesNoNameEmptyForLackOfPermissions(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", `permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal, action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);`)
	l.create("n.t", "")
	at := l.now()
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.create("n.t", "")
	if w := l.doAs("writer", 409, "POST", ownPath+"/undo", l.undoOf("n", at)); !strings.Contains(w.Body.String(), "LoadDropped") {
		t.Error(w.Body)
	}
}

func TestPurgeNowRefusesAnAmbiguousName(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	req := management.PurgeNow{Path: levels("n.t")}
	first := l.create("n.t", "")
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.create("n.t", "")
	l.refused(400, "--id", "POST", ownPath+"/purge", req)
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.refused(400, "--id", "POST", ownPath+"/purge", req)
	l.do(204, "POST", ownPath+"/purge", management.PurgeNow{Path: req.Path, ID: first.Metadata.UUID})
	l.do(204, "POST", ownPath+"/purge", req)
}

func TestForgetEndsWhatIsOlderThanTheHistory(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.pass(3 * day)
	l.create("n.later", "")
	l.do(204, "PATCH", "/management/v1/history", client.Object{"max_age_seconds": 3600})
	l.pass(2 * time.Hour)
	if l.do(204, "POST", "/management/v1/history/forget", management.ForgetHistory{Before: "1d"}); len(l.dropped("admin")) > 0 {
		t.Errorf("%+v", l.dropped("admin"))
	}
}

func TestPointsInTime(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	l.pass(time.Hour)
	revision := l.now()
	then := time.UnixMilli(int64(l.Log.NowMs())).Add(-time.Minute).In(time.FixedZone("", 3600)).Format(time.RFC3339)
	l.rename("n.t", "n.u")
	for _, at := range []string{revision, "1m", then, strings.Replace(then, "+", "%2B", 1)} {
		l.refused(200, `"prefix":"default@`+revision+`"`, "GET", "/v1/config?warehouse=default@"+at, nil)
	}
	l.do(204, "HEAD", pathOf("default%40"+revision, "table", "n.t"), nil)
	l.refused(403, "as it was", "DELETE", pathOf("default@"+revision, "table", "n.t"), nil)
	l.refused(400, "in the future", "GET", "/v1/config?warehouse=default@2999-01-01", nil)
	l.refused(400, "has no zone", "GET", "/v1/config?warehouse=default@2026-01-01T00:00", nil)
	l.refused(410, "does not exist", "GET", "/v1/config?warehouse=default@r999999", nil)
	l.do(404, "GET", "/v1/config?warehouse=nowhere@1m", nil)
	l.Log.Put(t, state.WarehouseKey("default@eu"), &state.Warehouse{Name: "default@eu", Root: l.Root + "/eu"})
	l.refused(200, `"prefix":"default@eu"`, "GET", "/v1/config?warehouse=default@eu", nil)
	l.refused(200, `"prefix":"default@eu@r`, "GET", "/v1/config?warehouse=default@eu@0s", nil)
}

func TestANewWarehouseHasNoPastOfItsName(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	create := client.Object{"name": "w", "root": l.Made() + "/w"}
	l.do(200, "POST", "/management/v1/warehouses", create)
	l.do(200, "POST", "/v1/w/namespaces", client.Object{"namespace": levels("secret")})
	at := l.now()
	_, token := l.feed("admin", "w", client.Object{})
	l.do(204, "DELETE", "/v1/w/namespaces/secret", nil)
	l.do(204, "DELETE", "/management/v1/warehouses/w", nil)
	l.do(200, "POST", "/management/v1/warehouses", create)
	l.refused(410, "before warehouse w", "GET", "/v1/w@"+at+"/namespaces", nil)
	l.do(410, "POST", "/v1/w/events", client.Object{"continuation-token": token})
	l.refused(200, `"dropped":[]`, "GET", "/management/v1/warehouses/w/dropped?kind=namespace", nil)
	l.refused(200, `"events":[]`, "POST", "/v1/w/events", nil)
}

func TestFeedFiltersWaitsAndRefusesLostPositions(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	id := l.create("n.t", "").Metadata.UUID
	committed, at := l.history().NewestRevision, l.now()
	l.create("n.other", "")
	l.rename("n.t", "n.u")
	l.label("n.u", "a")
	// The feed begins with the events for the namespaces and tables that newTenants has created.
	tenantNamespaces, tenantTables := strings.Repeat("create-namespace ", 4), strings.Repeat("create-table ", 2)
	for query, want := range map[*client.Object]string{
		{"catalog-objects-by-name": [][]string{levels("n.t")}}:       "create-table rename-table",
		{"catalog-objects-by-uuid": []string{id}, "page-size": 1}:    "create-table rename-table x-label-table",
		{"object-types": []string{"namespace"}}:                      tenantNamespaces + "create-namespace",
		{"operation-types": []string{"create-table"}}:                tenantTables + "create-table create-table",
		{"operation-types": []string{"merge-table"}}:                 "",
		{"operation-types": []string{"merge-table", "rename-table"}}: "rename-table",
	} {
		if events, _ := l.feed("admin", "default", *query); strings.Join(typesOf(events), " ") != want {
			t.Errorf("%v: %v, want %s", *query, typesOf(events), want)
		}
	}
	events, token := l.feed("admin", "default@"+at, client.Object{"operation-types": []string{"create-table", "drop-table"}})
	if len(events) != 1 {
		t.Errorf("since %s: %v", at, events)
	}
	l.do(400, "POST", "/v1/default/events", client.Object{"object-types": []string{"tabel"}})
	l.do(400, "POST", "/v1/other/events", client.Object{"continuation-token": token})

	waited := make(chan []string)
	go func() {
		waited <- typesOf(apitest.Decode[wire.Events](t, l.send("admin", "POST", "/v1/default/events?wait=20s", client.Object{"continuation-token": token})).Events)
	}()
	l.append("n.u", "main")
	l.do(204, "DELETE", tableAt("n.u"), nil)
	if got := <-waited; !slices.Equal(got, []string{"drop-table"}) {
		t.Errorf("the wait ended with %v", got)
	}

	// Create a second cluster, whose revision numbers overlap those of the first.
	other := newLake(t)
	for i := range 6 {
		other.create(fmt.Sprint("n.t", i), "")
	}
	other.refused(410, "another cluster", "POST", "/v1/default/events", client.Object{"continuation-token": token})
	if err := l.Log.Machine().SkipRevisions([]byte("recovery"), committed); err != nil {
		t.Fatal(err)
	}
	l.refused(410, "recovery", "POST", "/v1/default/events", client.Object{"continuation-token": token})
	if events, _ := l.feed("admin", "default@"+at, client.Object{}); len(events) != 5 {
		t.Errorf("after the recovery: %v", typesOf(events))
	}
}
