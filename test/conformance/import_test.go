//go:build long_clients

package conformance_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// importTables is the number of tables that TestImport imports, unless IMPORT_TABLES is set.
const importTables = 50

// newGate starts a proxy that counts table loads. The parameter loads is a limit for this count. At the limit, the proxy closes the returned
// channel and stops responding to table requests.
func newGate(t *testing.T, target string, loads int) (address string, closed chan struct{}) {
	t.Helper()
	to, err := url.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(to)
	proxy.ErrorLog = log.New(io.Discard, "", 0) // errors are expected, because the test kills the client
	var loaded atomic.Int64
	closed = make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/tables/") {
			switch n := int(loaded.Add(1)); {
			case n == loads:
				close(closed)
				fallthrough
			case n > loads:
				<-r.Context().Done()
				return
			}
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL, closed
}

// TestImport imports a catalog from the reference server. The command is killed twice, and then
// started a third time.
func TestImport(t *testing.T) {
	t.Parallel()
	ref := startReference(t)
	count := importTables
	if text := os.Getenv("IMPORT_TABLES"); text != "" {
		var err error
		if count, err = strconv.Atoi(text); err != nil {
			t.Fatal(err)
		}
	}
	want := fillReference(t, ref, count)
	c := cluster.Start(t, cluster.Options{Args: []string{"--allow-locations", ref.Warehouse}})
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	command := func(address string) (*exec.Cmd, *strings.Builder) {
		cmd := exec.CommandContext(t.Context(), binary, "import", address, "--output", "json")
		cmd.Env = append(os.Environ(), "FLOEBERG_ADDR="+strings.Join(c.URLs(), ","), "FLOEBERG_KEY="+cluster.Key)
		out := &strings.Builder{}
		cmd.Stdout, cmd.Stderr = out, os.Stderr
		return cmd, out
	}

	for range 2 {
		address, closed := newGate(t, ref.URL, count+count/3) // the import's first pass also loads each table
		cmd, _ := command(address)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		select {
		case <-closed:
		case <-time.After(await.Timeout):
			t.Error("the import does not get to the point at which it is killed")
		}
		if err := cmd.Process.Kill(); err != nil {
			t.Error(err)
		}
		var exit *exec.ExitError
		if err := cmd.Wait(); !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
			t.Fatalf("the import ended before it was killed: %v", err)
		}
	}
	began := time.Now()
	cmd, out := command(ref.URL)
	if err := cmd.Run(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Logf("the third run took %s", time.Since(began).Round(time.Millisecond))
	var report struct {
		Counts map[string]int
		Items  []struct{ Status string }
	}
	if err := json.Unmarshal([]byte(out.String()), &report); err != nil {
		t.Fatal(err)
	}
	t.Logf("%v", report.Counts)
	if n := report.Counts["registered"] + report.Counts["present"]; n != len(want) || len(report.Items) != n || report.Counts["present"] == 0 || report.Counts["registered"] == 0 {
		t.Errorf("the report has %v, want %d tables and views", report.Counts, len(want))
	}
	if diff := cmp.Diff(want, contents(t, c.URLs()[0], cluster.Key)); diff != "" {
		t.Errorf("the source and the warehouse differ (-source +warehouse):\n%s", diff)
	}
}

// fillReference creates views and tables on the reference server. The tables are in three namespaces. The result has the same format as the
// result of the function contents.
func fillReference(t *testing.T, ref *reference, tables int) map[string]string {
	t.Helper()
	c := connect(t, ref.URL, "")
	namespaces := []client.Name{{"sales"}, {"sales", "eu north"}, {"ships"}}
	post := func(namespace client.Name, path string, body map[string]any) {
		t.Helper()
		more := []string{path}
		if path == "" {
			more = nil
		}
		if err := c.PostCatalog(t.Context(), body, namespace, more...); err != nil {
			t.Fatal(err)
		}
	}
	schema := map[string]any{"type": "struct", "schema-id": 0, "fields": []map[string]any{{"id": 1, "name": "id", "type": "long", "required": false}}}
	for _, namespace := range namespaces {
		post(nil, "", map[string]any{"namespace": namespace, "properties": map[string]string{"owner": "nansen"}})
		post(namespace, "views", map[string]any{"name": "latest", "schema": schema, "properties": map[string]string{}, "view-version": map[string]any{
			"version-id": 1, "timestamp-ms": time.Now().UnixMilli(), "schema-id": 0, "summary": map[string]string{}, "default-namespace": namespace,
			"representations": []map[string]string{{"type": "sql", "sql": "SELECT 1 AS id", "dialect": "spark"}},
		}})
	}
	var wg sync.WaitGroup
	for worker := range 4 {
		wg.Go(func() {
			for n := worker; n < tables; n += 4 {
				body := map[string]any{"name": fmt.Sprintf("t%04d", n), "schema": schema, "properties": map[string]string{}}
				if err := c.PostCatalog(t.Context(), body, namespaces[n%3], "tables"); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	found := contents(t, ref.URL, "")
	if len(found) != tables+3 {
		t.Fatalf("the reference server has %d tables and views, want %d", len(found), tables+3)
	}
	return found
}

func connect(t *testing.T, address, key string) *client.Client {
	t.Helper()
	c, err := client.New(client.Options{Addresses: []string{address}, Key: key})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// contents returns the UUID and metadata file of all tables and views of a catalog.
func contents(t *testing.T, address, key string) map[string]string {
	t.Helper()
	c := connect(t, address, key)
	found := map[string]string{}
	add := func(kind client.Kind, name client.Name) {
		doc, err := client.Load[struct {
			Table string `json:"table-uuid"`
			View  string `json:"view-uuid"`
		}](t.Context(), c, kind, name)
		if err != nil {
			t.Fatal(err)
		}
		key := string(kind) + " " + name.String()
		if found[key] != "" {
			t.Errorf("%s is listed twice", key)
		}
		found[key] = doc.Metadata.Table + doc.Metadata.View + " " + doc.MetadataLocation
	}
	namespaces, err := cli.NamespacesBelow(t.Context(), c, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, namespace := range namespaces {
		for _, kind := range []client.Kind{client.KindTable, client.KindView} {
			for name, err := range c.Entries(t.Context(), kind, namespace) {
				if err != nil {
					t.Fatal(err)
				}
				add(kind, name)
			}
		}
	}
	return found
}
