// Package hiveserver runs a real Hive metastore.
package hiveserver

import (
	_ "embed"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

//go:embed Metastore.java
var source []byte

// Warehouse is the location below which the metastore places new databases.
const Warehouse = "s3a://lake/hive"

// Options describe a metastore.
type Options struct {
	// Jars is the directory with the metastore's jars. The files hive3.xml and hive4.xml list the jars for Hive 3 and Hive 4. For Hive 2, use
	// PySpark's jars.
	Jars string
	// Java is the path of java. These versions of Hive can't run on Java 25.
	Java string
	// JavaFlags are more flags for the JVM.
	JavaFlags []string
	// WithoutLocks creates the metastore's database without the tables for Hive's locks.
	WithoutLocks bool
	// WithListener adds a plugin that sees each request first, as Hive's authorization plugins do.
	WithListener bool
	// Postgres is the database. The default is Derby in memory.
	Postgres *Postgres
}

// Server is a running metastore.
type Server struct {
	// URL is thrift://127.0.0.1:PORT.
	URL string

	service *process.Service
}

// Start runs a metastore until the test ends.
func Start(t testing.TB, o Options) *Server {
	t.Helper()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "Metastore.java"), source, 0o600); err != nil {
		t.Fatal(err)
	}
	address := port.Address(t)
	_, thriftPort, _ := net.SplitHostPort(address)
	classPath := []string{"--class-path", folder + ":" + o.Jars + "/*"}
	if o.Postgres != nil {
		classPath[1] += ":" + o.Postgres.Jars + "/*"
		o.JavaFlags = append(slices.Clone(o.JavaFlags), "-Dpostgres="+o.Postgres.start(t))
	}
	java := func(args ...string) *exec.Cmd {
		cmd := exec.Command(o.Java, slices.Concat(o.JavaFlags, classPath, args)...)
		cmd.Dir = folder
		return cmd
	}
	if printed, err := java("com.sun.tools.javac.Main", "-proc:none", "Metastore.java").CombinedOutput(); err != nil {
		t.Fatalf("compiling Metastore.java: %v\n%s", err, printed)
	}
	service := process.Serve(t, "the metastore", func(port int) *exec.Cmd {
		return java("-Xmx1g", "--add-opens=java.base/java.net=ALL-UNNAMED", "Metastore", thriftPort, strconv.Itoa(port),
			strconv.FormatBool(!o.WithoutLocks), strconv.FormatBool(o.WithListener))
	}, func(port int) (string, int) {
		return fmt.Sprintf("http://127.0.0.1:%d", port), http.StatusOK
	})
	return &Server{URL: "thrift://" + address, service: service}
}

// Deleted returns the directories that the metastore tried to delete, sorted. Nothing is really deleted, because the
// metastore has no access to the object store.
func (s *Server) Deleted(t testing.TB) []string {
	t.Helper()
	response, err := http.Get("http://" + s.service.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(strings.FieldsSeq(string(text)))
}
