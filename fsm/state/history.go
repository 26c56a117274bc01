package state

import (
	"bytes"
	"encoding/binary"
)

// HistorySettingsKey returns the key of the HistorySettings.
func HistorySettingsKey() []byte { return []byte{byte(SpaceHistory)} }

// HistorySettings returns the settings and their revision, which is 0 if there are none.
func (v *View) HistorySettings() (*HistorySettings, uint64, error) {
	rec := &HistorySettings{}
	revision, _, err := load(v, HistorySettingsKey(), rec)
	return rec, revision, err
}

// HistoryCutKey returns a key that marks the history as cut short. The key is present while the size limit makes the history shorter than the
// age limit would allow. The key's suffix is not a valid encoded name, so it can't collide with a WarehouseCreatedKey.
func HistoryCutKey() []byte { return append(HistorySettingsKey(), escape, escape) }

// WarehouseCreatedKey returns a key that is written when a warehouse is created. Any history before this key's revision belongs to a previous
// warehouse of the same name. The default warehouse, and warehouses created by older binaries, have no such key.
func WarehouseCreatedKey(name string) []byte { return appendName(HistorySettingsKey(), name) }

// LastNameKey returns the key of the LastName record of a table or view.
func LastNameKey(id []byte) []byte { return append([]byte{byte(SpaceLastName)}, id...) }

// LastName returns the most recent name of the table or view with the given id. ok is false if the object still exists
// and was never renamed.
func (v *View) LastName(id []byte) (*LastName, bool, error) {
	rec := &LastName{}
	_, ok, err := load(v, LastNameKey(id), rec)
	return rec, ok, err
}

// EndedKey returns a key that schedules the deletion of a LastName record, after the record's table or view has ceased to exist.
func EndedKey(timeMs uint64, id []byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{byte(SpaceEnded)}, timeMs), id...)
}

// EndedID returns the id in an EndedKey.
func EndedID(key []byte) []byte { return key[min(1+8, len(key)):] }

func droppedBelow(warehouse string, kind Space, path []string) []byte {
	key := append(appendName([]byte{byte(SpaceDropped)}, warehouse), byte(kind))
	for _, name := range path {
		key = appendName(key, name)
	}
	return key
}

// droppedAt returns the key prefix for the dropped objects with exactly this path. Its last two bytes can't begin an
// encoded name, so longer paths don't match.
func droppedAt(warehouse string, kind Space, path []string) []byte {
	return append(droppedBelow(warehouse, kind, path), escape, escape)
}

// DroppedKey returns the key of a dropped object's record. The object's kind must be SpaceNamespace, SpaceTable or SpaceView.
func DroppedKey(warehouse string, kind Space, path []string, id []byte) []byte {
	return append(droppedAt(warehouse, kind, path), id...)
}

// DroppedPath returns the path in a DroppedKey.
func DroppedPath(key []byte) (path []string, err error) {
	if _, key, err = cutName(key[1:]); err != nil || len(key) == 0 {
		return nil, ErrBadKey
	}
	for key = key[1:]; err == nil && !bytes.HasPrefix(key, []byte{escape, escape}); {
		var name string
		name, key, err = cutName(key)
		path = append(path, name)
	}
	return path, err
}

// DroppedAt returns the range of the dropped objects of one kind and one name.
func DroppedAt(warehouse string, kind Space, path []string) KeyRange {
	return prefixRange(droppedAt(warehouse, kind, path))
}

// DroppedBelow returns the key range of the dropped objects of one kind, at or below the given path.
func DroppedBelow(warehouse string, kind Space, path []string) KeyRange {
	return prefixRange(droppedBelow(warehouse, kind, path))
}

// Dropped returns the record under a DroppedKey, and its revision.
func (v *View) Dropped(key []byte) (*Dropped, uint64, bool, error) {
	rec := &Dropped{}
	revision, ok, err := load(v, key, rec)
	return rec, revision, ok, err
}

// DroppedDueKey returns the key of a Dropped record in the index that is sorted by expiry time.
func DroppedDueKey(untilMs uint64, droppedKey []byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{byte(SpaceDroppedDue)}, untilMs), droppedKey...)
}

// DroppedKeyIn returns the DroppedKey in a DroppedDueKey.
func DroppedKeyIn(dueKey []byte) []byte { return bytes.Clone(dueKey[min(1+8, len(dueKey)):]) }
