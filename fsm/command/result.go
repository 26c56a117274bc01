package command

import "strconv"

// Outcome is the outcome of a transaction. The numbers are stored and sent between nodes:
// never change them.
type Outcome uint8

// The possible outcomes of a transaction.
const (
	// Applied means that all writes took effect.
	Applied Outcome = 1
	// Rejected means that a precondition did not hold. The transaction had no effect and
	// never will.
	Rejected Outcome = 2
	// Expired means that the deadline had passed. The transaction had no effect and never
	// will.
	Expired Outcome = 3
	// Forgotten means that the deadline passed so long ago that the state machine may no longer remember the
	// transaction's id. This attempt had no effect, but the outcome of any earlier attempt is unknown.
	Forgotten Outcome = 4
)

// String returns the name of the outcome.
func (o Outcome) String() string {
	switch o {
	case Applied:
		return "applied"
	case Rejected:
		return "rejected"
	case Expired:
		return "expired"
	case Forgotten:
		return "forgotten"
	default:
		return "unknown outcome " + strconv.Itoa(int(o))
	}
}

// Malformed is the value of Result.Failed if the transaction was not well-formed. It should not occur, because Encode
// refuses such transactions.
const Malformed = -1

// Result is the state machine's result for a transaction.
type Result struct {
	Outcome Outcome
	// Failed is the index of the first precondition that did not hold, or Malformed. It
	// is set if the outcome is Rejected.
	Failed int
	// Revision is the revision of the writes. It is set if the outcome is Applied.
	Revision uint64
	// Index is the log entry in which the outcome was decided.
	Index uint64
}
