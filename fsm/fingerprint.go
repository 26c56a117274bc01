package fsm

// Fingerprint identifies a committed entry. Index and term alone don't: after a revert of all machines they are used again.
type Fingerprint struct {
	Index, Term uint64
	// Content is a hash of the entry, and Opening of the first command of its term. Each is 0 if it is unknown.
	Content, Opening uint64
}
