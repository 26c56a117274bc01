package importer_test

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
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// fixture has three parts: a directory with tables that were written without floeberg, a Hive metastore that lists these tables, and a node.
// The node's warehouse allows tables in that directory.
type fixture struct {
	*clitest.Node
	t         *testing.T
	dir       string
	metastore *hivetest.Metastore
	// from has the arguments that name the source of an import. The default is the metastore.
	from []string
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "hive")
	metastore := hivetest.Start(t)
	return &fixture{clitest.StartNode(t, "allow-locations", "file://"+dir), t, dir, metastore, []string{metastore.URL}}
}

// sourceTable is a table in the metastore's database "sales".
type sourceTable struct {
	fixture            *fixture
	name, folder, uuid string
	file               string
	version            int
	properties         map[string]string
	dataFiles          []manifesttest.Entry
	log                []map[string]any
}

// write creates a file, and returns its location.
func (f *fixture) write(path string, content []byte) string {
	f.t.Helper()
	err := os.MkdirAll(filepath.Dir(path), 0o700)
	if err == nil {
		err = os.WriteFile(path, content, 0o600)
	}
	if err != nil {
		f.t.Error(err)
	}
	return "file://" + path
}

// table creates a table with one data file in the usual directory.
func (f *fixture) table(name string) *sourceTable { return f.tableIn(name, f.dir+"/sales.db/"+name) }

func (f *fixture) tableIn(name, folder string) *sourceTable {
	table := &sourceTable{fixture: f, name: name, folder: folder, uuid: uuid.NewString(), properties: map[string]string{}}
	return table.append(folder + "/data")
}

// append commits a data file in the given directory, through the metastore. The table's metadata log keeps two entries.
func (s *sourceTable) append(folder string) *sourceTable {
	const longAgo = 1700000000000
	if s.file != "" {
		s.log = append(s.log[max(len(s.log)-1, 0):], map[string]any{"metadata-file": s.file, "timestamp-ms": longAgo + s.version})
	}
	s.version++
	f, id, prefix := s.fixture, int64(s.version), fmt.Sprintf("%s/metadata/%05d-%s", s.folder, s.version, uuid.NewString())
	s.dataFiles = append(s.dataFiles, manifesttest.Entry{Path: fmt.Sprintf("file://%s/%d.parquet", folder, id)})
	manifest := manifesttest.Manifest(id, s.dataFiles)
	list := manifesttest.List(id, []manifesttest.File{{Path: f.write(prefix+"-m0.avro", manifest), Length: int64(len(manifest))}})
	more, err := json.Marshal(map[string]any{"properties": s.properties, "metadata-log": append([]map[string]any{}, s.log...)})
	if err != nil {
		f.t.Error(err)
	}
	s.file = f.write(prefix+".metadata.json", fmt.Appendf(nil, `{"format-version":2,"table-uuid":%q,"location":%q,"last-sequence-number":%d,"last-updated-ms":%d,
		"last-column-id":1,"current-schema-id":0,"schemas":[{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","type":"long","required":true}]}],
		"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,
		"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],
		"current-snapshot-id":%[3]d,"refs":{"main":{"type":"branch","snapshot-id":%[3]d}},
		"snapshots":[{"snapshot-id":%[3]d,"sequence-number":%[3]d,"timestamp-ms":%[4]d,"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}],%s`,
		s.uuid, "file://"+s.folder, id, longAgo+id, f.write(prefix+"-list.avro", list), more[1:]))
	f.metastore.PutTable(hivetest.Iceberg("sales", s.name, s.file))
	return s
}

func (s *sourceTable) commit() { s.append(s.folder + "/data") }

// commitHere changes the table through the node.
func (s *sourceTable) commitHere() {
	s.fixture.Post(s.fixture.t, "/v1/default/namespaces/sales/tables/"+s.name,
		`{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"`+uuid.NewString()+`"}}]}`)
}

// fileHere returns the table's metadata file in the warehouse, or "".
func (s *sourceTable) fileHere() string {
	var doc client.Document[struct{}]
	_, response := clitest.Request(s.fixture.t, clitest.AdminKey, "GET", s.fixture.URL+"/v1/default/namespaces/sales/tables/"+s.name, "")
	if err := json.Unmarshal([]byte(response), &doc); err != nil {
		s.fixture.t.Error(err)
	}
	return doc.MetadataLocation
}

// isFenced reports whether clients of the metastore no longer get the table's last metadata file.
func (s *sourceTable) isFenced() bool {
	entry, _ := s.fixture.metastore.Table("sales", s.name)
	return entry.Parameters["metadata_location"] != s.file
}

// wantMoved asserts that the table has moved: it is fenced in the metastore, and the warehouse has its last commit. If
// moved is false, it asserts only that the table is not fenced.
func (s *sourceTable) wantMoved(moved bool) {
	s.fixture.t.Helper()
	lacksCommit := moved && s.fileHere() != s.file
	if s.isFenced() != moved || lacksCommit {
		s.fixture.t.Errorf("%s: fenced %v, with the file %q here; want moved %v with %s", s.name, s.isFenced(), s.fileHere(), moved, s.file)
	}
}

// wantAdopted asserts that the table is adopted for maintenance or, if adopted is false, that it is not.
func (s *sourceTable) wantAdopted(adopted bool) {
	s.fixture.t.Helper()
	_, response := clitest.Request(s.fixture.t, clitest.AdminKey, "POST",
		s.fixture.URL+"/management/v1/warehouses/default/namespaces/sales/tables/"+s.name+"/adopt", `{"dry_run":true}`)
	if !strings.Contains(response, fmt.Sprintf(`"needed":%v`, !adopted)) {
		s.fixture.t.Errorf("%s: want adopted %v: %s", s.name, adopted, response)
	}
}

// importResults maps the name of each table or view to its expected status. A part of the reason may follow after a colon.
type importResults map[string]string

// want runs an import, and checks the import's exit code and the result for each item.
func (f *fixture) want(want importResults, args ...string) (importer.ImportInfo, string) {
	f.t.Helper()
	args = append(args, f.from...)
	code, stdout, stderr := clitest.Command(f.t, append([]string{"import", "--output", "json", "--addr", f.URL, "--key", clitest.AdminKey}, args...)...)
	if stdout == "" {
		f.t.Fatalf("exit code %d: %s", code, stderr)
	}
	info, got, wantCode := parseImport(f.t, stdout), importResults{}, clitest.ExitDone
	for _, it := range info.Items {
		got[it.Name] = fmt.Sprintf("%s: %s", it.Status, it.Reason)
		if status, part, _ := strings.Cut(want[it.Name], ": "); status == string(it.Status) && strings.Contains(it.Reason, part) {
			got[it.Name] = want[it.Name]
		}
		if it.Status == "skipped" || it.Status == "unreadable" {
			wantCode = clitest.ExitFailed
		}
	}
	if diff := cmp.Diff(want, got); diff != "" || code != wantCode {
		f.t.Errorf("%v: exit code %d, %s\n%s", args, code, clitest.LastLine(stderr), diff)
	}
	return info, stderr
}
