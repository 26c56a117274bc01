package fsm

import "sync/atomic"

// Accesses counts the calls to Pebble. Values that come from memory don't count.
type Accesses struct {
	Gets      uint64
	Iterators uint64
	// Scanned is the number of rows that iterators returned.
	Scanned uint64
	// Written is the number of rows that log entries set or deleted.
	Written uint64
}

var accesses struct{ gets, iterators, scanned, written atomic.Uint64 }

// CountAccesses returns the totals of all machines in this process.
func CountAccesses() Accesses {
	return Accesses{
		Gets: accesses.gets.Load(), Iterators: accesses.iterators.Load(),
		Scanned: accesses.scanned.Load(), Written: accesses.written.Load(),
	}
}
