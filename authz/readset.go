package authz

import "github.com/floeberg/floeberg/fsm/state"

// KeyRevision is a record of the replicated state and the revision at which it was
// looked at; revision 0 is that there was none.
type KeyRevision struct {
	Key      []byte
	Revision uint64
	// PermissionsVersion is the state's [state.View.Rights], or 0 if that does not cover the record.
	PermissionsVersion uint64
}

// Seen returns the evidence that a state has a record at a revision.
func Seen(in *state.View, key []byte, revision uint64) KeyRevision {
	e := KeyRevision{Key: key, Revision: revision}
	if state.AffectsPermissions(key) {
		e.PermissionsVersion = in.PermissionsVersion
	}
	return e
}

// Hold tells whether all evidence still holds in a state.
func Hold(in *state.View, readSet []KeyRevision) (bool, error) {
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
