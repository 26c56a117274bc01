//go:build engines

package conformance_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// reference is Iceberg's own REST catalog server, which clients are developed against. It runs with an in-memory database and a warehouse in a
// local directory.
type reference struct {
	URL string
	// Warehouse is the file:// location of its tables.
	Warehouse string
}

// startReference runs the server until the test ends.
func startReference(t *testing.T) *reference {
	t.Helper()
	jars := tool(t, "maven.sh", "rck/pom.xml")
	number, err := port.Take()
	if err != nil {
		t.Fatal(err)
	}
	r := &reference{URL: fmt.Sprintf("http://127.0.0.1:%d", number), Warehouse: "file://" + t.TempDir()}
	var printed output.Buffer
	server := exec.Command(tool(t, "java.sh"), javaFlags("-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
		"-cp", jars+"/*", "org.apache.iceberg.rest.RESTCatalogServer")...)
	server.Env = append(os.Environ(),
		"CATALOG_REST_PORT="+strconv.Itoa(number),
		"CATALOG_WAREHOUSE="+r.Warehouse,
		// Use a single connection, because each connection to an in-memory database opens a new database.
		"CATALOG_CLIENTS=1",
		// Refuse to create a table in a namespace that does not exist.
		"CATALOG_JDBC_STRICT__MODE=true",
	)
	server.Stdout, server.Stderr = &printed, &printed
	if err := process.Start(server); err != nil {
		t.Fatal(err)
	}
	var end error // set when ended is closed
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		end = server.Wait()
	}()
	t.Cleanup(func() {
		// Ignore the error, which only means that the process has already ended.
		_ = server.Process.Kill()
		<-ended
		if t.Failed() {
			t.Logf("the reference server printed:\n%s", printed.String())
		}
	})
	await.Success(t, "the reference server to answer", func() error {
		select {
		case <-ended:
			t.Fatalf("the reference server exited: %v", end)
		default:
		}
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.URL+"/v1/config", nil)
		if err != nil {
			return err
		}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		if err := res.Body.Close(); err != nil {
			return err
		}
		if res.StatusCode != http.StatusOK {
			return fmt.Errorf("/v1/config: %s", res.Status)
		}
		return nil
	})
	return r
}
