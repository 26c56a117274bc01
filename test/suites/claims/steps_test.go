//go:build integration

package claims

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

type object = client.Object

var (
	names  = []string{"a", "b", "c", "d", "e", "f"}
	schema = json.RawMessage(`{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","required":false,"type":"long"}]}`)
)

// pick returns a random element, or zero if there is none.
func pick[T any](w *world, all ...T) (one T) {
	if len(all) > 0 {
		one = all[w.random.IntN(len(all))]
	}
	return one
}

func (w *world) oneIn(n int) bool { return w.random.IntN(n) == 0 }

func (w *world) live() []*table {
	return filter(w.tables, func(t *table) bool { return t.status == live })
}

// freeName returns an unused table name on which the principal has no restriction, or "" if there is none.
func (w *world) freeName(as string) string {
	return pick(w, filter(names, func(name string) bool {
		return !w.restricts(as, name) && !slices.ContainsFunc(w.live(), func(t *table) bool { return t.name == name })
	})...)
}

// location returns one of the three shared locations. Sometimes it instead returns an existing table's location, that table's data directory, or
// the parent of the shared locations.
func (w *world) location() string {
	if t := pick(w, w.tables...); t != nil && w.oneIn(4) {
		return pick(w, t.Metadata.Location, t.Metadata.Location, t.Metadata.Location+"/data", w.at("s"))
	}
	return w.at(pick(w, "s/x", "s/y", "s/y/z"))
}

// write creates a file with a new name, and records that the table t wrote the file. If t is nil, the file belongs to no table.
func (w *world) write(t *table, format string, body []byte, entries ...string) string {
	w.serial++
	file := strings.Replace(format, "*", fmt.Sprintf("00000000-0000-4000-8000-%012d", w.serial), 1) // An orphan needs a writer's name.
	w.check(os.MkdirAll(local(parent(file)), 0o755))
	w.check(os.WriteFile(local(file), body, 0o644))
	w.stamp(file)
	if w.contents[file] = entries; t != nil {
		t.written[file] = true
	}
	return file
}

func (w *world) writeData(t *table) string {
	w.data = append(w.data, w.write(t, t.Metadata.Location+"/data/*.parquet", []byte("rows")))
	return w.data[len(w.data)-1]
}

// manifests returns the manifests of a table's current snapshot.
func (w *world) manifests(t *table) []string {
	for _, s := range t.Metadata.Snapshots {
		if s.ID == t.Metadata.Current() {
			return w.below(s.ManifestList)
		}
	}
	return nil
}

// snapshot writes a new manifest with the given data files. It also writes a manifest list with that manifest and the manifests in kept.
func (w *world) snapshot(t *table, operation string, kept []string, files ...string) object {
	id, directory := w.serial+1, t.Metadata.Location+"/metadata"
	var entries []manifesttest.Entry
	for _, file := range files {
		entries = append(entries, manifesttest.Entry{Path: file})
	}
	manifests := append(kept, w.write(t, directory+"/*-m0.avro", manifesttest.Manifest(id, entries), files...))
	var listed []manifesttest.File
	for _, m := range manifests {
		info, err := os.Stat(local(m))
		w.check(err)
		listed = append(listed, manifesttest.File{Path: m, Length: info.Size(), Existing: int64(len(w.below(m)) - 1)})
	}
	s := object{
		"snapshot-id": id, "sequence-number": t.Metadata.LastSequenceNumber + 1, "timestamp-ms": w.now().UnixMilli(),
		"manifest-list": w.write(t, directory+"/snap-*.avro", manifesttest.List(id, listed), manifests...),
		"summary":       object{"operation": operation, "total-data-files": fmt.Sprint(len(w.below(manifests...)))},
	}
	if t.Metadata.Current() != 0 {
		s["parent-snapshot-id"] = t.Metadata.Current()
	}
	w.logf("    snapshot %d adds %v", id, files)
	return s
}

func commitOf(requirement, snapshot object, updates ...object) object {
	updates = append(updates, object{"action": "add-snapshot", "snapshot": snapshot}, client.SetRef("main", snapshot["snapshot-id"].(int64)))
	return object{"requirements": []object{requirement}, "updates": updates}
}

