package api_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const eraseWithin = "floeberg.erase-within"

func (l *lake) setOn(namespace, name, value string) {
	l.t.Helper()
	l.do(200, "POST", "/v1/default/namespaces/"+namespace+"/properties", client.Object{"updates": client.Object{name: value}})
}

func (l *lake) maintainAll(namespace string) { l.setOn(namespace, "floeberg.maintenance", "all") }

// newErasingLake returns a lake whose namespace n has an erasure deadline and the table n.t.
func newErasingLake(t *testing.T, adjust ...func(*serve.Options)) *lake {
	t.Helper()
	l := newLake(t, adjust...)
	l.maintainAll("n")
	l.setOn("n", eraseWithin, "30d")
	l.create("n.t", "")
	return l
}

func (l *lake) erasureOf(table string) string {
	l.t.Helper()
	response := l.do(200, "GET", ownPath+"/namespaces/n/tables/"+table+"/properties", nil)
	return apitest.Decode[management.EffectiveProperties](l.t, response).Erasure.Summary()
}

func creating(name, deadline string) client.Object {
	return client.Object{"name": name, "schema": json.RawMessage(column), "properties": client.Object{eraseWithin: deadline}}
}

func (l *lake) deleteRows(name string) { l.snapshotWith(name, client.Object{"operation": "delete"}) }

func TestDeadlineNeedsOrphanRemoval(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	deadline := client.Object{eraseWithin: "30d"}
	const fix = "--maintenance all"
	wantRefusals := func() {
		t.Helper()
		l.refused(400, fix, "POST", tableAt("n.t"), commitOf(client.SetProperty(eraseWithin, "30d")))
		l.refused(400, fix, "POST", "/v1/default/namespaces/n/properties", client.Object{"updates": deadline})
		l.refused(400, fix, "POST", "/v1/default/namespaces", client.Object{"namespace": []string{"n", "m"}, "properties": deadline})
	}
	l.setOn("n", "floeberg.maintenance", "off")
	wantRefusals()
	l.do(200, "POST", "/v1/default/namespaces/n/properties", client.Object{"removals": []string{"floeberg.maintenance"}})
	l.do(200, "PATCH", "/management/v1/warehouses/default", client.Object{"maintenance": "compact,expire"})
	wantRefusals()
	l.do(200, "POST", "/v1/default/namespaces/n/properties", client.Object{"updates": client.Object{eraseWithin: "30d", "floeberg.maintenance": "all"}})
	l.do(200, "POST", "/v1/default/namespaces/n/properties", client.Object{"removals": []string{"floeberg.maintenance"}})
	l.setOn("n", eraseWithin, "30d") // A stored deadline makes no request fail.
	l.setOn("n", eraseWithin, "off")
	l.do(200, "POST", tableAt("n.t"), commitOf(client.SetProperty(eraseWithin, "30d"), client.SetProperty("floeberg.maintenance", "all")))

	l.do(200, "POST", "/v1/default/namespaces/n/tables", creating("new", "30d"))
	l.do(200, "POST", tableAt("n.new"), commitOf(client.SetProperty(eraseWithin, "30d"), client.SetProperty("comment", "rebuilt")))
	for table, isBlocked := range map[string]bool{"t": false, "new": true} {
		if got := l.erasureOf(table); strings.Contains(got, "blocked: the maintenance part orphans is off") != isBlocked {
			t.Errorf("%s: %s", table, got)
		}
	}
}

func TestDeadlinePurgesOnDrop(t *testing.T) {
	t.Parallel()
	l := newErasingLake(t)
	for table, property := range map[string][2]string{
		"kept": {"floeberg.purge-on-drop", "false"}, "shared": {"gc.enabled", "false"}, "free": {eraseWithin, "off"}, "purged": {"comment", ""},
	} {
		before := l.now()
		l.create("n."+table, "")
		l.do(200, "POST", tableAt("n."+table), commitOf(client.SetProperty(property[0], property[1])))
		warnings := fmt.Sprint(l.preview("admin", "n", before, "").Steps[0].Warnings)
		if strings.Contains(warnings, "will be purged after 7d") != (table == "purged") {
			t.Errorf("the undo of the create of %s warns: %s", table, warnings)
		}
		l.do(204, "DELETE", tableAt("n."+table), nil)
	}
	for _, d := range l.dropped("admin") {
		if (d.Purge == "waiting") != (d.Path[1] == "purged") {
			t.Errorf("%v has the purge %s", d.Path, d.Purge)
		}
	}
}

