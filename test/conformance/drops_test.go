//go:build long_trino

package conformance_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// dropSite is a node with a purge delay of one second. Only the namespace "purging" sets floeberg.purge-on-drop.
type dropSite struct {
	url, root string
}

var dropNamespaces = []string{"keeping", "purging"}

func newDropSite(t *testing.T) dropSite {
	t.Helper()
	root := t.TempDir()
	s := dropSite{cluster.Start(t, cluster.Options{Nodes: 1, Warehouse: "file://" + root}).URLs()[0], root}
	s.run(t, "warehouse update default --purge-delay 1s")
	s.run(t, "maintenance update --delete-delay 1s")
	s.run(t, "namespace create keeping")
	s.run(t, "namespace create purging --property floeberg.purge-on-drop=true")
	return s
}

// run runs a floeberg command as the admin, and decodes the output into each value in results.
func (s dropSite) run(t *testing.T, line string, results ...any) {
	t.Helper()
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), binary, append(strings.Fields(line), "--addr", s.url, "--key", cluster.Key, "--output", "json")...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	for _, result := range results {
		if err == nil {
			err = json.Unmarshal(out, result)
		}
	}
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", line, err, out, &stderr)
	}
}

// awaitPurges waits until a namespace has no pending or running purge.
func (s dropSite) awaitPurges(t *testing.T, ns string) {
	t.Helper()
	await.Success(t, "the purges", func() error {
		var dropped []management.Dropped
		s.run(t, "table list --dropped "+ns, &dropped)
		if i := slices.IndexFunc(dropped, func(d management.Dropped) bool { return d.Purge == "waiting" }); i >= 0 {
			return fmt.Errorf("a purge waits: %+v", dropped[i])
		}
		var tasks []struct {
			Namespace    []string
			Name, Status string
		}
		s.run(t, "task list", &tasks)
		done := map[string]bool{}
		for _, task := range tasks {
			if task.Status == "done" {
				done[task.Namespace[0]+"."+task.Name] = true
			}
		}
		for _, task := range tasks {
			// One finished task per table is enough. If a purge skips files that another table uses, the purge leaves a second task, which remains
			// pending.
			if !done[task.Namespace[0]+"."+task.Name] {
				return fmt.Errorf("a task is not done: %+v", task)
			}
		}
		return nil
	})
}

func (s dropSite) reclaim(t *testing.T, ns string) {
	t.Helper()
	s.run(t, "reclaim "+ns+" --older-than 0s --yes")
	s.awaitPurges(t, ns)
}

// wantDataFiles looks for Parquet files in the directories of the tables with the given name. The parameter want says whether such
// files must exist or must be absent.
func (s dropSite) wantDataFiles(t *testing.T, ns, table string, want bool) {
	t.Helper()
	var found []string
	err := fs.WalkDir(os.DirFS(s.root), ns, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasPrefix(path, ns+"/"+table) && strings.HasSuffix(path, ".parquet") {
			found = append(found, path)
		}
		return err
	})
	if err != nil || (len(found) > 0) != want {
		t.Errorf("%s.%s has the data files %q: %v", ns, table, found, err)
	}
}

// TestTrinoUnregisters moves tables to another catalog with unregister_table, which Trino sends as a drop without a purge.
func TestTrinoUnregisters(t *testing.T) {
	t.Parallel()
	s := newDropSite(t)
	other := cluster.Start(t, cluster.Options{Nodes: 1, Args: []string{"--allow-locations", "file://" + s.root}})
	catalogs := map[string]string{"other": snippet(t, "Trino", other.URLs()[0], cluster.Key)}
	// Create the keys that docs/clients.md and docs/trino.md describe.
	for catalog, args := range map[string]string{"unshared": "trino --group writer", "shared": "engine --group writer,trusted-engine"} {
		var created struct{ Key string }
		s.run(t, "key create "+args, &created)
		catalogs[catalog] = snippet(t, "Trino", s.url, created.Key)
	}
	for name := range catalogs {
		catalogs[name] += "iceberg.register-table-procedure.enabled=true\n"
	}
	url := newTrinoTools(t).start(t, catalogs)
	for _, ns := range dropNamespaces {
		t.Run(ns, func(t *testing.T) {
			trino := trinoClient{t, url, http.DefaultClient}
			do := func(format string, args ...any) { trino.want("ann", fmt.Sprintf(format, args...), trinoAccepts) }
			do("CREATE SCHEMA other.%s", ns)
			for _, catalog := range []string{"unshared", "shared"} {
				do("CREATE TABLE %s.%s.%[1]s AS SELECT 1 AS id", catalog, ns)
				file := trino.first(fmt.Sprintf(`SELECT max_by(file, timestamp) FROM %s.%s."%[1]s$metadata_log_entries"`, catalog, ns))
				location, name, _ := strings.Cut(strings.Trim(file, `"`), "/metadata/")
				do("CALL %s.system.unregister_table('%s', '%[1]s')", catalog, ns)
				do("CALL other.system.register_table('%s', '%s', '%s', '%s')", ns, catalog, location, name)
				do("CREATE TABLE %s.%s.dropped_%[1]s AS SELECT 1 AS id", catalog, ns)
				do("DROP TABLE %s.%s.dropped_%[1]s", catalog, ns)
			}
			s.awaitPurges(t, ns)
			s.reclaim(t, ns)
			s.wantDataFiles(t, ns, "dropped", false)
			trino.want("ann", fmt.Sprintf("SELECT id FROM other.%s.unshared UNION ALL SELECT id FROM other.%[1]s.shared", ns), "[1] [1]")
		})
	}
}