func (w *world) commit(t *table, snapshot object, updates ...object) bool {
	t.earlier = t.Table
	w.update(t, w.must(etl, "POST", tablesPath+"/"+t.name, commitOf(client.AssertRef("main", t.Metadata.Current()), snapshot, updates...)))
	return true
}

func (w *world) newTable(name string) *table {
	return &table{number: len(w.tables) + 1, name: name, status: live, written: map[string]bool{}, used: map[string]bool{}}
}

// create makes a table with rows. A staged create writes the rows first, and its commit may come days later.
func (w *world) create(as string, staged bool) bool {
	t, v := w.newTable(w.freeName(as)), result{}
	if t.name == "" {
		return false
	}
	body := object{"name": t.name, "schema": schema, "stage-create": staged}
	if t.generated = as != eve && w.oneIn(3); !t.generated {
		location := w.location()
		body["location"], v = location, w.evaluate(as, []string{location})
	}
	w.logf("    %v at %v", t, body["location"])
	response := w.send(as, "POST", tablesPath, body)
	if !w.accepted(response, v) {
		return false
	}
	if !staged {
		w.tables = append(w.tables, t)
		w.update(t, response)
		return w.append(t)
	}
	t.Table = apitest.Decode[client.Table](w.T, response)
	snapshot := w.snapshot(t, "append", nil, w.writeData(t))
	if w.oneIn(3) {
		maps.Copy(w.staged, t.written)
		w.pass(pick(w, 2*day, 9*day))
		snapshot["timestamp-ms"] = w.now().UnixMilli()
	}
	response = w.send(as, "POST", tablesPath+"/"+t.name, commitOf(object{"type": "assert-create"}, snapshot,
		object{"action": "assign-uuid", "uuid": t.Metadata.UUID}, object{"action": "set-location", "location": t.Metadata.Location},
		object{"action": "add-schema", "schema": schema}, object{"action": "set-current-schema", "schema-id": -1},
		object{"action": "add-spec", "spec": object{"spec-id": 0, "fields": []object{}}}, object{"action": "set-default-spec", "spec-id": -1},
		object{"action": "add-sort-order", "sort-order": object{"order-id": 0, "fields": []object{}}}, object{"action": "set-default-sort-order", "sort-order-id": -1},
	))
	if !w.accepted(response, w.evaluate(as, t.directories())) {
		return false
	}
	w.tables = append(w.tables, t)
	w.update(t, response)
	return true
}

func (w *world) append(t *table) bool {
	return w.commit(t, w.snapshot(t, "append", w.manifests(t), w.writeData(t)))
}

func (w *world) overwrite(t *table) bool {
	kept := filter(w.below(w.manifests(t)...), func(string) bool { return w.oneIn(3) })
	return w.commit(t, w.snapshot(t, "overwrite", nil, append(kept, w.writeData(t))...))
}

func (w *world) failWrite(t *table) bool {
	w.logf("    %s", w.writeData(t))
	return true
}

// addFiles adds one of the given files to t, as the add_files procedure does. It picks a file that t has neither written nor used. The file
// may be an orphan, or be pending deletion.
func (w *world) addFiles(t *table, from []string) bool {
	file := pick(w, filter(from, func(file string) bool { return w.exists[file] && !t.written[file] && !t.used[file] })...)
	if file == "" {
		return false
	}
	return w.commit(t, w.snapshot(t, "append", w.manifests(t), file), client.SetProperty(nameMapping, `[{"field-id":1,"names":["id"]}]`))
}

// share adds one of a table's files to another table.
func (w *world) share(t *table) bool {
	other := pick(w, filter(w.live(), func(o *table) bool { return o != t })...)
	w.logf("    add_files to %v", other)
	return other != nil && w.addFiles(other, filter(w.data, func(file string) bool { return t.written[file] }))
}

func (w *world) addDirectory(as string, t *table) bool {
	directory := pick(w, w.location(), parent(pick(w, w.raw...)))
	if w.restricts(as, t.name) || overlaps(t.directories(), directory) {
		return false
	}
	w.logf("    %s", directory)
	if !w.accepted(w.send(as, "POST", managedPath+"/tables/"+t.name+"/folders", management.AddFolders{Locations: []string{directory}}), w.evaluate(as, []string{directory}, t)) {
		return false
	}
	t.added = append(t.added, directory)
	return true
}

