package state

import (
	"bytes"
	"slices"
)

// DataKeyIDBytes is the length of a data key's id.
const DataKeyIDBytes = 16

// The kinds of entries in SpaceDataKey.
const (
	dataKeyItself = 0x00
	dataKeySeals  = 0x01
	dataKeyKind   = 0x02
)

// DataKeyKey returns the key of a data key's record.
func DataKeyKey(id []byte) []byte {
	return append([]byte{byte(SpaceDataKey), dataKeyItself}, id...)
}

// DataKeySealsKey returns the state key that marks a data key as active. At most one data key is active, and it
// encrypts new secrets. A transaction that stores a secret requires this mark as a precondition, so that it can't use a
// data key that is being rotated out.
func DataKeySealsKey(id []byte) []byte {
	return append([]byte{byte(SpaceDataKey), dataKeySeals}, id...)
}

// DataKeysThatSeal returns the key range that contains the marker of the active data key.
func DataKeysThatSeal() KeyRange { return prefixRange([]byte{byte(SpaceDataKey), dataKeySeals}) }

// SealedKindKey returns the key that marks a kind of secret as in use. The mark is never deleted. A binary that finds a mark of an unknown
// kind can't find the secrets of that kind. It must then not delete any data key, because those secrets may still need the key.
func SealedKindKey(kind string) []byte {
	return appendName([]byte{byte(SpaceDataKey), dataKeyKind}, kind)
}

// DataKeys are the entries of SpaceDataKey.
type DataKeys struct {
	// Keys are sorted by their ids.
	Keys []*DataKey
	// Seals is the id of the active data key, or nil if there is none yet.
	Seals []byte
	// Kinds are the kinds of secrets in use.
	Kinds []string
}

// Find returns a data key by its id.
func (k *DataKeys) Find(id []byte) (*DataKey, bool) {
	i := slices.IndexFunc(k.Keys, func(rec *DataKey) bool { return bytes.Equal(rec.GetId(), id) })
	if i < 0 {
		return nil, false
	}
	return k.Keys[i], true
}

// DataKeys returns all data keys. There are only a few, so it reads them all at once.
func (v *View) DataKeys() (*DataKeys, error) {
	out := &DataKeys{}
	var failed error
	err := v.Scan(SpaceRange(SpaceDataKey), func(key []byte, value Value) bool {
		failed = out.add(key, value)
		return failed == nil
	})
	if err != nil {
		return nil, err
	}
	return out, failed
}

func (k *DataKeys) add(key []byte, value Value) error {
	if len(key) < 2 {
		return ErrBadKey
	}
	switch key[1] {
	case dataKeyItself:
		rec := &DataKey{}
		if err := Decode(value, rec); err != nil {
			return err
		}
		k.Keys = append(k.Keys, rec)
	case dataKeySeals:
		k.Seals = bytes.Clone(key[2:])
	case dataKeyKind:
		kind, rest, err := cutName(key[2:])
		if err != nil || len(rest) > 0 {
			return ErrBadKey
		}
		k.Kinds = append(k.Kinds, kind)
	}
	return nil
}
