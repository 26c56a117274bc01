//go:build long_dbt

package conformance_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/haproxy"
)

// cloneSite is three nodes behind HAProxy, with production in the default warehouse. The warehouse "dev" vends credentials, and "signed"
// signs requests.
type cloneSite struct {
	cluster *cluster.Cluster
	url     string
	keys    *cluster.S3
	bucket  cloneBucket
	// developerKey may write in "dev" and "signed". In production it may only read the namespace "raw".
	developerKey string
}

func newCloneSite(t *testing.T) *cloneSite {
	t.Helper()
	options := onMinIO(t, 3, "--secret-key", secretKey(t))
	s := &cloneSite{cluster: cluster.Start(t, options), keys: options.S3, bucket: openCloneBucket(t, options.S3)}
	var nodes [3]string
	for i, url := range s.cluster.URLs() {
		nodes[i] = strings.TrimPrefix(url, "http://")
	}
	s.url = haproxy.Start(t, nodes).URL
	s.admin(t, "config set warehouse-locations=s3://lake/dev,s3://lake/signed")
	s.admin(t, "warehouse create dev --root s3://lake/dev --purge-delay 0")
	s.admin(t, "warehouse create signed --root s3://lake/signed --purge-delay 0 --delegation remote-signing")
	s.admin(t, "grant write --warehouse dev --to group:data")
	s.admin(t, "grant write --warehouse signed --to group:data")
	s.createProduction(t, "raw")
	var created struct{ Key string }
	if err := json.Unmarshal([]byte(s.admin(t, "key create ann-trino --group data --output json")), &created); err != nil {
		t.Fatal(err)
	}
	s.developerKey = created.Key
	return s
}

// createProduction creates a namespace that the developer may read. It has no maintenance, so only a bug changes its files.
func (s *cloneSite) createProduction(t *testing.T, namespace string) {
	t.Helper()
	s.admin(t, "namespace create "+namespace+" --property floeberg.maintenance=off")
	s.admin(t, "grant read "+namespace+" --to group:data")
}

func (s *cloneSite) admin(t *testing.T, line string) string {
	t.Helper()
	return mustCommand(t, s.cluster, append(strings.Fields(line), "--addr", s.url)...)
}

func (s *cloneSite) developer(t *testing.T, line string) string {
	t.Helper()
	printed := mustCommand(t, s.cluster, append(strings.Fields(line), "--addr", s.url, "--key", s.developerKey)...)
	t.Logf("floeberg %s\n%s", line, printed)
	return printed
}

// connect returns the developer's settings for an engine.
func (s *cloneSite) connect(t *testing.T, engine, warehouse string, flags ...string) string {
	t.Helper()
	return snippet(t, engine, s.url, s.developerKey, append(flags, "--warehouse", warehouse)...)
}

func startSparkWith(t *testing.T, conf map[string]string) *coprocess {
	t.Helper()
	tools := newSparkTools(t)
	session, err := json.Marshal(tools.session(t, conf))
	if err != nil {
		t.Fatal(err)
	}
	return startPython(t, "Spark", tools.python, "spark/reader.py", string(session))
}

// sqlEngine runs a statement, and returns the first column of its result.
type sqlEngine func(sql string) ([]string, error)

func sparkSQL(spark *coprocess) sqlEngine {
	return func(sql string) ([]string, error) { return spark.try(sql) }
}

func trinoSQL(t *testing.T, url string) sqlEngine {
	return func(statements string) (rows []string, err error) {
		for sql := range strings.SplitSeq(statements, "; ") {
			if rows, err = (trinoClient{t, url, http.DefaultClient}).query("ann", sql); err != nil {
				return nil, err
			}
		}
		for i := range rows {
			rows[i] = strings.Trim(rows[i], `["]`)
		}
		return rows, nil
	}
}