// leave records that a table has left the catalog, and for how long it can be undropped.
func (w *world) leave(t *table, s status, undrop time.Duration) {
	if isHeld := t.registered && s == purged; (t.imported || isHeld) && !t.adopted {
		s = external
	}
	t.status, t.left, t.until, t.dropID = s, w.now(), w.now().Add(undrop-time.Minute), w.newestDrop(t.name)
}

// newestDrop returns the id of the latest drop of a table with the given name. If the history has no such drop, newestDrop returns "".
func (w *world) newestDrop(name string) string {
	list := apitest.Decode[management.DroppedList](w.T, w.must(admin, "GET", warehousePath+"/dropped?page_size=1000", nil)).Dropped
	if d := management.NewestDropped(list, []string{"n", name}); d != nil {
		return d.ID
	}
	return ""
}

// drop drops a table without requesting a purge. If the caller uses Trino's key, the drop simulates Trino's unregister_table procedure. Trino
// requests a purge in every other kind of drop.
func (w *world) drop(as string, t *table, purgeOnDrop bool) bool {
	w.must(admin, "PATCH", warehousePath, object{"properties": object{"floeberg.purge-on-drop": fmt.Sprint(purgeOnDrop)}})
	w.must(as, "DELETE", tablesPath+"/"+t.name, nil)
	switch {
	case as == trino:
		w.leave(t, external, historyAge)
	case purgeOnDrop && !t.registered && !t.mapped():
		w.leave(t, purged, historyAge)
	default:
		w.leave(t, dropped, historyAge)
	}
	return true
}

func (w *world) dropWithPurge(t *table) bool {
	w.must(etl, "DELETE", tablesPath+"/"+t.name+"?purgeRequested=true", nil)
	t.requested = true
	w.leave(t, purged, w.purgeDelay)
	return true
}

// purgeNow purges a live table, or a dropped table that can still be undropped. It sets Force if another catalog may have the table.
func (w *world) purgeNow(t *table) bool {
	if t.status == live && w.newestDrop(t.name) != "" {
		w.drop(etl, t, false) // The name also matches an earlier drop, so get a drop id to purge by.
	}
	t.forced = t.status == external || (t.registered && t.exempt())
	w.must(admin, "POST", warehousePath+"/purge", management.PurgeNow{Path: []string{"n", t.name}, ID: t.dropID, Force: t.forced})
	t.status, t.until, t.requested = purged, time.Time{}, true
	return true
}

// interruptPurge pauses a table's purge between two batches. During the pause, another table adds a file of the table that is being purged.
// Sometimes the node also restarts during the pause.
func (w *world) interruptPurge(t *table) bool {
	resume := make(chan struct{})
	defer close(resume)
	w.resume.Store(&resume)
	w.purgeNow(t)
	w.checkKept()
	took := w.resume.Swap(nil) == nil && w.share(t)
	if w.oneIn(2) {
		w.logf("    restart")
		w.restart()
	}
	return took
}

func (w *world) unregister(t *table) bool {
	w.update(t, w.must(etl, "POST", tablesPath+"/"+t.name+"/unregister", nil))
	w.leave(t, external, 0)
	return true
}

// enter records that a table is in the catalog again.
func (w *world) enter(t *table, name string) {
	t.name, t.status, t.dropID, t.requested, t.forced = name, live, "", false, false
	w.update(t, w.must(admin, "GET", tablesPath+"/"+name, nil))
}

func (w *world) undrop(t *table) bool {
	name := w.freeName(admin)
	w.logf("    as %s", name)
	body := management.Undrop{Kind: "table", Path: []string{"n", t.name}, ID: t.dropID, As: []string{"n", name}}
	if name == "" || !w.accepted(w.send(admin, "POST", warehousePath+"/undrop", body), w.evaluate(admin, t.directories())) {
		return false
	}
	w.enter(t, name)
	return true
}

func (w *world) rename(t *table) bool {
	name := w.freeName(admin)
	if name == "" {
		return false
	}
	w.logf("    to %s", name)
	w.must(admin, "POST", "/v1/default/tables/rename", object{
		"source": object{"namespace": []string{"n"}, "name": t.name}, "destination": object{"namespace": []string{"n"}, "name": name},
	})
	t.name = name
	return true
}

