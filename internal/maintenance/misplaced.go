package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// MisplacedRows describes the data files of main that have rows outside of their partition. Such files don't count as damage, and block no deletion.
type MisplacedRows struct {
	Files int
	// File is one of the misplaced files, and Column is the source column of its wrong partition value.
	File, Column string
	// Repairs maps an engine's name to the SQL statement that repairs the files. It lists only the engines that can safely rewrite the rows.
	Repairs map[string]string
}

// addMisplaced adds the misplaced rows of an intact table to a report.
func (c *fileCheck) addMisplaced(ctx context.Context, report *FileReport) {
	if c.headsDamaged || c.meta.UsesEncryption() {
		return
	}
	found, err := c.Misplaced(ctx, c.meta)
	if err != nil {
		report.Warnings = append(report.Warnings, fmt.Sprintf("the partition values were not checked: %v", err))
		return
	}
	if found.Files == 0 {
		return
	}
	standard := repairStatement(c.table.Name, found, `"`)
	repairs := map[string]string{"spark": repairStatement(c.table.Name, found, "`"), "trino": standard}
	if duckDBUpdatesSafely(c.meta) {
		repairs["duckdb"] = "SET TimeZone = 'UTC'; " + standard
	}
	column := strings.Join(found.Column, ".")
	report.Misplaced = &MisplacedRows{Files: found.Files, File: found.File, Column: column, Repairs: repairs}
	report.Warnings = append(report.Warnings, fmt.Sprintf("filters on %s can miss rows that are in the wrong partition, such as in %s", column, found.File))
}

// duckDBUpdatesSafely reports whether an UPDATE in DuckDB 1.5 is safe for the table. Such an UPDATE can leave old rows behind or
// bring them back in two cases: the partitioning has changed, or the table has deletion vectors from other engines.
func duckDBUpdatesSafely(t *iceberg.Table) bool {
	id, _ := t.CurrentSnapshotID()
	mayHaveVectors := t.FormatVersion() >= 3 && t.SnapshotSummary(id)["total-delete-files"] != "0"
	return len(t.PartitionSpecs()) == 1 && !mayHaveVectors
}

// repairStatement returns an UPDATE that changes no value, but makes the engine rewrite the rows into their correct partitions. The parameter
// quote is the engine's quote character for identifiers, such as a backtick for Spark.
func repairStatement(name catalog.Identifier, found *scan.Misplaced, quote string) string {
	quoted := func(names ...string) string {
		parts := make([]string, len(names))
		for i, name := range names {
			parts[i] = quote + strings.ReplaceAll(name, quote, quote+quote) + quote
		}
		return strings.Join(parts, ".")
	}
	table := quoted(strings.Join(name.Namespace, "."), name.Name)
	if quote == "`" { // Only Spark has nested namespaces.
		table = quoted(name.Path()...)
	}
	statement := fmt.Sprintf("UPDATE floeberg.%s SET %[2]s = %[2]s", table, quoted(found.Column[0]))
	if !found.HasDays {
		return statement
	}
	// A day of margin on each side covers the session's time zone.
	from := time.Unix(0, 0).UTC().AddDate(0, 0, int(found.FirstDay)-1)
	until := time.Unix(0, 0).UTC().AddDate(0, 0, int(found.LastDay)+2)
	if from.Year() < 1 || until.Year() > 9999 {
		return statement
	}
	column := quoted(found.Column...)
	return fmt.Sprintf("%s WHERE %s >= DATE '%s' AND %s < DATE '%s'", statement, column, from.Format(time.DateOnly), column, until.Format(time.DateOnly))
}

// hasMisplacedRows reports whether a table's last compaction has found misplaced rows.
func hasMisplacedRows(rec *state.TableMaintenance) bool {
	return slices.ContainsFunc(rec.Results, func(r *state.JobResult) bool { return r.Code == worker.CodeMisplaced })
}
