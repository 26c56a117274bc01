//go:build long_dbt

package conformance_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestClones runs jobs in clones, as a developer who may only read production. After each engine, production must have the same objects and
// rows. Each subtest can run alone.
func TestClones(t *testing.T) {
	t.Parallel()
	t.Run("engines", cloneWithEngines)
	t.Run("dbt", cloneWithDbt)
	t.Run("size", cloneLargeAndBusyTables)
}

func cloneWithEngines(t *testing.T) {
	s := newCloneSite(t)
	production := sparkSQL(startSparkWith(t, properties(t, snippet(t, "Spark", s.url, cluster.Key))))
	writeProduction(t, production)
	objects := s.bucket.list(t, "warehouse/raw/")
	if len(objects) == 0 {
		t.Fatal("production has no objects")
	}
	rowIDs := production.must(t, selectRowIDs("_row_id"), "floeberg.raw.v3")
	run := func(name string, subtest func(t *testing.T)) {
		t.Run(name, func(t *testing.T) {
			defer func() {
				expectRows(t, "production's objects", s.bucket.list(t, "warehouse/raw/"), objects)
				for _, source := range cloneSources {
					production.must(t, "REFRESH TABLE ~", "floeberg.raw."+source.name)
					expectRows(t, "production's "+source.name, production.must(t, readStep.sql, "floeberg.raw."+source.name), productionRows().texts())
				}
			}()
			subtest(t)
		})
	}
	for _, warehouse := range []string{"dev", "signed"} {
		run("PyIceberg_"+warehouse, func(t *testing.T) { s.runJobs(t, warehouse, "py_", s.pyicebergJob(t, warehouse)) })
		run("Spark_"+warehouse, func(t *testing.T) { s.runJobs(t, warehouse, "spark_", s.sparkJob(t, warehouse, rowIDs)) })
	}
	run("DuckDB", s.runDuckDB)
	run("Spark_own_keys", s.cleanUpWithSpark)
	run("Trino", func(t *testing.T) {
		own := s.connect(t, "Trino", "dev", "--own-credentials") + "iceberg.rest-catalog.http-headers=X-Iceberg-Access-Delegation: none\n" +
			"s3.aws-access-key=" + s.keys.AccessKey + "\ns3.aws-secret-key=" + s.keys.SecretKey + "\n" +
			"iceberg.expire-snapshots.min-retention=0s\niceberg.remove-orphan-files.min-retention=0s\n"
		url := newTrinoTools(t).start(t, map[string]string{"lake": s.connect(t, "Trino", "dev"), "own": own})
		t.Run("dev", func(t *testing.T) { s.runJobs(t, "dev", "trino_", trinoJob(trinoSQL(t, url), rowIDs)) })
		t.Run("own_keys", func(t *testing.T) { s.cleanUpWithTrino(t, trinoSQL(t, url)) })
	})
	t.Run("purged_sources", s.outlastSources)
}

// outlastSources purges production. The clones must keep their rows, so their delete files must stay too, until the clones are purged.
func (s *cloneSite) outlastSources(t *testing.T) {
	spark := sparkSQL(startSparkWith(t, properties(t, s.connect(t, "Spark", "dev"))))
	s.admin(t, "maintenance update --delete-delay 1s")
	s.developer(t, "clone raw --to dev --prefix last_")
	for _, source := range cloneSources {
		s.admin(t, "table maintain raw."+source.name+" --only compact")
		s.admin(t, "table drop raw."+source.name+" --purge --now --yes")
	}
	await.True(t, "the purge of each source", func() bool {
		var done []management.Task
		if err := json.Unmarshal([]byte(s.admin(t, "task list --status done --output json")), &done); err != nil {
			t.Fatal(err)
		}
		return !slices.ContainsFunc(cloneSources, func(source cloneSource) bool {
			return !slices.ContainsFunc(done, func(task management.Task) bool {
				return task.Kind == "purge" && task.Warehouse == "default" && task.Name == source.name
			})
		})
	})
	for _, source := range cloneSources {
		expectRows(t, source.name, spark.must(t, readStep.sql, "floeberg.last_raw."+source.name), productionRows().texts())
	}
	s.developer(t, "namespace drop last_raw --recursive --purge --yes --warehouse dev")
	s.purgeDroppedTables(t, "dev")
	s.purgeDroppedTables(t, "signed")
	await.True(t, "the sources' files to go after their clones", func() bool { return len(s.bucket.list(t, "warehouse/raw/")) == 0 })
}