// register registers the last metadata file of t, a table that is no longer in the catalog. If old is not nil, the registration overwrites that
// table.
func (w *world) register(as string, t, old *table, imported bool) bool {
	name := pick(w, t.name, w.freeName(as))
	if old != nil {
		name = old.name
	} else if name == "" || w.restricts(as, name) || slices.ContainsFunc(w.live(), func(o *table) bool { return o.name == name }) {
		return false
	}
	w.logf("    as %s, in place of %v", name, old)
	v := w.evaluate(as, []string{t.Metadata.Location}, old)
	v.may = v.may || !w.keepsFiles(t) || t.requested // A refusal is fine if the table's purge has begun or is held.
	if t.status == purged && t.requested && w.canUndrop(t) {
		v.must = "its purge waits"
	}
	path, body := "/v1/default/namespaces/n/register", object{"name": name, "metadata-location": t.MetadataLocation, "overwrite": old != nil}
	if imported {
		path, body = managedPath+"/register", object{"name": name, "metadata_location": t.MetadataLocation}
	}
	if !w.accepted(w.send(as, "POST", path, body), v) {
		return false
	}
	if old != nil && old != t {
		w.leave(old, dropped, 0)
	}
	t.earlierNames = append(t.earlierNames, t.name)
	w.enter(t, name)
	// A table can inherit the status "imported" or "adopted" from the table that it replaces. Those rules have their own tests, so the model copies
	// the status from the catalog.
	origin := apitest.Decode[management.ImportState](w.T, w.must(admin, "GET", managedPath+"/tables/"+name+"/origin", nil))
	t.registered, t.adopted, t.imported = true, origin.Adopted, imported || !origin.Unmarked && !origin.Adopted
	return true
}

// rollBack overwrites a table with its own metadata file from before its last write.
func (w *world) rollBack(t *table) bool {
	if len(w.missing(&t.earlier)) > 0 {
		return false
	}
	t.Table, t.rolledBack = t.earlier, true
	return w.register(etl, t, t, false)
}

// importNew imports a table that another catalog has just written.
func (w *world) importNew() bool {
	t := w.newTable(w.freeName(admin))
	t.Metadata.Location = pick(w, w.location(), w.at(fmt.Sprint("hive/", t.number)))
	if t.name == "" || w.evaluate(admin, t.directories()).may {
		return false
	}
	s := w.snapshot(t, "append", nil, w.writeData(t))
	metadata, err := json.Marshal(object{
		"format-version": 2, "table-uuid": uuid.NewString(), "location": t.Metadata.Location, "last-sequence-number": 1, "last-updated-ms": s["timestamp-ms"],
		"last-column-id": 1, "current-schema-id": 0, "schemas": []any{schema}, "current-snapshot-id": s["snapshot-id"], "snapshots": []object{s},
		"default-spec-id": 0, "partition-specs": []object{{"spec-id": 0, "fields": []object{}}}, "last-partition-id": 999,
		"default-sort-order-id": 0, "sort-orders": []object{{"order-id": 0, "fields": []object{}}},
	})
	w.check(err)
	file := w.write(t, t.Metadata.Location+"/metadata/00001-*.metadata.json", metadata)
	w.logf("    %v from %s", t, file)
	w.must(admin, "POST", managedPath+"/register", management.RegisterTable{Name: t.name, MetadataLocation: file})
	w.tables, t.registered, t.imported = append(w.tables, t), true, true
	w.enter(t, t.name)
	return true
}

func (w *world) adopt(t *table) bool {
	w.must(admin, "POST", managedPath+"/tables/"+t.name+"/adopt", object{})
	t.adopted = true
	return true
}

func (w *world) maintain(t *table) bool {
	path := managedPath + "/tables/" + t.name + "/maintain"
	// Force skips all safety checks, except the check that protects other tables' files.
	body := management.MaintainTable{Only: []string{"expire", "orphans"}, Force: w.oneIn(2)}
	task := apitest.Decode[management.Task](w.T, w.must(admin, "POST", path, body))
	w.checkKept()
	for _, r := range apitest.Decode[management.Task](w.T, w.must(admin, "GET", path+"/"+task.ID, nil)).Results {
		if w.logf("    force=%t %s %s: %.150s", body.Force, r.Name, r.Outcome, strings.ReplaceAll(r.Message, w.at(""), "")); r.Outcome == "failed" {
			w.T.Fatal(r.Message)
		}
	}
	return true
}

