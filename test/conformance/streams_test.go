//go:build engines

package conformance_test

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// This file has the parts that the tests of Flink and Kafka Connect share. Their tables are in the namespace "streams".

// onMinIO starts MinIO, and returns the settings of a cluster that vends credentials for it.
func onMinIO(t *testing.T, nodes int, args ...string) cluster.Options {
	t.Helper()
	store := minioserver.Start(t, "lake")
	return cluster.Options{
		Nodes: nodes, Warehouse: "s3://lake/warehouse", Args: append(args, "--s3-sts-endpoint", store.Endpoint),
		S3: &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	}
}

// command runs floeberg as the cluster's administrator, and returns its output.
func command(c *cluster.Cluster, args ...string) (string, error) {
	binary, err := cluster.Binary()
	if err != nil {
		return "", err
	}
	cmd := exec.Command(binary, args...)
	cmd.Env = append(os.Environ(), "FLOEBERG_ADDR="+strings.Join(c.URLs(), ","), "FLOEBERG_KEY="+cluster.Key)
	var messages strings.Builder
	cmd.Stderr = &messages
	printed, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("floeberg %s: %w\n%s%s", strings.Join(args, " "), err, printed, messages.String())
	}
	return string(printed), nil
}

func mustCommand(t *testing.T, c *cluster.Cluster, args ...string) string {
	t.Helper()
	printed, err := command(c, args...)
	if err != nil {
		t.Fatal(err)
	}
	return printed
}

// javaCommand returns a command that starts a JVM. The JVM writes only into the test's directories, and does not ask the EC2 metadata service
// for credentials.
func javaCommand(t *testing.T, classPath []string, args ...string) *exec.Cmd {
	t.Helper()
	flags := javaFlags("-Xmx1g", "-XX:-UsePerfData", "-Djava.io.tmpdir="+t.TempDir(), "-Daws.disableEc2Metadata=true",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", strings.Join(classPath, ":"))
	return exec.Command(tool(t, "java.sh"), append(flags, args...)...)
}

// printedJars returns the directory with the jars that a Maven POM file lists. It checks that floeberg connect lists the same jars for the
// named engine and an S3 warehouse.
func printedJars(t *testing.T, name, pom string) string {
	t.Helper()
	engine, err := engines.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	printed, errPrint := engine.Snippet(engines.Target{Connection: management.Connection{Store: "s3"}})
	raw, errPom := os.ReadFile(pom)
	var project struct {
		Dependencies []struct {
			Group    string `xml:"groupId"`
			Artifact string `xml:"artifactId"`
			Version  string `xml:"version"`
		} `xml:"dependencies>dependency"`
	}
	if err := errors.Join(errPrint, errPom, xml.Unmarshal(raw, &project)); err != nil {
		t.Fatal(err)
	}
	var used []string
	for _, d := range project.Dependencies {
		used = append(used, d.Group+":"+d.Artifact+":"+d.Version)
	}
	if !slices.Equal(printed.Jars, used) {
		t.Fatalf("floeberg connect lists the jars %q for %s, but %s has %q", printed.Jars, name, pom, used)
	}
	return tool(t, "maven.sh", pom)
}

// streamTable has the snapshots of a table.
type streamTable struct {
	Current   int64 `json:"current-snapshot-id"`
	Snapshots []struct {
		ID      int64 `json:"snapshot-id"`
		Summary map[string]string
	}
}

// loadStreamTable loads a table of the namespace "streams". If the table does not exist yet, the result is empty.
func loadStreamTable(t *testing.T, c *cluster.Cluster, name string) streamTable {
	t.Helper()
	var loaded struct{ Metadata streamTable }
	await.Success(t, "the table "+name, func() error {
		res, err := c.Client().LoadTable(t.Context(), "streams", name)
		if err != nil {
			return err
		}
		if res.Status != http.StatusOK && res.Status != http.StatusNotFound {
			return errors.New(res.String())
		}
		return res.Decode(&loaded)
	})
	return loaded.Metadata
}

// total returns a number from the summary of the current snapshot, or 0 if there is none.
func (s streamTable) total(key string) (n int) {
	for _, snapshot := range s.Snapshots {
		if snapshot.ID == s.Current {
			n, _ = strconv.Atoi(snapshot.Summary[key])
		}
	}
	return n
}

// highest returns the maximum value of a key across all snapshot summaries, or 0 if there is none.
func (s streamTable) highest(key string) (highest int) {
	for _, snapshot := range s.Snapshots {
		n, _ := strconv.Atoi(snapshot.Summary[key])
		highest = max(highest, n)
	}
	return highest
}

// selectRows returns a query for the rows of a table, each as "id v". Flink, Spark and DuckDB understand it.
func selectRows(table string) string {
	return "SELECT CAST(id AS STRING) || ' ' || CAST(v AS STRING) FROM floeberg.streams." + table
}