// purgeDroppedTables purges what engines have dropped without a purge. Such a clone keeps its source's files while it can be undropped.
// It needs --force, because a plain drop by a key with "trino" in its name counts as an unregister.
func (s *cloneSite) purgeDroppedTables(t *testing.T, warehouse string) {
	t.Helper()
	var dropped []management.Dropped
	if err := json.Unmarshal([]byte(s.admin(t, "table list --dropped --output json --warehouse "+warehouse)), &dropped); err != nil {
		t.Fatal(err)
	}
	for _, table := range dropped {
		if table.Purge == "none" {
			t.Log(s.admin(t, "table drop "+strings.Join(table.Path, ".")+" --id "+table.ID+" --purge --now --force --yes --warehouse "+warehouse))
		}
	}
}

// cloneStep is a statement in which ~ stands for the table, and its effect on the model.
type cloneStep struct {
	name, sql string
	apply     func(cloneRows)
}

var (
	readStep   = cloneStep{name: "read", sql: "SELECT CAST(id AS varchar(20)) || ':' || name || ':' || region FROM ~"}
	dropStep   = cloneStep{name: "drop", sql: "DROP TABLE ~"}
	insertStep = cloneStep{"insert", "INSERT INTO ~ VALUES (102, 'added', 'r0')", func(r cloneRows) { r[102] = "added" }}
	deleteStep = cloneStep{"delete", "DELETE FROM ~ WHERE id = 3", func(r cloneRows) { delete(r, 3) }}
	mergeStep  = cloneStep{
		"merge", `MERGE INTO ~ t USING (SELECT 4 AS id UNION ALL SELECT 5 UNION ALL SELECT 100) s ON t.id = s.id
			WHEN MATCHED AND s.id = 5 THEN DELETE
			WHEN MATCHED THEN UPDATE SET name = 'merged' WHEN NOT MATCHED THEN INSERT (id, name, region) VALUES (s.id, 'new', 'r0')`,
		func(r cloneRows) {
			r[4], r[100] = "merged", "new"
			delete(r, 5)
		},
	}
	deletePartitionStep = cloneStep{"delete a partition", "DELETE FROM ~ WHERE region = 'r1'", func(r cloneRows) {
		maps.DeleteFunc(r, func(id int, _ string) bool { return id%2 == 1 })
	}}
	replaceStep = cloneStep{"replace", "CREATE OR REPLACE TABLE ~ AS SELECT * FROM ~ WHERE id <> 6", func(r cloneRows) { delete(r, 6) }}
)

// cloneJob has the statements of one engine.
type cloneJob struct {
	run func(step cloneStep, table string) ([]string, error)
	// changes returns the steps that the engine supports in a format. If there are any, the last one replaces the table.
	changes func(format int) []cloneStep
	// rowID is the engine's column of row ids, or "". sourceRowIDs is the result of selectRowIDs in production's table "v3".
	rowID        string
	sourceRowIDs []string
}

func (j cloneJob) must(t *testing.T, step cloneStep, table string) []string {
	t.Helper()
	rows, err := j.run(step, table)
	if err != nil {
		t.Fatalf("%s in %s: %.3000v", step.name, table, err)
	}
	return rows
}

