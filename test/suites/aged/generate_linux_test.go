//go:build aged

package aged

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

const (
	teamTables, firstSnapshot = 10, 1
	// userTeam is the team of the user that the benchmark simulates. This team is created first, so its changes are older than those of all
	// other teams.
	userTeam = "team0"

	dbtModels, dbtRuns       = 20, 7 * 24
	streams, streamSnapshots = 5, 7200
	// historyEntryBytes is the size of the history entry for an append that also expires a snapshot.
	historyEntryBytes = 2300
)

// generate grows the catalog in dir. The arguments from and to are the numbers of tables before and after.
func generate(b *testing.B, dir string, from, to int) {
	s := open(b, dir, "--raft-heartbeat-timeout", "3s") // With the default timeout, the load would cause elections.
	if from == 0 {
		check(b, s.send(patch(management+"/maintenance", object{"paused": true}), patch(management+"/history", object{"max_bytes": *historyMB << 20})))
		check(b, s.addTeam(0))
		check(b, s.addSnapshots(userTeam, "table0", 24, true))
	}
	if from == 0 && to > 0 {
		s.addStreams()
		s.fillHistory()
		s.replaceModels()
	}
	first := max(from/teamTables, 1)
	s.each(to/teamTables-first, func(i int) error { return s.addTeam(first + i) })
	s.stop()
}

// addTeam creates a namespace with tables, a grant and a mask.
func (s *site) addTeam(i int) error {
	team := fmt.Sprint("team", i)
	create, manifestLists := newTables(team, "table%d", teamTables)
	// Without its manifest list, a table is unreadable. Maintenance and the status then examine it again and again.
	for _, location := range manifestLists {
		if err := s.put(location, manifesttest.Listing(nil)); err != nil {
			return err
		}
	}
	return s.send(
		client.NamespaceRequest(s.admin, nil, team),
		grant("own", team, team),
		post(warehouseAPI+"/restrictions", object{"type": "mask", "path": []string{team}, "column": "column2", "for": []string{"group:contractors"}}),
		create)
}

func grant(level, group, namespace string) client.Request {
	return post(warehouseAPI+"/grants", object{"level": level, "holder": "group:" + group, "path": []string{namespace}})
}

func identifier(namespace, name string) object {
	return object{"namespace": []string{namespace}, "name": name}
}

// createTables returns a transaction that creates n tables of twelve columns. Each has a snapshot without files.
func createTables(namespace, nameFormat string, n int) client.Request {
	create, _ := newTables(namespace, nameFormat, n)
	return create
}

// newTables is like createTables, but also returns the locations of the snapshots' manifest lists.
func newTables(namespace, nameFormat string, n int) (create client.Request, manifestLists []string) {
	var fields, changes []object
	for id := 1; id <= 12; id++ {
		fields = append(fields, object{"id": id, "name": fmt.Sprint("column", id), "type": "string", "required": false})
	}
	for i := range n {
		name, id := fmt.Sprintf(nameFormat, i), uuid.NewString()
		t := client.Table{Metadata: client.Metadata{Location: bucketURL + "warehouse/" + namespace + "/" + name + "-" + id}}
		snapshot := t.NewSnapshot(firstSnapshot, 0, 1)
		manifestLists = append(manifestLists, snapshot["manifest-list"].(string))
		changes = append(changes, object{"identifier": identifier(namespace, name), "requirements": []object{{"type": "assert-create"}}, "updates": []object{
			{"action": "assign-uuid", "uuid": id},
			{"action": "upgrade-format-version", "format-version": 2},
			{"action": "add-schema", "schema": object{"type": "struct", "schema-id": 0, "fields": fields}},
			{"action": "set-current-schema", "schema-id": -1},
			{"action": "add-spec", "spec": object{"spec-id": 0, "fields": []object{}}},
			{"action": "set-default-spec", "spec-id": -1},
			{"action": "add-sort-order", "sort-order": object{"order-id": 0, "fields": []object{}}},
			{"action": "set-default-sort-order", "sort-order-id": -1},
			{"action": "set-location", "location": t.Metadata.Location},
			{"action": "add-snapshot", "snapshot": snapshot},
			client.SetRef("main", firstSnapshot),
		}})
	}
	return post("/v1/default/transactions/commit", object{"table-changes": changes}), manifestLists
}