func TestOnlyOwnersExtendADeadline(t *testing.T) {
	t.Parallel()
	l := newErasingLake(t, func(o *serve.Options) { o.GuardViewOwners = true })
	for key, level := range map[string]string{"wes": "write", "olga": "own"} {
		l.GiveKey(key, "staff")
		l.do(200, "POST", ownPath+"/grants", management.ChangeGrant{Level: level, Holder: "key:" + key, Path: []string{"n"}})
	}
	l.GiveKey("engine", "engines")
	l.PutPolicies("", tenantPolicies+`@id("engine") permit (
		principal in Floeberg::Group::"engines",
		action in [Floeberg::Action::"Read", Floeberg::Action::"Write", Floeberg::Action::"DecideForUsers"],
		resource
	);`)
	set := func(value string) client.Object { return commitOf(client.SetProperty(eraseWithin, value)) }
	remove := commitOf(client.Object{"action": "remove-properties", "removals": []string{eraseWithin}})
	nested := func(name, value string) client.Object {
		return client.Object{"namespace": []string{"n", name}, "properties": client.Object{eraseWithin: value}}
	}
	for _, value := range []string{"off", "", "31d"} {
		l.doAs("wes", 403, "POST", tableAt("n.t"), set(value))
		l.doAs("wes", 403, "POST", "/v1/default/namespaces/n/tables", creating("new", value))
		l.doAs("wes", 403, "POST", "/v1/default/namespaces", nested("free", value))
	}
	l.doAs("wes", 200, "POST", "/v1/default/namespaces", nested("shorter", "20d"))
	l.doAs("olga", 200, "POST", "/v1/default/namespaces", nested("free", "off"))
	l.doAs("wes", 200, "POST", "/v1/default/namespaces/n/tables", creating("new", "30d"))
	l.doAs("wes", 200, "POST", tableAt("n.new"), remove)
	l.doAs("wes", 200, "POST", tableAt("n.t"), set("20d"))
	l.doAs("wes", 403, "POST", tableAt("n.t"), remove)
	l.doAs("engine", 200, "POST", tableAt("n.t"), set("40d"))
	l.doAs("olga", 200, "POST", tableAt("n.t"), set("off"))
	without := l.now()
	l.doAs("wes", 200, "POST", tableAt("n.t"), remove)
	if problem := l.preview("wes", "n.t", without, "").Steps[0].Problem; problem == nil || !strings.Contains(*problem, "erasure deadline") {
		t.Errorf("a writer's undo may end the deadline: %v", problem)
	}
	l.doAs("olga", 200, "POST", ownPath+"/undo", l.undoOf("n.t", without))
	l.doAs("wes", 200, "POST", tableAt("n.t"), set("90d"))
}

func TestRenameKeepsTheDeadline(t *testing.T) {
	t.Parallel()
	l := newErasingLake(t)
	for name, within := range map[string]string{"free": "off", "longer": "31d", "shorter": "20d"} {
		properties := client.Object{eraseWithin: within, "floeberg.maintenance": "all"}
		l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": []string{name}, "properties": properties})
	}
	for _, to := range []string{"free.t", "longer.t"} {
		l.refused(400, "--property floeberg.erase-within=30d n.t", "POST", "/v1/default/tables/rename", renaming("n.t", to))
	}
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.refused(400, "undrop the table in its own", "POST", ownPath+"/undrop", &management.Undrop{Kind: "table", Path: levels("n.t"), As: levels("free.t")})
	l.do(204, "POST", ownPath+"/undrop", undropOf("n.t"))
	l.rename("n.t", "shorter.t")
	l.do(200, "POST", tableAt("shorter.t"), commitOf(client.SetProperty(eraseWithin, "20d")))
	l.rename("shorter.t", "free.t")
}