// must runs a statement in which ~ stands for the table.
func (run sqlEngine) must(t *testing.T, sql, table string) []string {
	t.Helper()
	sql = strings.ReplaceAll(sql, "~", table)
	rows, err := run(sql)
	if err != nil {
		t.Fatalf("%s: %.3000v", sql, err)
	}
	return rows
}

// cloneBucket is the bucket "lake", opened with the store's own keys.
type cloneBucket struct{ *minio.Client }

func openCloneBucket(t *testing.T, keys *cluster.S3) cloneBucket {
	t.Helper()
	options := &minio.Options{Creds: credentials.NewStaticV4(keys.AccessKey, keys.SecretKey, ""), Region: keys.Region}
	client, err := minio.New(strings.TrimPrefix(keys.Endpoint, "http://"), options)
	if err != nil {
		t.Fatal(err)
	}
	return cloneBucket{client}
}

// list returns the name, size and ETag of each object with a prefix.
func (b cloneBucket) list(t *testing.T, prefix string) (objects []string) {
	t.Helper()
	for object := range b.ListObjects(t.Context(), "lake", minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if object.Err != nil {
			t.Fatal(object.Err)
		}
		objects = append(objects, fmt.Sprint(object.Key, " ", object.Size, " ", object.ETag))
	}
	return objects
}

// cloneRows is the model of a table. It maps each id to the column "name". The column "region" follows from the id.
type cloneRows map[int]string

func (r cloneRows) texts() (texts []string) {
	for _, id := range slices.Sorted(maps.Keys(r)) {
		texts = append(texts, fmt.Sprintf("%d:%s:r%d", id, r[id], id%2))
	}
	return texts
}

// cloneSource is a table of production.
type cloneSource struct {
	name   string
	format int
}

// The table "upgraded" has no commit in format 3, so it has position deletes and no row ids.
var cloneSources = []cloneSource{{"v1", 1}, {"v2", 2}, {"v3", 3}, {"upgraded", 3}}

func productionRows() cloneRows {
	return cloneRows{2: "changed", 3: "old", 4: "old", 5: "old", 6: "old", 7: "old", 8: "old", 9: "late", 10: "late"}
}

// writeProduction creates the sources. Each has a renamed column, and a gap in its field ids. From format 2 on, both partitions have deletes.
func writeProduction(t *testing.T, spark sqlEngine) {
	t.Helper()
	for _, source := range cloneSources {
		table, format := "floeberg.raw."+source.name, source.format
		if source.name == "upgraded" {
			format = 2
		}
		settings := fmt.Sprintf("'format-version'='%d'", format)
		if format > 1 {
			settings += ", 'write.delete.mode'='merge-on-read', 'write.update.mode'='merge-on-read', 'write.merge.mode'='merge-on-read'"
		}
		for _, sql := range []string{
			"CREATE TABLE ~ (id bigint, name string, title string, region string) USING iceberg PARTITIONED BY (region) TBLPROPERTIES (" + settings + ")",
			"INSERT INTO ~ SELECT id, 'dropped', 'old', concat('r', id % 2) FROM range(1, 9, 1, 1)",
			"ALTER TABLE ~ DROP COLUMN name",
			"ALTER TABLE ~ RENAME COLUMN title TO name",
			"INSERT INTO ~ VALUES (9, 'late', 'r1'), (10, 'late', 'r0')",
			"DELETE FROM ~ WHERE id = 1",
			"UPDATE ~ SET name = 'changed' WHERE id = 2",
		} {
			spark.must(t, sql, table)
		}
		deletes := map[int][]string{2: {"PARQUET", "PARQUET"}, 3: {"PUFFIN", "PUFFIN"}}[format]
		expectRows(t, "the delete files of "+table, spark.must(t, "SELECT file_format FROM ~.delete_files", table), deletes)
	}
	spark.must(t, "ALTER TABLE ~ SET TBLPROPERTIES ('format-version'='3')", "floeberg.raw.upgraded")
}
