// Package archive writes the committed log of a cluster to an object store. Together with a snapshot it restores the
// state at any later index.
//
// The segments are in the cluster's folder. Each holds a range of entries without gaps:
//
//	<folder>/log/<first>-<last>-<term>.segment       compressed, checksummed
//	<folder>/log/<first>-<last>-<term>.segment.age   the same, encrypted
//
// first and last are indexes with 20 digits, so that the names sort by them; term is the term of the last entry. Only
// committed entries are archived, and a committed entry is the same on every node forever. So segments of two leaders
// never contradict each other: a leader that was deposed during an upload, or one that does not know what its predecessor
// finished, at most writes some entries twice. The only exception is a cluster that lost its quorum and was recovered by
// force. It may have lost archived entries and reuses their indexes in a higher term; readers follow the higher term.
// After a revert of all machines even the terms repeat, so the cluster continues in another folder; see package backup.
//
// Archive.After downloads up to 16 segments or 32 MiB at once, and decodes each segment only when the log reaches it.
package archive
