//go:build engines

package conformance_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/hiveserver"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// hiveSite is a real metastore and a cluster, both with their tables in MinIO.
type hiveSite struct {
	metastore *hiveserver.Server
	store     *minioserver.Server
	cluster   *cluster.Cluster
	clients   *coprocess
	// dropError is part of the error from dropping a fenced table. It is empty for Hive 2, which allows such drops.
	dropError string
}

// sitePackages returns the site-packages directory of a Python interpreter.
func sitePackages(t testing.TB, python string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(python, "../../lib/python*/site-packages"))
	if err != nil || len(found) != 1 {
		t.Fatalf("the packages of %s: %v, %v", python, found, err)
	}
	return found[0]
}

// hiveJars returns the jars of Hive "2", "3" or "4".
func hiveJars(t *testing.T, version string) string {
	t.Helper()
	if version == "2" {
		return filepath.Join(sitePackages(t, newSparkTools(t).python), "pyspark", "jars")
	}
	return tool(t, "maven.sh", "../hiveserver/hive"+version+".xml")
}

func newHiveSite(t *testing.T, o hiveserver.Options, nodes int) *hiveSite {
	t.Helper()
	o.Java = oldJava(t)
	s := &hiveSite{metastore: hiveserver.Start(t, o), store: minioserver.Start(t, "lake")}
	s.cluster = cluster.Start(t, cluster.Options{
		Nodes: nodes, Warehouse: "s3://lake/warehouse",
		S3:   &cluster.S3{Endpoint: s.store.Endpoint, Region: s.store.Region, AccessKey: s.store.AccessKey, SecretKey: s.store.SecretKey},
		Args: []string{"--s3-sts-endpoint", s.store.Endpoint, "--allow-locations", "s3://lake/hive,s3://lake/raw"},
	})
	return s
}

// oldCatalog returns the Spark settings for a catalog that uses the metastore.
func (s *hiveSite) oldCatalog(name, class string) map[string]string {
	conf := map[string]string{"spark.sql.catalog." + name: "org.apache.iceberg.spark." + class}
	for key, value := range map[string]string{
		"type": "hive", "uri": s.metastore.URL, "io-impl": "org.apache.iceberg.aws.s3.S3FileIO", "client.region": s.store.Region,
		"s3.endpoint": s.store.Endpoint, "s3.path-style-access": "true", "s3.access-key-id": s.store.AccessKey, "s3.secret-access-key": s.store.SecretKey,
		// Keep tables cached forever. By default, a table leaves the cache 30 seconds after its last use.
		"cache.expiration-interval-ms": "-1",
	} {
		conf["spark.sql.catalog."+name+"."+key] = value
	}
	return conf
}

// startClients runs hive/clients.py, which configures two catalogs in Spark and PyIceberg. The catalog "old" is the
// metastore, and uses the object store's keys. The catalog "floeberg" gets only an address and an API key.
func (s *hiveSite) startClients(t *testing.T, version string) {
	t.Helper()
	spark, url := newSparkTools(t), s.cluster.URLs()[0]
	conf := properties(t, snippet(t, "Spark", url, cluster.Key))
	maps.Copy(conf, s.oldCatalog("old", "SparkCatalog"))
	s.startClientsWith(t, version, spark.session(t, conf))
}

// startClientsWith is like startClients, but takes the settings of the Spark session as a parameter.
func (s *hiveSite) startClientsWith(t *testing.T, version string, session map[string]any) {
	t.Helper()
	spark, url := newSparkTools(t), s.cluster.URLs()[0]
	s.dropError = map[string]string{"3": guardedByKey, "4": guardedByView}[version]
	config, err := json.Marshal(map[string]any{
		"session": session, "hive4": version == "4",
		"catalogs": map[string]map[string]string{
			"floeberg": {"type": "rest", "uri": url, "token": cluster.Key},
			"old": {
				"type": "hive", "uri": s.metastore.URL, "py-io-impl": "pyiceberg.io.pyarrow.PyArrowFileIO", "s3.endpoint": s.store.Endpoint,
				"s3.region": s.store.Region, "s3.access-key-id": s.store.AccessKey, "s3.secret-access-key": s.store.SecretKey,
			},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(spark.python, "hive/clients.py", string(config))
	cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "AWS_EC2_METADATA_DISABLED=true", "PYTHONPATH=spark:"+sitePackages(t, environment(t, "hive")))
	s.clients = startCoprocess(t, "the clients", cmd)
}

// do calls a method of hive/clients.py.
func (s *hiveSite) do(t *testing.T, call ...any) []string {
	t.Helper()
	return s.clients.ask(t, call)
}

// refused calls a method that must fail with an error that contains text.
func (s *hiveSite) refused(t *testing.T, text string, call ...any) {
	t.Helper()
	if got := s.do(t, append([]any{"fails"}, call...)...); len(got) == 0 || !strings.Contains(got[0], text) {
		t.Errorf("%v: got the error %.1000q, want %q in it", call, got, text)
	}
}

// command returns a floeberg command that connects to the cluster.
func (s *hiveSite) command(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Env = append(os.Environ(), "FLOEBERG_ADDR="+strings.Join(s.cluster.URLs(), ","), "FLOEBERG_KEY="+cluster.Key)
	return cmd
}

// hiveItem is a table or view in the result of an import.
type hiveItem struct {
	Namespace      []string
	Name           string
	Status, Reason string
	Fenced         bool
	OutsideFolders []string `json:"outside_folders"`
}

// runImport runs an import that must end with the given exit code, and returns the items by their names.
func (s *hiveSite) runImport(t *testing.T, code int, args ...string) map[string]hiveItem {
	t.Helper()
	cmd := s.command(t, append([]string{"import", s.metastore.URL, "--output", "json"}, args...)...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	var result struct{ Items []hiveItem }
	if cmd.ProcessState.ExitCode() != code || json.Unmarshal(out, &result) != nil {
		t.Fatalf("import %v: %v, want the exit code %d\n%s%s", args, err, code, out, &stderr)
	}
	items := map[string]hiveItem{}
	for _, it := range result.Items {
		items[strings.Join(append(it.Namespace, it.Name), ".")] = it
	}
	return items
}

func (s *hiveSite) bucket(t testing.TB) *minio.Client {
	t.Helper()
	client, err := minio.New(s.store.Address(), &minio.Options{Creds: credentials.NewStaticV4(s.store.AccessKey, s.store.SecretKey, ""), Region: s.store.Region})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// keepsFiles runs f, and checks that it deletes no file and no directory.
func (s *hiveSite) keepsFiles(t *testing.T, f func()) {
	t.Helper()
	list := func() map[string]bool {
		files := map[string]bool{}
		for object := range s.bucket(t).ListObjects(t.Context(), "lake", minio.ListObjectsOptions{Prefix: "hive/", Recursive: true}) {
			if object.Err != nil {
				t.Fatal(object.Err)
			}
			files[object.Key] = true
		}
		return files
	}
	before, deleted := list(), s.metastore.Deleted(t)
	f()
	after := list()
	for file := range before {
		if !after[file] {
			t.Errorf("%s is gone", file)
		}
	}
	expectRows(t, "the folders that the metastore has deleted", s.metastore.Deleted(t), deleted)
}
