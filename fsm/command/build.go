package command

// KeyAbsent returns the precondition that key has no live value.
func KeyAbsent(key []byte) *Precondition {
	return &Precondition{Kind: &Precondition_Absent{Absent: key}}
}

// KeyPresent returns the precondition that key has a live value.
func KeyPresent(key []byte) *Precondition {
	return &Precondition{Kind: &Precondition_Present{Present: key}}
}

// KeyUnchanged returns the precondition that the value under key still has this revision.
// Revision 0 stands for a missing value.
func KeyUnchanged(key []byte, revision uint64) *Precondition {
	if revision == 0 {
		return KeyAbsent(key)
	}
	return &Precondition{Kind: &Precondition_AtRevision{AtRevision: &KeyAtRevision{Key: key, Revision: revision}}}
}

// RangeEmpty returns the precondition that no key k with start <= k < end has a live
// value.
func RangeEmpty(start, end []byte) *Precondition {
	return &Precondition{Kind: &Precondition_RangeEmpty{RangeEmpty: &Range{Start: start, End: end}}}
}

// PutValue returns a write of a value that never expires.
func PutValue(key, value []byte) *Write { return PutExpiring(key, value, 0) }

// PutExpiring returns a write of a value that expires at a steady time in
// milliseconds since the Unix epoch. If expiresMs is 0, the value never expires.
func PutExpiring(key, value []byte, expiresMs uint64) *Write {
	return &Write{Kind: &Write_Put{Put: &Put{Key: key, Value: value, ExpiresMs: expiresMs}}}
}

// DeleteKey returns a write that deletes a key. A missing key is not an error.
func DeleteKey(key []byte) *Write { return &Write{Kind: &Write_Delete{Delete: key}} }

// DeleteKeys returns a write that deletes every key k with start <= k < end.
func DeleteKeys(start, end []byte) *Write {
	return &Write{Kind: &Write_DeleteRange{DeleteRange: &Range{Start: start, End: end}}}
}

// RestoreFrom returns the command to restore a snapshot stream. The stream consists of
// the values under the keys k with start <= k < end.
func RestoreFrom(start, end []byte) *Restore {
	return &Restore{Stream: &Range{Start: start, End: end}}
}
