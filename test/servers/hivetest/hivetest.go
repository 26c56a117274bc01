// Package hivetest is a Hive metastore in the test's process. It behaves like Hive 3.1 in all calls that the importer makes. The package hiveserver
// starts real metastores.
package hivetest

import (
	"bufio"
	"cmp"
	"maps"
	"net"
	"path"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// Database is a database. Its name has the prefix "@CATALOG#" if it is not in the default catalog.
type Database struct {
	Name, Comment, Location string
	Properties              map[string]string
}

// Table is a table or a view.
type Table struct {
	Database, Name, Owner string
	// Type defaults to EXTERNAL_TABLE.
	Type               string
	Location, ViewText string
	Parameters         map[string]string
}

// Iceberg returns the metastore entry that Spark would create for an Iceberg table.
func Iceberg(database, name, metadataFile string) Table {
	folder, _ := path.Split(metadataFile)
	folder, _ = path.Split(folder[:max(len(folder)-1, 0)])
	return Table{
		Database: database, Name: name, Owner: "spark", Location: folder[:max(len(folder)-1, 0)],
		Parameters: map[string]string{"EXTERNAL": "TRUE", "table_type": "ICEBERG", "metadata_location": metadataFile},
	}
}

// Metastore is a running metastore.
type Metastore struct {
	// URL is thrift://HOST:PORT.
	URL string
	// Stop closes the port and all connections. The end of the test does that too.
	Stop func()

	mu        sync.Mutex
	databases map[string]Database
	tables    map[string]map[string]thrift.Struct
	locks     []Lock
	lastLock  int64
	settings  Settings
	before    func(method string)
}

// Settings select the behaviors in which real metastores differ.
type Settings struct {
	// Compares makes the metastore honor expected_parameter_key, which turns a change into a compare-and-swap. Hive 2.3.10 and 4 do that.
	Compares bool
	// ComparisonError, if set, is returned for every change that specifies expected_parameter_key.
	ComparisonError string
	// These fields list Thrift methods. The methods in Unknown don't exist. The methods in Failing return an internal error. The methods in
	// NoResponse take effect, and then close the connection without a response.
	Unknown, Failing, NoResponse []string
}

// Start starts an empty metastore on loopback.
func Start(t testing.TB) *Metastore {
	t.Helper()
	listener, err := net.Listen("tcp", port.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	m := &Metastore{URL: "thrift://" + listener.Addr().String(), databases: map[string]Database{}, tables: map[string]map[string]thrift.Struct{}}
	var connections []net.Conn
	accepting := make(chan struct{})
	go func() {
		defer close(accepting)
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			connections = append(connections, conn)
			go m.serve(conn)
		}
	}()
	m.Stop = func() {
		listener.Close()
		<-accepting
		for _, conn := range connections {
			conn.Close()
		}
	}
	t.Cleanup(m.Stop)
	return m
}

func (m *Metastore) serve(conn net.Conn) {
	defer conn.Close()
	for reader := bufio.NewReader(conn); ; {
		call, err := thrift.Read(reader)
		if err != nil {
			return
		}
		m.mu.Lock()
		before := m.before
		m.mu.Unlock()
		if before != nil {
			before(call.Method)
		}
		response, ok := m.respond(call)
		if !ok {
			return
		}
		if _, err := conn.Write(response.Encode()); err != nil {
			return
		}
	}
}

// Before sets a function that runs before each call is served. The function f may call the methods of the Metastore.
func (m *Metastore) Before(f func(method string)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.before = f
}

// Set replaces the settings.
func (m *Metastore) Set(s Settings) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.settings = s
}

// PutDatabase adds or replaces a database.
func (m *Metastore) PutDatabase(d Database) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.databases[d.Name] = d
}

// PutTable adds or replaces a table, and adds its database if that is missing.
func (m *Metastore) PutTable(t Table) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.databases[t.Database]; !ok {
		m.databases[t.Database] = Database{Name: t.Database}
	}
	if m.tables[t.Database] == nil {
		m.tables[t.Database] = map[string]thrift.Struct{}
	}
	// Field 90 simulates the unknown fields that later Hive versions add.
	storage := thrift.Struct{90: thrift.I32(1)}
	if t.Location != "" {
		storage[2] = thrift.Text(t.Location)
	}
	_, database := splitCatalog(t.Database)
	m.tables[t.Database][t.Name] = thrift.Struct{
		1: thrift.Text(t.Name), 2: thrift.Text(database), 3: thrift.Text(t.Owner), 7: storage.Value(), 9: thrift.Map(t.Parameters),
		10: thrift.Text(t.ViewText), 12: thrift.Text(cmp.Or(t.Type, "EXTERNAL_TABLE")), 90: thrift.Texts([]string{"later"}),
	}
}

// Table returns a table as it is stored.
func (m *Metastore) Table(database, name string) (Table, bool) {
	f := m.Entry(database, name)
	return Table{
		Database: database, Name: name, Owner: f[3].Text(), Type: f[12].Text(),
		Location: f[7].Struct()[2].Text(), ViewText: f[10].Text(), Parameters: f[9].Map(),
	}, f != nil
}

// Entry returns all fields of a table, or nil.
func (m *Metastore) Entry(database, name string) thrift.Struct {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.tables[database][name])
}

// DropTable removes a table.
func (m *Metastore) DropTable(database, name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.tables[database], name)
}
