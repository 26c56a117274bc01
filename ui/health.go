package ui

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

const (
	// A table with fewer files is fast anyway.
	manyFiles        = 50
	smallFile        = 32 << 20
	manySnapshots    = 500
	manyDeletesShare = 10 // percent of the data files
)

// advice is a reason for slow queries or commits, and the SQL for Spark that removes it.
type advice struct{ problem, sql string }

// sparkCall returns the SQL that calls a procedure for a table.
func sparkCall(at place, procedure, options string) string {
	literal := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(sparkName(at.name))
	return fmt.Sprintf("CALL floeberg.system.%s(table => '%s'%s)", procedure, literal, options)
}

// sparkSnapshotQuery returns the SQL that reads a snapshot of a table.
func sparkSnapshotQuery(at place, id int64) string {
	return fmt.Sprintf("SELECT * FROM floeberg.%s VERSION AS OF %d", sparkName(at.name), id)
}

// fileAdvice returns the advice for a table by the summary of its current snapshot.
func fileAdvice(at place, t *client.Table) (out []advice) {
	if t.CurrentSnapshot == nil {
		return nil
	}
	s := client.SummaryOf(t.CurrentSnapshot.Summary)
	files, size, deletes := s.TotalFiles.N, s.TotalSize.N, s.TotalDeleteFiles.N
	if files >= manyFiles && size > 0 && size/files < smallFile {
		average := size / files
		out = append(out, advice{fmt.Sprintf("Many small files: %s, of %s on average. Queries open each of them.", grouped(files), bytesOf(&average)), sparkCall(at, "rewrite_data_files", "")})
	}
	if deletes >= manyFiles && deletes*100 >= files*manyDeletesShare {
		out = append(out, advice{fmt.Sprintf("Many delete files: %s for %s data files. Queries read both and compare them.", grouped(deletes), grouped(files)),
			sparkCall(at, "rewrite_data_files", ", options => map('delete-file-threshold', '1')")})
	}
	return out
}

// snapshotAdvice returns the advice for a table by the number of its snapshots.
func snapshotAdvice(at place, count int) []advice {
	if count < manySnapshots {
		return nil
	}
	return []advice{{fmt.Sprintf("Many snapshots: %s. Each commit writes the list of them, and their files stay in the store.", grouped(uint64(count))), sparkCall(at, "expire_snapshots", "")}}
}

var plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// sparkName returns a name in Spark's SQL.
func sparkName(name client.Name) string {
	parts := make([]string, len(name))
	for i, part := range name {
		if !plainName.MatchString(part) {
			part = "`" + strings.ReplaceAll(part, "`", "``") + "`"
		}
		parts[i] = part
	}
	return strings.Join(parts, ".")
}
