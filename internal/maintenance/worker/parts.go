package worker

import (
	"fmt"
	"slices"
	"strings"
)

// Part is one stage of a table's maintenance run, such as compaction. The names of the parts are stored in the state and shown to users.
type Part string

// The parts.
const (
	Compact   Part = "compact"
	Manifests Part = "manifests"
	Expire    Part = "expire"
	Orphans   Part = "orphans"
	// Retain runs before the other parts. Because it deletes rows, it is not among AllParts: only a table's own retention rule turns it on.
	Retain Part = "retain"
)

// IsCleanup reports whether the part deletes files that it has not written itself.
func (p Part) IsCleanup() bool { return p == Expire || p == Orphans }

// AllParts returns the parts in the order in which they run. The order matters, because each part creates work for the later parts.
func AllParts() []Part { return []Part{Compact, Manifests, Expire, Orphans} }

// ParseParts parses "all", "off" or a list with commas. It returns the parts in the order in which they run.
func ParseParts(text string) ([]Part, error) {
	text = strings.ToLower(strings.TrimSpace(text))
	switch text {
	case "all":
		return AllParts(), nil
	case "off":
		return nil, nil
	}
	var named []Part
	for name := range strings.SplitSeq(text, ",") {
		part := Part(strings.TrimSpace(name))
		if !slices.Contains(AllParts(), part) {
			return nil, fmt.Errorf("expected all, off or a list of expire, orphans, manifests and compact with commas, not %.60q", text)
		}
		named = append(named, part)
	}
	return slices.DeleteFunc(AllParts(), func(part Part) bool { return !slices.Contains(named, part) }), nil
}

// FormatParts is the reverse of ParseParts.
func FormatParts(parts []Part) string {
	switch len(parts) {
	case 0:
		return "off"
	case len(AllParts()):
		return "all"
	}
	names := make([]string, len(parts))
	for i, part := range parts {
		names[i] = string(part)
	}
	return strings.Join(names, ",")
}

// The outcomes of a part.
const (
	// Done means that the part has done all that there was to do.
	Done = "done"
	// Partial means that the part has done some of its work, but the table's current state forbids the rest.
	Partial = "partial"
	// Skipped means that the table's current state forbids the part.
	Skipped = "skipped"
	// Failed means that the part may succeed later.
	Failed = "failed"
)

// Result codes. A guard's name or a code of package deletion can also be a result code. The codes are stored, so they must never change.
const (
	// CodeFile means that a file can't be read, rewritten or deleted. The table may be damaged.
	CodeFile = "file"
	// CodeSummaryKeys means that expiry has stalled because of an unknown key in a snapshot summary. A writer may use that key to find its last
	// commit, so the snapshot is kept.
	CodeSummaryKeys = "summary-keys"
	// CodeBackups means that expired files are due, but backups may need them.
	CodeBackups = "backups"
	// CodeRule means that the table's row retention is invalid.
	CodeRule = "rule"
	// CodeRetentionBlocked means that row retention can't work until the table or its warehouse changes.
	CodeRetentionBlocked = "retention-blocked"
	// CodeUnreadableTable means that no files can be deleted, because a table is unreadable and may need those files.
	CodeUnreadableTable = "unreadable-table"
	// CodeOther is the code of all other results.
	CodeOther = "other"
)
