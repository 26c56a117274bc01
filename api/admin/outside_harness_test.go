package admin_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// foreign is a table of another catalog. Its paths are relative to the root of the warehouse, unless they have a scheme.
type foreign struct {
	teams
	location, uuid string
	snapshots      []client.Object
	// manifests is the folder for new manifests.
	manifests string
}

func (m teams) foreignAt(location string) *foreign {
	return &foreign{teams: m, location: location, uuid: uuid.NewString(), manifests: location + "/metadata"}
}

func (m teams) at(path string) string {
	if strings.Contains(path, "://") {
		return path
	}
	return m.Root + "/default/" + path
}

func (m teams) put(path string, body []byte) string {
	m.t.Helper()
	if err := m.Store.Put(m.t.Context(), m.at(path), body); err != nil {
		m.t.Fatal(err)
	}
	return m.at(path)
}

// commit adds a snapshot that has exactly some data files.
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
		f.t.Fatal(err)
	}
	return f.put(fmt.Sprintf("%s/metadata/%05d-%s.metadata.json", f.location, n, uuid.NewString()), doc)
}

// managed returns the management path of a namespace, or of something in it.
func managed(namespace, more string) string {
	return warehouses + "/default/namespaces/" + namespace + more
}

func previewOf(as, namespace, name, file string, overwrite bool) apitest.Ask {
	query := url.Values{"name": {name}, "metadata_location": {file}, "overwrite": {fmt.Sprint(overwrite)}}
	return apitest.Ask{Method: "GET", As: as, Path: managed(namespace, "/register?"+query.Encode())}
}

func (m teams) preview(as, namespace, file string) management.RegisterPreview {
	m.t.Helper()
	return apitest.Decode[management.RegisterPreview](m.t, previewOf(as, namespace, "orders", file, false).Want(m.t, m.h, 200))
}

// registerOrders registers sales.orders with some folders.
func (m teams) registerOrders(status int, file string, folders ...string) {
	m.t.Helper()
	body := management.RegisterTable{Name: "orders", MetadataLocation: file}
	for _, folder := range folders {
		body.AddFolders = append(body.AddFolders, m.at(folder))
	}
	m.want(status, "", "POST", managed("sales", "/register"), body)
}

// wantOutside compares folders with lines of their path, their number of files, and a part of their obstacle if they have one.
func (m teams) wantOutside(got management.OutsideFiles, want ...string) {
	m.t.Helper()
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
		m.t.Error(diff)
	}
}

// wantAdded compares the added folders of a table in sales.
func (m teams) wantAdded(table string, want ...string) {
	m.t.Helper()
	var got []string
	for _, f := range apitest.Decode[management.Folders](m.t, apitest.Ask{Method: "GET", Path: managed("sales", "/tables/"+table+"/folders")}.Want(m.t, m.h, 200)).Folders {
		if f.Added && !f.Shared {
			got = append(got, strings.TrimPrefix(f.Location, m.at("")))
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		m.t.Error(diff)
	}
}

func numbered(format string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprintf(format, i))
	}
	return paths
}