// runJobs runs a job twice in clones of all sources. The first run ends by replacing each table, and the second by dropping it.
func (s *cloneSite) runJobs(t *testing.T, warehouse, prefix string, job cloneJob) {
	t.Helper()
	for round, flags := range []string{"", " --replace"} {
		s.developer(t, "clone raw --to "+warehouse+" --prefix "+prefix+flags)
		for _, source := range cloneSources {
			t.Run(fmt.Sprint(source.name, "_run", round+1), func(t *testing.T) { job.change(t, source, prefix+"raw."+source.name, round == 1) })
		}
	}
	s.developer(t, "clone raw --to "+warehouse+" --prefix "+prefix)
	expectRows(t, "a clone after a drop", job.must(t, readStep, prefix+"raw.v2"), productionRows().texts())
	s.developer(t, "namespace drop "+prefix+"raw --recursive --purge --yes --warehouse "+warehouse)
}

func (j cloneJob) change(t *testing.T, source cloneSource, table string, drops bool) {
	model := productionRows()
	expectRows(t, "the new clone", j.must(t, readStep, table), model.texts())
	for _, step := range j.changes(source.format) {
		if step.name == replaceStep.name {
			j.checkRowIDs(t, source, table, model)
			if drops {
				break
			}
		}
		j.must(t, step, table)
		step.apply(model)
		expectRows(t, "after "+step.name, j.must(t, readStep, table), model.texts())
	}
	if drops {
		j.must(t, dropStep, table)
	}
}

func selectRowIDs(column string) string {
	return "SELECT CAST(id AS varchar(20)) || ':' || CAST(" + column + " AS varchar(20)) FROM ~"
}

// checkRowIDs checks that each row of a changed clone has its own row id, and that cloned rows have kept theirs.
func (j cloneJob) checkRowIDs(t *testing.T, source cloneSource, table string, model cloneRows) {
	t.Helper()
	if source.format < 3 || j.rowID == "" {
		return
	}
	rows, distinct := j.must(t, cloneStep{name: "read row ids", sql: selectRowIDs(j.rowID)}, table), map[string]bool{}
	for _, row := range rows {
		id, rowID, _ := strings.Cut(row, ":")
		if rowID != "" {
			distinct[rowID] = true
		}
		i := slices.IndexFunc(j.sourceRowIDs, func(r string) bool { return strings.HasPrefix(r, id+":") })
		if source.name == "v3" && i >= 0 && j.sourceRowIDs[i] != row {
			t.Errorf("the id and row id are %s in the clone, and %s in its source", row, j.sourceRowIDs[i])
		}
	}
	if len(distinct) != len(model) {
		t.Errorf("%d rows have the ids and row ids %q", len(model), rows)
	}
}

func allCloneSteps() []cloneStep { return []cloneStep{deleteStep, mergeStep, insertStep, replaceStep} }

func (s *cloneSite) pyicebergJob(t *testing.T, warehouse string) cloneJob {
	t.Helper()
	python := startPython(t, "PyIceberg", newSparkTools(t).python, "pyiceberg/clone_steps.py", s.connect(t, "PyIceberg", warehouse))
	return cloneJob{
		run: func(step cloneStep, table string) ([]string, error) { return python.try([]string{step.name, table}) },
		changes: func(format int) []cloneStep {
			if format == 3 { // PyIceberg can only read it.
				return nil
			}
			return allCloneSteps()
		},
	}
}

func (s *cloneSite) sparkJob(t *testing.T, warehouse string, rowIDs []string) cloneJob {
	t.Helper()
	conf := properties(t, s.connect(t, "Spark", warehouse))
	want := map[string]string{"dev": "vended-credentials", "signed": "remote-signing"}[warehouse]
	if asked := conf["spark.sql.catalog.floeberg.header.X-Iceberg-Access-Delegation"]; asked != want {
		t.Fatalf("Spark asks for %q, want %q", asked, want)
	}
	// The session outlives a run, and would otherwise keep the tables that clone --replace has dropped.
	conf["spark.sql.catalog.floeberg.cache-enabled"] = "false"
	spark := startSparkWith(t, conf)
	return cloneJob{
		run: func(step cloneStep, table string) ([]string, error) {
			return spark.try(strings.ReplaceAll(step.sql, "~", "floeberg."+table))
		},
		changes: func(int) []cloneStep { return allCloneSteps() },
		rowID:   "_row_id", sourceRowIDs: rowIDs,
	}
}

