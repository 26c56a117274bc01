package state

// ProblemKind is the kind of a TableProblem. The values are stored.
type ProblemKind byte

// The kinds of problems. A table has at most one of ProblemStuck and ProblemRetrying.
const (
	// ProblemDamaged is a missing or damaged file that readers need.
	ProblemDamaged ProblemKind = 1
	// ProblemStuck is maintenance that needs an operator.
	ProblemStuck ProblemKind = 2
	// ProblemRetrying is unfinished maintenance that is being retried, and is not reported to operators yet.
	ProblemRetrying ProblemKind = 3
	// ProblemErasure means that a table has missed its deadline for erasing deleted rows. The table property floeberg.erase-within sets that
	// deadline.
	ProblemErasure ProblemKind = 4
)

// TableProblemKey returns the key of a TableProblem.
func TableProblemKey(kind ProblemKind, tableID []byte) []byte {
	return append([]byte{byte(SpaceTableProblem), byte(kind)}, tableID...)
}

// TableProblems returns the range of the problems of one kind.
func TableProblems(kind ProblemKind) KeyRange { return prefixRange(TableProblemKey(kind, nil)) }

// TableIDInProblem returns the id in a TableProblemKey.
func TableIDInProblem(key []byte) []byte { return TableIDIn(key[1:]) }

// TableProblem returns a table's problem of the given kind, and the revision of that record. If the table has no such problem, the revision is
// 0.
func (v *View) TableProblem(kind ProblemKind, tableID []byte) (*TableProblem, uint64, error) {
	rec := &TableProblem{}
	revision, _, err := load(v, TableProblemKey(kind, tableID), rec)
	return rec, revision, err
}
