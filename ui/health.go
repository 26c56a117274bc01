package ui

import (
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// fileProblems returns likely causes of slow queries, based on the summary of a table's current snapshot.
func fileProblems(t *client.Table) (out []string) {
	if t.CurrentSnapshot == nil {
		return nil
	}
	s := client.SummaryOf(t.CurrentSnapshot.Summary)
	files, size, deletes := s.TotalFiles.N, s.TotalSize.N, s.TotalDeleteFiles.N
	if s.HasManySmallFiles() {
		average := size / files
		out = append(out, fmt.Sprintf("Many small files: %s, of %s on average. Queries open each of them.", grouped(files), bytesOf(&average)))
	}
	if s.HasManyDeleteFiles() {
		out = append(out, fmt.Sprintf("Many delete files: %s for %s data files. Queries read both and compare them.", grouped(deletes), grouped(files)))
	}
	return out
}

// snapshotProblems returns likely causes of slow commits, based on the number of a table's snapshots.
func snapshotProblems(count int) []string {
	if count < client.ManySnapshots {
		return nil
	}
	return []string{fmt.Sprintf("Many snapshots: %s. Each commit writes the list of them, and their files stay in the store.", grouped(uint64(count)))}
}

// tableHealth sums up a table's files and maintenance. The CSS class is "" if there is nothing to assess, or no check yet.
func tableHealth(t *client.Table, status *management.TableStatus) (class, text string) {
	switch problems := fileProblems(t); {
	case status.CheckFailed:
		return "state unhealthy", "Last check failed"
	case status.MisplacedRows:
		return "state unhealthy", "Misplaced rows"
	case len(problems) > 0:
		text, _, _ = strings.Cut(problems[0], ":")
		return "state unhealthy", text
	case status.Incomplete:
		return "state unhealthy", "Maintenance incomplete"
	case t.Hidden == management.HiddenCounts:
		return "", hidden
	case t.CurrentSnapshot == nil:
		return "", "no data yet"
	case status.Maintenance == "", !client.SummaryOf(t.CurrentSnapshot.Summary).TotalSize.Known:
		return "", unknown
	case status.CheckedAt == nil:
		return "", "Not checked"
	}
	return "state", "No problems found"
}