// TestSparkTakesFiles drops tables that share files after Spark's migrate, snapshot and add_files.
func TestSparkTakesFiles(t *testing.T) {
	t.Parallel()
	s := newDropSite(t)
	// The procedure migrate works only in the session catalog.
	tools := newSparkTools(t)
	printed := snippet(t, "Spark", s.url, cluster.Key)
	conf := properties(t, printed+strings.ReplaceAll(printed, "catalog.floeberg", "catalog.spark_catalog"))
	conf["spark.sql.catalog.spark_catalog"] = "org.apache.iceberg.spark.SparkSessionCatalog"
	session, err := json.Marshal(tools.session(t, conf))
	if err != nil {
		t.Fatal(err)
	}
	for _, ns := range dropNamespaces {
		for _, how := range []string{"plain", "purge"} {
			t.Run(ns+"/"+how, func(t *testing.T) {
				spark := startPython(t, "Spark", tools.python, "spark/reader.py", string(session))
				spark.ask(t, "CREATE NAMESPACE IF NOT EXISTS spark_catalog."+ns)
				// The function do replaces each ~ in a statement with the namespace and the prefix of this subtest's table names.
				prefix := how + "_"
				do := func(sql string) []string {
					t.Helper()
					return spark.ask(t, strings.ReplaceAll(sql, "~", ns+"."+prefix))
				}
				source := func(name string) (parquet string) {
					directory := "file://" + filepath.Join(s.root, ns, "sources", prefix+name)
					do("CREATE TABLE spark_catalog.~" + name + " USING parquet LOCATION '" + directory + "' AS SELECT 'source' AS v")
					return "parquet.`" + directory + "`"
				}
				addFiles := func(table, parquet string) {
					do("CREATE TABLE floeberg.~" + table + " (v string) USING iceberg")
					do("CALL floeberg.system.add_files('~" + table + "', '" + parquet + "')")
				}
				// rows maps each source table and each remaining table to the value that it must still contain.
				rows := map[string]string{}

				rows[source("migrated")] = "source"
				do("CALL spark_catalog.system.migrate('~migrated')")
				rows[source("original")] = "source"
				do("CALL floeberg.system.snapshot('spark_catalog.~original', 'floeberg.~snapshot')")
				landed := source("landed")
				rows[landed] = "source"
				addFiles("added", landed)

				do("CREATE TABLE floeberg.~staging USING iceberg AS SELECT 'staged' AS v")
				addFiles("final", "parquet.`"+filepath.Dir(do("SELECT file_path FROM floeberg.~staging.files")[0])+"`")
				rows["floeberg.~final"] = "staged"
				do("CREATE TABLE floeberg.~alone USING iceberg AS SELECT 'alone' AS v")

				if how == "purge" {
					// Purging a migrated table also deletes its source files, unless another table uses them.
					addFiles("heir", "parquet.`file://"+filepath.Join(s.root, ns, "sources", prefix+"migrated")+"`")
					rows["floeberg.~heir"] = "source"
				}
				for _, table := range []string{"migrated", "snapshot", "added", "staging", "alone"} {
					switch {
					case how == "plain":
						do("DROP TABLE floeberg.~" + table)
					case table == "snapshot": // Spark refuses to purge this table, but other clients would purge it.
						s.run(t, "table drop --purge --yes "+ns+"."+prefix+table)
					default:
						do("DROP TABLE floeberg.~" + table + " PURGE")
					}
				}
				wantRows := func(when string) {
					t.Helper()
					for table, want := range rows {
						expectRows(t, table+" after "+when, do("SELECT v FROM "+table), []string{want})
					}
				}
				s.awaitPurges(t, ns)
				wantRows("the drops")
				s.wantDataFiles(t, ns, prefix+"alone", ns == "keeping" && how == "plain")
				s.reclaim(t, ns)
				wantRows("reclaim")
				s.wantDataFiles(t, ns, prefix+"alone", false)
			})
		}
	}
}
