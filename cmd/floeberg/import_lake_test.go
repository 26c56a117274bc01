package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/importer"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// lake is a folder with tables that other writers have made, a metastore for them, and a node that includes the folder.
type lake struct {
	*served
	t         *testing.T
	dir       string
	metastore *hivetest.Metastore
	// from are the arguments for the source of an import. Default the metastore.
	from []string
}

func newLake(t *testing.T) *lake {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "hive")
	metastore := hivetest.Start(t)
	return &lake{serveInProcess(t, "allow-locations", "file://"+dir), t, dir, metastore, []string{metastore.URL}}
}

// lakeTable is a table in the database "sales".
type lakeTable struct {
	lake               *lake
	name, folder, uuid string
	file               string
	version            int
	properties         map[string]string
	dataFiles          []manifesttest.Entry
	log                []map[string]any
}

// write creates a file, and returns its location.
func (l *lake) write(path string, content []byte) string {
	l.t.Helper()
	err := os.MkdirAll(filepath.Dir(path), 0o700)
	if err == nil {
		err = os.WriteFile(path, content, 0o600)
	}
	if err != nil {
		l.t.Error(err)
	}
	return "file://" + path
}

// table creates a table with one data file in the usual folder.
func (l *lake) table(name string) *lakeTable { return l.tableIn(name, l.dir+"/sales.db/"+name) }

func (l *lake) tableIn(name, folder string) *lakeTable {
	table := &lakeTable{lake: l, name: name, folder: folder, uuid: uuid.NewString(), properties: map[string]string{}}
	return table.append(folder + "/data")
}

// append commits a data file in a folder. The metadata log keeps two files.
func (s *lakeTable) append(folder string) *lakeTable {
	const longAgo = 1700000000000
	if s.file != "" {
		s.log = append(s.log[max(len(s.log)-1, 0):], map[string]any{"metadata-file": s.file, "timestamp-ms": longAgo + s.version})
	}
	s.version++
	l, id, prefix := s.lake, int64(s.version), fmt.Sprintf("%s/metadata/%05d-%s", s.folder, s.version, uuid.NewString())
	s.dataFiles = append(s.dataFiles, manifesttest.Entry{Path: fmt.Sprintf("file://%s/%d.parquet", folder, id)})
	manifest := manifesttest.Manifest(id, s.dataFiles)
	list := manifesttest.List(id, []manifesttest.File{{Path: l.write(prefix+"-m0.avro", manifest), Length: int64(len(manifest))}})
	more, err := json.Marshal(map[string]any{"properties": s.properties, "metadata-log": append([]map[string]any{}, s.log...)})
	if err != nil {
		l.t.Error(err)
	}
	s.file = l.write(prefix+".metadata.json", fmt.Appendf(nil, `{"format-version":2,"table-uuid":%q,"location":%q,"last-sequence-number":%d,"last-updated-ms":%d,
		"last-column-id":1,"current-schema-id":0,"schemas":[{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","type":"long","required":true}]}],
		"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],
		"current-snapshot-id":%[3]d,"refs":{"main":{"type":"branch","snapshot-id":%[3]d}},
		"snapshots":[{"snapshot-id":%[3]d,"sequence-number":%[3]d,"timestamp-ms":%[4]d,"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}],%s`,
		s.uuid, "file://"+s.folder, id, longAgo+id, l.write(prefix+"-list.avro", list), more[1:]))
	l.metastore.PutTable(hivetest.Iceberg("sales", s.name, s.file))
	return s
}

func (s *lakeTable) commit() { s.append(s.folder + "/data") }

// commitHere changes the table through the node.
func (s *lakeTable) commitHere() {
	s.lake.post(s.lake.t, "/v1/default/namespaces/sales/tables/"+s.name, `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"`+uuid.NewString()+`"}}]}`)
}

// fileHere returns the table's metadata file in the warehouse, or "".
func (s *lakeTable) fileHere() string {
	var doc client.Document[struct{}]
	_, response := request(s.lake.t, testKey, "GET", s.lake.url+"/v1/default/namespaces/sales/tables/"+s.name, "")
	if err := json.Unmarshal([]byte(response), &doc); err != nil {
		s.lake.t.Error(err)
	}
	return doc.MetadataLocation
}

// isFenced reports whether clients of the metastore no longer get the table's last metadata file.
func (s *lakeTable) isFenced() bool {
	entry, _ := s.lake.metastore.Table("sales", s.name)
	return entry.Parameters["metadata_location"] != s.file
}

// wantMoved checks whether the table is fenced, and then here with its last commit.
func (s *lakeTable) wantMoved(moved bool) {
	s.lake.t.Helper()
	if s.isFenced() != moved || moved && s.fileHere() != s.file {
		s.lake.t.Errorf("%s: fenced %v, with the file %q here; want moved %v with %s", s.name, s.isFenced(), s.fileHere(), moved, s.file)
	}
}

// wantAdopted checks whether maintenance may work on the table.
func (s *lakeTable) wantAdopted(adopted bool) {
	s.lake.t.Helper()
	_, response := request(s.lake.t, testKey, "POST", s.lake.url+"/management/v1/warehouses/default/namespaces/sales/tables/"+s.name+"/adopt", `{"dry_run":true}`)
	if !strings.Contains(response, fmt.Sprintf(`"needed":%v`, !adopted)) {
		s.lake.t.Errorf("%s: want adopted %v: %s", s.name, adopted, response)
	}
}

// importResults are the statuses of an import by name. A part of the reason may follow after a colon.
type importResults map[string]string

// want runs an import, and checks its results and its exit code.
func (l *lake) want(want importResults, args ...string) (importer.ImportInfo, string) {
	l.t.Helper()
	args = append(args, l.from...)
	code, stdout, stderr := command(l.t, append([]string{"import", "--output", "json", "--addr", l.url, "--key", testKey}, args...)...)
	if stdout == "" {
		l.t.Fatalf("exit code %d: %s", code, stderr)
	}
	info, got, wantCode := parseImport(l.t, stdout), importResults{}, exitDone
	for _, it := range info.Items {
		got[it.Name] = fmt.Sprintf("%s: %s", it.Status, it.Reason)
		if status, part, _ := strings.Cut(want[it.Name], ": "); status == string(it.Status) && strings.Contains(it.Reason, part) {
			got[it.Name] = want[it.Name]
		}
		if it.Status == "skipped" || it.Status == "unreadable" {
			wantCode = exitFailed
		}
	}
	if diff := cmp.Diff(want, got); diff != "" || code != wantCode {
		l.t.Errorf("%v: exit code %d, %s\n%s", args, code, lastLine(stderr), diff)
	}
	return info, stderr
}

// emptyManifestList writes a manifest list into the folder of the table at a path, and returns its location.
func (n *served) emptyManifestList(t *testing.T, path string) string {
	t.Helper()
	var doc client.Document[struct{ Location string }]
	_, response := request(t, n.ownKey(), "GET", n.url+path, "")
	err := json.Unmarshal([]byte(response), &doc)
	file := doc.Metadata.Location + "/metadata/empty.avro"
	if err == nil {
		err = os.WriteFile(usertext.Path(file), manifesttest.List(1, nil), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}
