package tables_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

type fixture struct{ admintest.Fixture }

func newFixture(t *testing.T) fixture {
	t.Helper()
	return fixture{admintest.NewTeams(t)}
}

// foreign is a table of another catalog. A path without a scheme is relative to the root of the warehouse.
type foreign struct {
	fixture
	location, uuid string
	snapshots      []client.Object
	// manifests is the directory for new manifests.
	manifests string
}

func (m fixture) foreignAt(location string) *foreign {
	return &foreign{fixture: m, location: location, uuid: uuid.NewString(), manifests: location + "/metadata"}
}

func (m fixture) at(path string) string {
	if strings.Contains(path, "://") {
		return path
	}
	return m.Root + "/default/" + path
}

func (m fixture) put(path string, body []byte) string {
	m.T.Helper()
	if err := m.Store.Put(m.T.Context(), m.at(path), body); err != nil {
		m.T.Fatal(err)
	}
	return m.at(path)
}

// commit adds a snapshot that has exactly the given data files.
func (f *foreign) commit(operation string, files ...string) *foreign {
	id := int64(len(f.snapshots) + 1)
	var entries []manifesttest.Entry
	for _, file := range files {
		entries = append(entries, manifesttest.Entry{Path: f.at(file)})
	}
	manifest := f.put(fmt.Sprintf("%s/%d-m0.avro", f.manifests, id), manifesttest.Manifest(id, entries))
	list := f.put(fmt.Sprintf("%s/metadata/snap-%d.avro", f.location, id), manifesttest.List(id, []manifesttest.File{{Path: manifest}}))
	s := client.Object{"snapshot-id": id, "sequence-number": id, "timestamp-ms": id, "manifest-list": list, "summary": client.Object{"operation": operation}}
	if id > 1 {
		s["parent-snapshot-id"] = id - 1
	}
	f.snapshots = append(f.snapshots, s)
	return f
}

// save writes a new metadata file, and returns its location.
func (f *foreign) save() string {
	n := len(f.snapshots)
	doc, err := json.Marshal(client.Object{
		"format-version": 2, "table-uuid": f.uuid, "location": f.at(f.location), "last-sequence-number": n, "last-updated-ms": n, "last-column-id": 1,
		"current-schema-id": 0, "schemas": json.RawMessage(`[{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"x","type":"long","required":false}]}]`),
		"default-spec-id": 0, "partition-specs": json.RawMessage(`[{"spec-id":0,"fields":[]}]`), "last-partition-id": 999,
		"default-sort-order-id": 0, "sort-orders": json.RawMessage(`[{"order-id":0,"fields":[]}]`), "current-snapshot-id": n, "snapshots": f.snapshots,
	})
	if err != nil {
		f.T.Fatal(err)
	}
	return f.put(fmt.Sprintf("%s/metadata/%05d-%s.metadata.json", f.location, n, uuid.NewString()), doc)
}

// managed returns the management path of a namespace, or of something in it.
func managed(namespace, more string) string {
	return admintest.WarehousesPath + "/default/namespaces/" + namespace + more
}

func previewOf(as, namespace, name, file string, overwrite bool) apitest.Ask {
	query := url.Values{"name": {name}, "metadata_location": {file}, "overwrite": {fmt.Sprint(overwrite)}}
	return apitest.Ask{Method: "GET", As: as, Path: managed(namespace, "/register?"+query.Encode())}
}

func (m fixture) preview(as, namespace, file string) management.RegisterPreview {
	m.T.Helper()
	return apitest.Decode[management.RegisterPreview](m.T, previewOf(as, namespace, "orders", file, false).Want(m.T, m.Node, 200))
}

// registerOrders registers sales.orders, and adds the given directories to it.
func (m fixture) registerOrders(status int, file string, folders ...string) {
	m.T.Helper()
	body := management.RegisterTable{Name: "orders", MetadataLocation: file}
	for _, folder := range folders {
		body.AddFolders = append(body.AddFolders, m.at(folder))
	}
	m.Want(status, "", "POST", managed("sales", "/register"), body)
}

// wantOutside checks the reported directories outside the table. Each element of want has the form "PATH FILE-COUNT". For a directory with
// an Obstacle, the form is "PATH FILE-COUNT TEXT", where TEXT is a substring of the Obstacle.
func (m fixture) wantOutside(got management.OutsideFiles, want ...string) {
	m.T.Helper()
	var lines []string
	for i, f := range got.OutsideFolders {
		line := fmt.Sprint(strings.TrimPrefix(f.Location, m.at("")), " ", f.Files)
		if f.Obstacle != "" {
			blocker := f.Obstacle
			if i < len(want) {
				if part, ok := strings.CutPrefix(want[i], line+" "); ok && strings.Contains(blocker, part) {
					blocker = part
				}
			}
			line += " " + blocker
		}
		lines = append(lines, line)
	}
	if diff := cmp.Diff(want, lines); diff != "" {
		m.T.Error(diff)
	}
}

// wantAdded checks the directories that were added to a table in the namespace sales. It ignores directories that are shared with other
// tables. The remaining directories must equal want.
func (m fixture) wantAdded(table string, want ...string) {
	m.T.Helper()
	var got []string
	w := apitest.Ask{Method: "GET", Path: managed("sales", "/tables/"+table+"/folders")}.Want(m.T, m.Node, 200)
	for _, f := range apitest.Decode[management.Folders](m.T, w).Folders {
		if f.Added && !f.Shared {
			got = append(got, strings.TrimPrefix(f.Location, m.at("")))
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		m.T.Error(diff)
	}
}

func numbered(format string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprintf(format, i))
	}
	return paths
}
