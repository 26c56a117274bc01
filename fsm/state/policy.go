package state

import "encoding/binary"

// PolicySetKey returns the key of a scope's PolicySet record, which names the active version of its policies. The scope is the
// name of a warehouse, or "" for the whole cluster.
func PolicySetKey(scope string) []byte {
	return appendName([]byte{byte(SpacePolicySet)}, scope)
}

// PolicyScope returns the scope in a PolicySetKey.
func PolicyScope(key []byte) (string, error) {
	if len(key) == 0 || key[0] != byte(SpacePolicySet) {
		return "", ErrBadKey
	}
	scope, rest, err := cutName(key[1:])
	if err != nil || len(rest) > 0 {
		return "", ErrBadKey
	}
	return scope, nil
}

// PolicyVersionKey returns the key of one version of a scope's policies.
func PolicyVersionKey(scope string, version uint64) []byte {
	key := appendName([]byte{byte(SpacePolicyVersion)}, scope)
	return binary.BigEndian.AppendUint64(key, version)
}

// PolicyVersionsOf returns the range of a scope's versions, the oldest first.
func PolicyVersionsOf(scope string) KeyRange {
	return prefixRange(appendName([]byte{byte(SpacePolicyVersion)}, scope))
}

// PolicySet returns the record that names the active version of a scope's policies, and the record's revision. ok is false if
// the scope never had policies.
func (v *View) PolicySet(scope string) (*PolicySet, uint64, bool, error) {
	rec := &PolicySet{}
	rev, ok, err := load(v, PolicySetKey(scope), rec)
	return rec, rev, ok, err
}

// PolicyVersion returns one version of a scope's policies, if it is still kept.
func (v *View) PolicyVersion(scope string, version uint64) (*PolicyVersion, bool, error) {
	rec := &PolicyVersion{}
	_, ok, err := load(v, PolicyVersionKey(scope, version), rec)
	return rec, ok, err
}