// mask toggles a column mask that applies to eve. The mask belongs to the table's name. If the mask exists, the function drops it. Otherwise
// the function creates it.
func (w *world) mask(t *table) bool {
	path, body := warehousePath+"/restrictions", management.ChangeRestriction{Type: "mask", Kind: "table", Path: []string{"n", t.name}, Column: "id", For: []string{"key:" + eve}}
	if w.masked[t.name] {
		path, body.For = path+"/drop", nil
	}
	w.must(admin, "POST", path, body)
	w.masked[t.name] = !w.masked[t.name]
	w.logf("    masked: %t", w.masked[t.name])
	return true
}

// forbid adds or removes a policy that forbids eve to load the table t. The policy refers to the name, so it also covers a later table with
// the same name.
func (w *world) forbid(t *table) bool {
	w.forbidden[t.name] = !w.forbidden[t.name]
	w.logf("    forbidden: %t", w.forbidden[t.name])
	text := ""
	for _, name := range filter(keys(w.forbidden), func(name string) bool { return w.forbidden[name] }) {
		text += fmt.Sprintf(`@id(%q) forbid (principal == Floeberg::User::"id-eve", action == Floeberg::Action::"LoadTable", resource == Floeberg::Table::"default/n/%[1]s");`, name)
	}
	w.must(admin, "PUT", "/management/v1/policies?warehouse=default", management.PutPolicies{Text: text})
	return true
}

func (w *world) pass(d time.Duration) bool {
	w.logf("    %v pass", d)
	w.skipped.Add(int64(d))
	w.checkKept()
	return true
}

// drain advances the time past all purge delays, and checks the purges. It advances several times, because a purge may
// have to wait for another purge, and then for its own retry.
func (w *world) drain() bool {
	for range 4 {
		w.pass(9 * day)
	}
	for _, task := range apitest.Decode[management.TaskList](w.T, w.must(admin, "GET", "/management/v1/tasks?status=waiting", nil)).Tasks {
		if task.LastError != nil && !slices.ContainsFunc(w.tables, func(t *table) bool { return t.name == task.Name && w.blocked(t) }) {
			w.T.Fatalf("the %s of %s fails: %s", task.Kind, task.Name, *task.LastError)
		}
	}
	w.checkPurged()
	return true
}

func (w *world) restart() bool {
	w.stop()
	w.start()
	return true
}

// reclaim checks the list of reclaimable tables, and then purges tables from the list, as "floeberg reclaim" does. It picks each table with a
// probability of 1/oneIn.
func (w *world) reclaim(oneIn int) (purgedAny bool) {
	list := apitest.Decode[management.ReclaimableList](w.T, w.must(admin, "GET", warehousePath+"/reclaimable?page_size=1000", nil)).Tables
	for _, t := range filter(w.tables, func(t *table) bool { return t.status == dropped }) {
		i := slices.IndexFunc(list, func(r management.Reclaimable) bool {
			return r.Path[1] == t.name && r.DroppedAt.Sub(t.left).Abs() < time.Second
		})
		if i < 0 || (list[i].Exempt != "") != t.exempt() {
			w.T.Fatalf("%v, with exempt=%t, is not among the reclaimable tables %+v", t, t.exempt(), list)
		}
		if !t.exempt() && w.oneIn(oneIn) {
			w.logf("    %v", t)
			w.must(admin, "POST", warehousePath+"/purge", management.PurgeNow{Path: list[i].Path, ID: list[i].ID})
			t.status, t.until, t.requested, purgedAny = purged, time.Time{}, true, true
		}
		list = slices.Delete(list, i, i+1)
	}
	list = slices.DeleteFunc(list, func(r management.Reclaimable) bool { return r.By.Name == trino && r.Exempt != "" && r.NeedsForce })
	if len(list) > 0 {
		w.T.Fatalf("these tables must not be reclaimable: %+v", list)
	}
	return purgedAny
}