// addSnapshots adds n snapshots to a table in one commit, which also contains the given updates. If withFiles is set, each
// snapshot gets its own data file.
func (s *site) addSnapshots(namespace, name string, n int, withFiles bool, updates ...object) error {
	res, err := s.admin.Do(s.b.Context(), client.Get(s.admin.TablePath(namespace, name)+"?snapshots=refs"))
	if err != nil {
		return err
	}
	t, err := res.Table()
	if err != nil {
		return err
	}
	parent := t.Metadata.Current()
	if withFiles && parent == firstSnapshot {
		if err := s.put(t.Metadata.Snapshots[0].ManifestList, manifesttest.Listing(nil)); err != nil {
			return err
		}
	}
	for i := range int64(n) {
		id, sequence := client.NewSnapshotID(), t.Metadata.LastSequenceNumber+1+i
		snapshot := t.NewSnapshot(id, parent, sequence)
		updates, parent = append(updates, object{"action": "add-snapshot", "snapshot": snapshot}), id
		if !withFiles {
			continue
		}
		snapshot["summary"].(object)["operation"] = "overwrite"
		if err := s.writeFiles(res, snapshot); err != nil {
			return err
		}
	}
	return s.send(client.CommitRequest(s.admin, namespace, name, nil, append(updates, client.SetRef("main", parent))))
}

// writeFiles writes the manifest list, the manifest and the data file of a new snapshot of a loaded table.
func (s *site) writeFiles(loaded *client.Response, snapshot object) error {
	var body struct{ Metadata json.RawMessage }
	if err := loaded.Decode(&body); err != nil {
		return err
	}
	t, err := iceberg.ParseTable(body.Metadata)
	if err != nil {
		return err
	}
	layout, err := manifest.NewLayout(t, t.PartitionSpecs()[0])
	if err != nil {
		return err
	}
	id, sequence, data := snapshot["snapshot-id"].(int64), snapshot["sequence-number"].(int64), []byte("never read")
	r, writer := manifest.NewRecord(), layout.NewWriter(false, id, sequence)
	r.Path, r.Format, r.Records, r.Size = fmt.Sprintf("%s/data/%d.parquet", t.Location(), id), "PARQUET", 1000, int64(len(data))
	if err := writer.Add(r); err != nil {
		return err
	}
	entries, listed, err := writer.Finish(fmt.Sprintf("%s/metadata/%d-m0.avro", t.Location(), id))
	if err != nil {
		return err
	}
	list, _, err := manifest.ListOf(manifest.ListHeader{Version: 2, SnapshotID: id, SequenceNumber: sequence}, []manifest.Listed{listed})
	return errors.Join(err, s.put(r.Path, data), s.put(listed.Path, entries), s.put(snapshot["manifest-list"].(string), list))
}

// addStreams creates tables with many snapshots: as many as one commit per minute would add in five days.
func (s *site) addStreams() {
	const perCommit = 900
	check(s.b, s.send(client.NamespaceRequest(s.admin, nil, "streams"), grant("read", userTeam, "streams"), createTables("streams", "table%d", streams)))
	for range streamSnapshots / perCommit {
		s.each(streams, func(i int) error { return s.addSnapshots("streams", fmt.Sprint("table", i), perCommit, false) })
	}
}

// fillHistory fills the history by changing namespace properties. Commits to tables would each write a file, and take much
// longer.
func (s *site) fillHistory() {
	const writers, overheadBytes = 64, 200
	s.each(writers, func(i int) error {
		name := fmt.Sprint("busy", i)
		err := s.send(client.NamespaceRequest(s.admin, nil, name))
		for n := *historyMB << 20 / historyEntryBytes / writers; n > 0 && err == nil; n-- {
			word := rand.Text()
			r := post(s.admin.NamespacePath(name)+"/properties", object{"updates": object{"note": strings.Repeat(word, (historyEntryBytes-overheadBytes)/len(word))}})
			r.Key = client.NoKey
			err = s.send(r)
		}
		return err
	})
}

// replaceModels does what dbt does: it builds a table, swaps it in, and drops the old one with a purge.
func (s *site) replaceModels() {
	rename := func(from, to string) client.Request {
		return post("/v1/default/tables/rename", object{"source": identifier("marts", from), "destination": identifier("marts", to)})
	}
	check(s.b, s.send(client.NamespaceRequest(s.admin, nil, "marts"), createTables("marts", "model%d", dbtModels)))
	for range dbtRuns * *historyMB / 256 {
		check(s.b, s.send(createTables("marts", "model%d__dbt_tmp", dbtModels)))
		s.each(dbtModels, func(i int) error {
			name := fmt.Sprint("model", i)
			return s.send(rename(name, name+"__dbt_backup"), rename(name+"__dbt_tmp", name),
				client.Request{Method: http.MethodDelete, Path: s.admin.TablePath("marts", name+"__dbt_backup") + "?purgeRequested=true"})
		})
	}
}
