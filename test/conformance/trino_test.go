//go:build engines

package conformance_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// trinoTools has the paths that are needed to run Trino.
type trinoTools struct{ java, jars string }

func newTrinoTools(t *testing.T) trinoTools {
	t.Helper()
	return trinoTools{java: tool(t, "java.sh"), jars: tool(t, "maven.sh", "trino/pom.xml")}
}

// start runs Trino and returns its URL. catalogs maps each catalog's name to its properties. Trino refuses to start if
// a property is unknown.
func (tools trinoTools) start(t *testing.T, catalogs map[string]string) string {
	t.Helper()
	folder := t.TempDir()
	// The connector uses the same jars as Trino itself, and must be registered in META-INF/services.
	plugin := filepath.Join(folder, "plugin", "iceberg")
	files := map[string]string{
		"Trino.java": `void main() { new io.trino.server.Server().start("483"); }`,
		"plugin/iceberg/services/META-INF/services/io.trino.spi.Plugin": "io.trino.plugin.iceberg.IcebergPlugin",
	}
	for name, text := range catalogs {
		files["etc/catalog/"+name+".properties"] = text
	}
	for name, text := range files {
		file := filepath.Join(folder, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	found, err := filepath.Glob(filepath.Join(tools.jars, "*.jar"))
	if err != nil || len(found) == 0 {
		t.Fatalf("no jars in %s: %v", tools.jars, err)
	}
	for _, jar := range found {
		if err := os.Symlink(jar, filepath.Join(plugin, filepath.Base(jar))); err != nil {
			t.Fatal(err)
		}
	}
	service := process.Serve(t, "Trino", func(port int) *exec.Cmd {
		config := filepath.Join(folder, "config.properties")
		if err := os.WriteFile(config, []byte(trinoConfig(port)), 0o600); err != nil {
			t.Error(err)
		}
		flags := []string{"-Xmx1g", "--add-modules=jdk.incubator.vector", "-Dconfig=" + config, "--class-path", tools.jars + "/*", "Trino.java"}
		cmd := exec.Command(tools.java, javaFlags(flags...)...)
		cmd.Dir = folder
		return cmd
	}, trinoHealth)
	return awaitTrino(t, service)
}

// trinoConfig returns the settings of a single Trino.
//
// With static catalogs, Trino's scheduler learns of a node's catalogs only at its next poll, up to five seconds after the start. An earlier
// read fails with "No nodes available to run query". Dynamic catalog management reads the same files, and assumes that each node has them.
func trinoConfig(port int) string {
	return fmt.Sprintf("coordinator=true\nnode-scheduler.include-coordinator=true\nnode.environment=test\n"+
		"catalog.management=dynamic\n"+
		"node.bind-ip=127.0.0.1\nnode.internal-address=127.0.0.1\nhttp-server.http.port=%d\ndiscovery.uri=http://127.0.0.1:%[1]d\n", port)
}

// trinoServerConfig returns the settings of the older Trino that trino.sh unpacks to home. It turns the failure detector off, because on a busy
// machine the detector would mark Trino's own node as failed.
func trinoServerConfig(port int, home string) string {
	return trinoConfig(port) + "failure-detector.enabled=false\nplugin.dir=" + filepath.Join(home, "plugin") + "\n"
}

func trinoHealth(port int) (string, int) {
	return fmt.Sprintf("http://127.0.0.1:%d/v1/info", port), http.StatusOK
}

// awaitTrino returns the URL of a Trino once it has loaded its catalogs.
func awaitTrino(t testing.TB, service *process.Service) string {
	t.Helper()
	url := "http://" + service.Address()
	server := client.New(client.Options{URLs: []string{url}})
	service.Await(t, "Trino to load its catalogs", func() error {
		res, err := server.Do(t.Context(), client.Request{Method: http.MethodGet, Path: "/v1/info"})
		if err == nil && !strings.Contains(string(res.Body), `"starting":false`) {
			err = errors.New(res.String())
		}
		return err
	})
	return url
}