func trinoJob(trino sqlEngine, rowIDs []string) cloneJob {
	return cloneJob{
		run: func(step cloneStep, table string) ([]string, error) {
			return trino(strings.ReplaceAll(step.sql, "~", table))
		},
		changes: func(format int) []cloneStep {
			if format == 1 { // Trino changes rows only with delete files.
				return []cloneStep{deletePartitionStep, insertStep, trinoReplaceStep(format)}
			}
			return []cloneStep{deleteStep, mergeStep, insertStep, trinoReplaceStep(format)}
		},
		rowID: `"$row_id"`, sourceRowIDs: rowIDs,
	}
}

// trinoReplaceStep works around two limits of Trino: it replaces no table of format 1, and asks for format 2 by default.
func trinoReplaceStep(format int) cloneStep {
	step := replaceStep
	step.sql = strings.Replace(step.sql, " AS ", fmt.Sprintf(" WITH (format_version = %d) AS ", max(format, 2)), 1)
	if format == 1 {
		step.sql = "ALTER TABLE ~ SET PROPERTIES format_version = 2; " + step.sql
	}
	return step
}

// runDuckDB reads, inserts and rebuilds. DuckDB can't delete cloned rows, because it writes a delete file beside its data file.
func (s *cloneSite) runDuckDB(t *testing.T) {
	// A file without credentials must fail at the test's store. DuckDB's default is AWS.
	fallback := "SET s3_endpoint = '" + strings.TrimPrefix(s.keys.Endpoint, "http://") + "'; SET s3_use_ssl = false; SET s3_url_style = 'path';"
	process := startPython(t, "DuckDB", environment(t, "duckdb"), "duckdb/reader.py", fallback+s.connect(t, "DuckDB", "dev"))
	read := sqlEngine(func(sql string) ([]string, error) { return process.try(sql) })
	write := sqlEngine(func(sql string) ([]string, error) { return process.try(sql + "; SELECT 'done'") })
	// A rebuilt table is no clone, so replacing it needs a confirmation.
	for round, flags := range []string{"", " --replace --yes"} {
		s.developer(t, "clone raw --to dev --prefix duck_"+flags)
		for _, source := range cloneSources {
			t.Run(fmt.Sprint(source.name, "_run", round+1), func(t *testing.T) {
				table, model := "floeberg.duck_raw."+source.name, productionRows()
				expect := func(when string) {
					t.Helper()
					expectRows(t, when, read.must(t, readStep.sql, table), model.texts())
				}
				expect("the new clone")
				if source.format > 1 { // DuckDB does not write format 1.
					write.must(t, insertStep.sql, table)
					insertStep.apply(model)
					expect("after an insert")
					for _, sql := range []string{"DELETE FROM ~ WHERE id IN (3, 102)", "UPDATE ~ SET name = 'refused' WHERE id = 4"} {
						_, err := write(strings.ReplaceAll(sql, "~", table))
						t.Logf("%s: %.400v", sql, err)
						if err == nil {
							t.Errorf("%s has succeeded", sql)
						}
						expect("after " + sql)
					}
				}
				write.must(t, "CREATE TABLE ~_new AS SELECT * FROM ~ WHERE id <> 6; DROP TABLE ~; ALTER TABLE ~_new RENAME TO "+source.name, table)
				write.must(t, deleteStep.sql, table)
				replaceStep.apply(model)
				deleteStep.apply(model)
				expect("after a rebuild and a delete")
			})
		}
	}
	s.developer(t, "namespace drop duck_raw --recursive --purge --yes --warehouse dev")
}
