package fsm

// Fingerprint identifies a committed entry. Index and term are not enough, because they are reused if all machines are
// reverted to older disk images.
type Fingerprint struct {
	Index, Term uint64
	// Content is a hash of the entry. Opening is a hash of the first command of the entry's term. Each is 0 if it is unknown.
	Content, Opening uint64
}