func TestUndoAsksBeforeItRestoresDeletes(t *testing.T) {
	t.Parallel()
	drop := func(l *lake, name string) { l.do(204, "DELETE", tableAt(name), nil) }
	snapshot := func(summary client.Object) func(*lake) { return func(l *lake) { l.snapshotWith("n.t", summary) } }
	for name, c := range map[string]struct {
		change   func(*lake)
		restores bool
	}{
		"append":          {func(l *lake) { l.append("n.t", "main") }, false},
		"maintenance":     {snapshot(client.Object{"operation": "replace", "floeberg.maintenance": "compact"}), false},
		"rename":          {func(l *lake) { l.rename("n.t", "n.other") }, false},
		"drop":            {func(l *lake) { drop(l, "n.t") }, false},
		"delete":          {func(l *lake) { l.deleteRows("n.t"); l.append("n.t", "main") }, true},
		"delete and drop": {func(l *lake) { l.deleteRows("n.t"); drop(l, "n.t") }, true},
		"delete in a branch": {func(l *lake) {
			_, updates := l.load("n.t").Append("audit", client.NewSnapshotID())
			updates[0]["snapshot"].(client.Object)["summary"] = client.Object{"operation": "delete"}
			l.do(200, "POST", tableAt("n.t"), commitOf(updates...))
		}, true},
		"append to a branch": {func(l *lake) { l.append("n.t", "audit") }, false},
		"overwrite":          {snapshot(client.Object{"operation": "overwrite"}), true},
		"engine compaction":  {snapshot(client.Object{"operation": "replace"}), true},
		"rebuild":            {func(l *lake) { drop(l, "n.t"); l.create("n.t", "") }, true},
		"dropped rebuild":    {func(l *lake) { drop(l, "n.t"); l.create("n.t", ""); drop(l, "n.t") }, true},
		"swap":               {func(l *lake) { l.create("n.new", ""); l.rename("n.t", "n.old"); l.rename("n.new", "n.t") }, true},
		"replace": {func(l *lake) {
			l.alter("n.t", `{"action":"remove-snapshot-ref","ref-name":"main"}`)
			l.append("n.t", "main")
		}, true},
		"column": {func(l *lake) {
			l.alter("n.t", `{"action":"add-schema","schema":{"type":"struct","fields":[{"id":2,"name":"other","required":false,"type":"long"}]}}`,
				`{"action":"set-current-schema","schema-id":-1}`)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newErasingLake(t)
			l.deleteRows("n.t")
			l.append("n.t", "main")
			l.append("n.t", "audit")
			before := l.now()
			c.change(l)
			if preview := l.preview("admin", "n", before, ""); preview.RestoresDeleted() != c.restores {
				t.Errorf("the preview is %+v", preview.Steps)
			}
			req := l.undoOf("n", before)
			if c.restores {
				req.Partial = true
				l.refused(409, "--restore-deleted", "POST", ownPath+"/undo", req)
				req.RestoreDeleted = true
			}
			l.do(200, "POST", ownPath+"/undo", req)
			if got := l.erasureOf("t"); strings.Contains(got, "taken back the deletes from") != c.restores {
				t.Errorf("the status is %q", got)
			}
		})
	}
}

func TestUndoWithoutADeadlineRestoresDeletes(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	l.append("n.t", "main")
	before := l.now()
	l.deleteRows("n.t")
	l.undo("n", before)
	l.maintainAll("n")
	l.setOn("n", eraseWithin, "30d")
	if got := l.erasureOf("t"); !strings.Contains(got, "taken back the deletes from") {
		t.Errorf("the status is %q", got)
	}
}

func TestUndropNamesTheDeletesThatItTakesBack(t *testing.T) {
	t.Parallel()
	l := newErasingLake(t)
	l.append("n.t", "main")
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.create("n.t", "")
	l.rename("n.t", "n.bad")
	l.do(204, "POST", ownPath+"/undrop", undropOf("n.t"))
	if got := l.erasureOf("t"); !strings.Contains(got, "taken back the deletes from") {
		t.Errorf("the status is %q", got)
	}
}

func TestRollbackNamesTheDeletesThatItTakesBack(t *testing.T) {
	t.Parallel()
	l := newErasingLake(t)
	rollBack := func(to int64) {
		l.alter("n.t", fmt.Sprintf(`{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}`, to))
	}
	l.deleteRows("n.t")
	good := l.append("n.t", "main")
	l.append("n.t", "main")
	rollBack(good)
	if got := l.erasureOf("t"); strings.Contains(got, "taken back") {
		t.Errorf("after the rollback of an append, the status is %q", got)
	}
	l.deleteRows("n.t")
	l.ahead.Add((48 * time.Hour).Milliseconds())
	rollBack(good)
	l.rename("n.t", "n.renamed")
	var from, to string
	_, span, _ := strings.Cut(l.erasureOf("renamed"), "taken back the deletes from ")
	if _, err := fmt.Sscanf(span, "%s to %s", &from, &to); err != nil {
		t.Fatalf("%q: %v", span, err)
	}
	if tomorrow := time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339); from > tomorrow || to < tomorrow {
		t.Errorf("the span is %s", span)
	}
}
