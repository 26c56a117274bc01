package state

import "bytes"

// LocationKey returns the key that maps a location to its owner. The key ends in a slash, so the keys with this prefix cover
// everything below the location, but no sibling: "a/b/" matches "a/b/c/", but not "a/bc/".
func LocationKey(location string) []byte {
	key := append([]byte{byte(SpaceLocation)}, location...)
	return append(key, '/')
}

// LocationsBelow returns the range of a location and everything below it.
func LocationsBelow(location string) KeyRange {
	return prefixRange(LocationKey(location))
}

// LocationsAt returns the range of the keys that name the owners of exactly this location. The range contains the location's LocationKey and
// every FolderKey of the location.
func LocationsAt(location string) KeyRange {
	return KeyRange{Start: LocationKey(location), End: append(LocationKey(location), escape+1)}
}

// FolderKey returns the key that marks a directory as belonging to a table. Several tables may share a directory. The
// separator before the table id is a byte that no location contains.
func FolderKey(folder string, tableID []byte) []byte {
	return append(append(LocationKey(folder), escape), tableID...)
}

// SharedFolderKey returns the key that marks a table's directory as possibly shared. With these keys, the shared directories can be found
// without a scan of all locations.
func SharedFolderKey(folder string, tableID []byte) []byte {
	key := FolderKey(folder, tableID)
	key[0] = byte(SpaceSharedFolder)
	return key
}

// LocationIn returns the location in a LocationKey, a FolderKey or a SharedFolderKey. The id is nil for a LocationKey.
func LocationIn(key []byte) (location string, tableID []byte) {
	path, tableID, _ := bytes.Cut(key[1:], []byte{escape})
	return string(bytes.TrimSuffix(path, []byte("/"))), bytes.Clone(tableID)
}

// FolderUpgradeKey returns the key of the FolderUpgrade record. Older binaries did not record all directories of their tables, and this record
// tracks the search for those directories. The key lies outside the range of every location.
func FolderUpgradeKey() []byte { return []byte{byte(SpaceLocation)} }

// AddedFoldersKey returns the key of the AddedFolders of a table.
func AddedFoldersKey(uuid string) []byte { return append([]byte{byte(SpaceAddedFolders)}, uuid...) }

// AllFolders returns all directories in which the purge deletes files. The purge's location comes first.
func (p *Purge) AllFolders() []string {
	return append([]string{p.GetLocation()}, p.GetFolders()...)
}
