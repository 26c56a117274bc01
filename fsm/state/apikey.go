package state

import "time"

// keyIDEntry is the second byte of each KeyIDKey. It distinguishes these keys from KeysChangedKey.
const keyIDEntry = 0x01

// APIKeyKept is how long an API key's record is kept after the key has expired or was revoked.
const APIKeyKept = 30 * 24 * time.Hour

// KeyIDKey returns the state key of the index entry that maps an API key's id to its record.
func KeyIDKey(id string) []byte {
	return appendName([]byte{byte(SpaceKeyID), keyIDEntry}, id)
}

// KeyIDs returns the range of all API keys' ids, in byte order.
func KeyIDs() KeyRange { return prefixRange([]byte{byte(SpaceKeyID), keyIDEntry}) }

// KeyID extracts the id of an API key from a KeyIDKey.
func KeyID(key []byte) (string, error) {
	if len(key) < 2 || Space(key[0]) != SpaceKeyID || key[1] != keyIDEntry {
		return "", ErrBadKey
	}
	id, rest, err := cutName(key[2:])
	if err != nil || len(rest) > 0 {
		return "", ErrBadKey
	}
	return id, nil
}

// KeysChangedKey returns a state key that is rewritten whenever any API key changes. If a transaction depends on all API keys, it requires
// that this state key is unchanged.
func KeysChangedKey() []byte { return []byte{byte(SpaceKeyID)} }

// KeyUseKey returns the state key that stores when an API key was last used.
func KeyUseKey(id string) []byte {
	return appendName([]byte{byte(SpaceKeyUse)}, id)
}

// KeyEntry returns the index entry for an API key's id, and the entry's revision.
func (v *View) KeyEntry(id string) (*KeyEntry, uint64, bool, error) {
	rec := &KeyEntry{}
	rev, ok, err := load(v, KeyIDKey(id), rec)
	return rec, rev, ok, err
}

// KeyUse returns when an API key was last used, and the revision of that record.
func (v *View) KeyUse(id string) (*KeyUse, uint64, bool, error) {
	rec := &KeyUse{}
	rev, ok, err := load(v, KeyUseKey(id), rec)
	return rec, rev, ok, err
}

// PrincipalID returns the id of the key's principal.
func (k *APIKey) PrincipalID() string {
	if k.GetPrincipal() != "" {
		return k.GetPrincipal()
	}
	return k.GetId()
}

// EndedMs returns the time from which the key is invalid, or 0 if the key neither expires nor was revoked.
func (k *APIKey) EndedMs() uint64 {
	revoked, expires := k.GetRevokedMs(), k.GetExpiresMs()
	switch {
	case revoked == 0:
		return expires
	case expires == 0:
		return revoked
	}
	return min(revoked, expires)
}

// KeptUntilMs returns the time until which the key's record is kept, or 0 if it is kept forever.
func (k *APIKey) KeptUntilMs() uint64 {
	ended := k.EndedMs()
	if ended == 0 || k.GetBootstrap() {
		return 0
	}
	return ended + uint64(APIKeyKept.Milliseconds())
}
