package authz

import "github.com/floeberg/floeberg/fsm/state"

// KeyRevision is one element of a read set: the key of a record in the replicated state, and its revision when it was
// read. Revision is 0 if the record did not exist.
type KeyRevision struct {
	Key      []byte
	Revision uint64
	// PermissionsVersion is the [state.View.PermissionsVersion] at the time of the read. It is 0 if that counter does not
	// track changes to this record.
	PermissionsVersion uint64
}

// NewKeyRevision returns the read set element for a record. The record was read from the given view, and had the given revision.
func NewKeyRevision(in *state.View, key []byte, revision uint64) KeyRevision {
	e := KeyRevision{Key: key, Revision: revision}
	if state.AffectsPermissions(key) {
		e.PermissionsVersion = in.PermissionsVersion
	}
	return e
}

// Unchanged reports whether all records of a read set still have the same revisions in a state.
func Unchanged(in *state.View, readSet []KeyRevision) (bool, error) {
	for _, e := range readSet {
		if e.PermissionsVersion != 0 && e.PermissionsVersion == in.PermissionsVersion {
			continue
		}
		got, ok, err := in.Get(e.Key)
		if err != nil {
			return false, err
		}
		if ok != (e.Revision != 0) || ok && got.Revision != e.Revision {
			return false, nil
		}
	}
	return true, nil
}
